"""The commands of the workflow for a student's repository do what its comments say."""

import os
import shlex
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest
import yaml
from raftkit_command import run_raftkit, without_first_build

from raftkit.course.go.command import packaged_go
from raftkit.worlds.go import cache

ROOT = Path(__file__).parents[3]
WORKFLOW = (ROOT / "docs/examples/test.yml").read_text()
*_, PYTHON_TEST, RESTORE, DOWNLOAD, TEST, SAVE, UPLOAD = yaml.safe_load(WORKFLOW)["jobs"]["raft"]["steps"]
FOR_GO = shlex.split(TEST["run"])[1:]
FOR_PYTHON = shlex.split(PYTHON_TEST["run"].replace("2A 2B 2C 2D", "TestInitialElection2A"))[1:]
RESULTS, JUNIT = UPLOAD["with"]["path"].split()

needs_go = pytest.mark.skipif(not packaged_go(), reason="no Go toolchain here")


def on_github(workspace: Path) -> dict[str, str]:
    return os.environ | {"GITHUB_ACTIONS": "true", "GITHUB_WORKSPACE": str(workspace)}


def run_step(workspace: Path, *arguments: str):
    """Run a command with fewer seeds than the workflow has."""
    return run_raftkit(*arguments, "-n", "2", "-j", "1", cwd=workspace, env=on_github(workspace), timeout=300)


def lab_with(folder: Path, old: str, new: str) -> int:
    """Copy the Go lab with one change in election.go, and return the line of the change."""
    shutil.copytree(ROOT / "impls/go/2022", folder, dirs_exist_ok=True)
    text = (file := folder / "src/raft/election.go").read_text()
    file.write_text(text.replace(old, new, 1))
    return text[: text.index(old)].count("\n") + 1


@pytest.mark.slow
@pytest.mark.parametrize("command", [FOR_GO, FOR_PYTHON], ids=["go", "python"])
def test_the_workflow_fails_where_there_is_no_raft(tmp_path, command):
    """If raftkit tested its reference instead, the check would be green."""
    (tmp_path / "README.md").touch()
    done = run_step(tmp_path, *command)
    assert (done.returncode, done.stdout) == (4, "")
    assert "\n::error title=" in done.stderr


def test_each_repository_gets_exactly_one_of_the_two_test_steps():
    assert PYTHON_TEST["if"] == TEST["if"].replace("!=", "==") != TEST["if"]


@pytest.mark.slow
def test_the_workflow_passes_a_correct_python_raft(tmp_path):
    shutil.copy(ROOT / "impls/reference/raft.py", tmp_path)
    done = run_step(tmp_path, *FOR_PYTHON)
    assert (done.returncode, done.stderr) == (0, "")
    assert [list(case) for case in ElementTree.parse(tmp_path / JUNIT).iter("testcase")] == [[], []]


@pytest.mark.nightly
def test_the_workflow_fails_a_wrong_python_raft_and_keeps_its_timeline(tmp_path):
    shutil.copy(ROOT / "impls/skeleton/raft.py", tmp_path)
    done = run_step(tmp_path, *FOR_PYTHON)
    assert done.returncode == 1
    assert done.stderr.startswith("::error file=raft.py,line=")
    assert list((tmp_path / RESULTS).glob("*/report.html"))


@pytest.mark.nightly
@needs_go
def test_the_workflow_shows_a_go_failure_on_its_line_and_keeps_timeline_and_junit(tmp_path):
    line = lab_with(
        tmp_path,
        "if own := rf.log.term(last); term != own {",
        'panic("<&> ##[error]x"); if own := rf.log.term(last); term != own {',
    )
    done = run_step(tmp_path, *FOR_GO, "TestInitialElection2A", "--seed", "1")
    assert done.returncode == 1
    assert without_first_build(done.stderr).startswith(f"::error file=src/raft/election.go,line={line},")
    assert "## [error]x" in done.stdout
    assert "##[" not in done.stdout
    assert list((tmp_path / RESULTS).glob("*/report.html"))
    (suite,) = ElementTree.parse(tmp_path / JUNIT).getroot()
    assert [suite.get(count) for count in ("tests", "failures", "errors")] == ["2", "2", "0"]
    failure = suite.findtext("testcase[@name='TestInitialElection2A[2]']/failure")
    assert "<&> ## [error]x" in failure
    assert "--seed 2" in failure


@pytest.mark.nightly
@needs_go
@pytest.mark.parametrize("command", ["gotest", "test"])
def test_a_compile_error_is_on_its_line(tmp_path, command):
    line = lab_with(tmp_path, "return term > own", "return trem > own")
    assert (
        f"::error file=src/raft/election.go,line={line},"
        in run_raftkit(command, "2A", cwd=tmp_path, env=on_github(tmp_path), timeout=300).stderr
    )


@pytest.mark.slow
@needs_go
def test_the_workflow_passes_a_correct_lab_without_annotations(tmp_path):
    done = run_step(tmp_path, *FOR_GO, "TestInitialElection2A", "--impl", str(ROOT / "impls/go/2022"))
    assert (done.returncode, without_first_build(done.stderr)) == (0, "")
    assert [list(case) for case in ElementTree.parse(tmp_path / JUNIT).iter("testcase")] == [[], []]


def test_the_workflow_downloads_modules_wherever_the_lab_is(tmp_path):
    (module := tmp_path / "my lab/src").mkdir(parents=True)
    (module / "go.mod").touch()
    (tmp_path / "go").write_text('#!/bin/sh\necho "$@" >asked\n')
    (tmp_path / "go").chmod(0o755)
    subprocess.run(
        ["sh", "-c", DOWNLOAD["run"]], cwd=tmp_path, env={"PATH": f"{tmp_path}:{os.defpath}"}, check=True
    )
    assert (module / "asked").read_text() == "mod download\n"


def test_the_workflow_keeps_the_folder_that_raftkit_builds_in(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("XDG_CACHE_HOME", raising=False)
    restored, saved = RESTORE["with"], SAVE["with"]
    assert cache().is_relative_to(Path(saved["path"]).expanduser().resolve())
    assert restored["path"] == saved["path"]
    assert saved["key"].startswith(restored["restore-keys"])
