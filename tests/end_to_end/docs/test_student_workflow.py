"""The workflow for a student's repository is ten lines, and its commands do what the page says."""

import shlex
import shutil
from pathlib import Path

import yaml
from raftkit_command import run_raftkit

ROOT = Path(__file__).parents[3]
WORKFLOW = (ROOT / "docs/examples/test.yml").read_text()
(JOB,) = yaml.safe_load(WORKFLOW)["jobs"].values()
TEST, WHY = (
    shlex.split(step["run"])[1:] for step in JOB["steps"] if step.get("run", "").startswith("raftkit")
)


def test_the_workflow_fails_where_there_is_no_raft(tmp_path):
    """Without ``--impl``, raftkit would test its reference, and the check would be green."""
    (tmp_path / "README.md").touch()
    done = run_raftkit(*TEST, cwd=tmp_path)
    assert (done.returncode, done.stdout) == (4, "")
    assert "has no raft.py" in done.stderr


def test_the_workflow_fails_a_wrong_raft_and_explains_it(tmp_path):
    shutil.copy(ROOT / "impls/skeleton/raft.py", tmp_path)
    assert run_raftkit(*TEST, "-x", "-j", "1", cwd=tmp_path).returncode == 1
    assert "repeat" in run_raftkit(*WHY, cwd=tmp_path).stdout
    assert len(WORKFLOW.splitlines()) == 10
