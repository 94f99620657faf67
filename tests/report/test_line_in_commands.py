"""The commands show the line of a real failure, under a path that opens from the current folder."""

from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

WRONG = "if index > self.log.last_index:"


def test_stress_why_and_replay_show_the_line(tmp_path: Path) -> None:
    source = (impls_dir() / "reference/raft.py").read_text()
    (tmp_path / "lab").mkdir()
    (tmp_path / "lab/raft.py").write_text(
        source.replace("if index > self.log.last_index or self.log.term_at(index) != entry.term:", WRONG)
    )
    for command in ("stress TestRejoin2B --impl lab -n 2 -j 1", "replay", "why"):
        lines = run_raftkit(*command.split(), cwd=tmp_path, timeout=120).stdout.splitlines()
        assert any(line.split()[:1] == ["code"] and " lab/raft.py:" in line for line in lines), command
        assert any(line.lstrip().startswith("> ") and WRONG in line for line in lines), command
    assert "  logs       the term of each entry" in lines
