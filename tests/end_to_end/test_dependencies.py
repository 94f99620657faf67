"""What has set the lower bounds of typer and structlog. CI also runs this with the lowest allowed releases."""

import pytest
from raftkit_command import run_raftkit

from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("command", ["new", "grade", "diff"])
def test_a_missing_argument_is_named(command, tmp_path):
    done = run_raftkit(command, cwd=tmp_path)
    assert (done.returncode, "Missing argument" in done.stderr) == (4, True), done.stderr


def test_a_raft_may_import_structlog(tmp_path):
    source = (impls_dir() / "reference/raft.py").read_text()
    (tmp_path / "raft.py").write_text(f"{source}\nimport structlog\n")
    done = run_raftkit("test", "TestInitialElection2A", cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
