"""Neither an inference about an app nor a mistake in its adapter hides that it is wrong."""

import json
import shutil

import pytest
from raftkit_command import run_raftkit

from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow


@pytest.fixture
def app(tmp_path):
    return shutil.copytree(impls_dir() / "apps/with_grpc", tmp_path / "app")


def edit(file, old, new):
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new, 1))


@pytest.mark.parametrize(("compacts", "code"), [(None, 3), (True, 0), (False, 1)])
def test_only_a_declaration_excuses_a_whole_part(app, compacts, code):
    """The follower takes the entries of each request for its whole log, which looks like a compaction."""
    edit(app / "node.py", "if previous >= len(self.log) or", "if previous < len(self.log) and")
    overwrites = "self.log[1:] = [dict(term=each.term, command=each.command) for each in request.entries]"
    edit(app / "node.py", "if request.entries:\n", f"if request.entries:\n{'':16}{overwrites}\n")
    if compacts is not None:
        edit(app / "raftkit_adapter.py", "    def submit", f"    compacts = {compacts}\n\n    def submit")
    tests = "TestInitialElection2A", "TestBasicAgree2B"
    done = run_raftkit("test", *tests, "--seed", "1", "-j", "1", "--json", "r.json", cwd=app)
    excused = json.loads((app / "r.json").read_text()).get("excused_parts", [])
    assert (done.returncode, len(excused)) == (code, compacts is None), done.stdout
    assert all("`compacts = False`" in each and each in done.stdout for each in excused)


@pytest.mark.parametrize("command", ["test", "stress -n 1"])
def test_a_later_mistake_in_the_set_up_hides_no_failure(app, command):
    waits = "if time.monotonic() < self.deadline"
    edit(app / "node.py", waits, f'{waits} or (self.role == "follower" and self.current_term)')
    edit(app / "raftkit_adapter.py", 'f"SET k {word}"', '"SET k"')
    done = run_raftkit(
        *command.split(), "TestReElection2A", "TestBasicAgree2B", "--seed", "1", "-j", "1", cwd=app
    )
    assert (done.returncode, "submit()" in done.stderr) == (4, True)
    assert any(
        line.split()[:1] == ["repeat"] and "TestReElection2A" in line for line in done.stdout.splitlines()
    )
