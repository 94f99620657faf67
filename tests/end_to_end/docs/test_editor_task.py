"""The manual's task for VS Code puts a report's places into its list of problems."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]


@pytest.mark.nightly
@pytest.mark.parametrize("command", ["test --seed 1", "stress --seeds 1,2"])
def test_the_task_finds_the_line_of_a_crash(command, tmp_path):
    page = (ROOT / "docs/reference/json.md").read_text()
    (task,) = json.loads(re.search(r"```json\n(.*?)```", page, re.DOTALL)[1])["tasks"]
    source = (ROOT / "impls/reference/raft.py").read_text().replace("(prev, entries)", "(prev, entries[99])")
    (tmp_path / "my lab").mkdir()
    (tmp_path / "my lab/raft.py").write_text(source)

    line = task["command"].replace("gotest", f"{command} TestBasicAgree2B --impl 'my lab/raft.py' -j 1")
    path = {"PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"}
    printed = subprocess.check_output(
        ["sh", "-c", line], cwd=tmp_path, env=os.environ | path, text=True, timeout=120
    )

    pattern = task["problemMatcher"]["pattern"]
    first, *others = (re.search(pattern["regexp"], each) for each in printed.splitlines())
    assert (first[pattern["file"]], first[pattern["severity"]]) == ("my lab/raft.py", "error")
    assert "entries[99]" in source.splitlines()[int(first[pattern["line"]]) - 1]
    assert "IndexError" in first[pattern["message"]]
    assert all((tmp_path / each[pattern["file"]]).is_file() for each in others)
