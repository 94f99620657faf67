"""The workflow for a student's repository is ten lines, and its commands do what the page says."""

import shlex
import shutil
from pathlib import Path

import yaml
from raftkit_command import run_raftkit

ROOT = Path(__file__).parents[3]
WORKFLOW = (ROOT / "docs/examples/test.yml").read_text()


def test_the_workflow_fails_a_wrong_raft_and_explains_it(tmp_path):
    shutil.copy(ROOT / "impls/skeleton/raft.py", tmp_path)
    (job,) = yaml.safe_load(WORKFLOW)["jobs"].values()
    test, why = (
        shlex.split(step["run"])[1:] for step in job["steps"] if step.get("run", "").startswith("raftkit")
    )

    assert run_raftkit(*test, "-x", "-j", "1", cwd=tmp_path).returncode == 1
    assert "repeat" in run_raftkit(*why, cwd=tmp_path).stdout
    assert len(WORKFLOW.splitlines()) == 10
