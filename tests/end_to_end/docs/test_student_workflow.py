"""The workflows of a new project do what their comments say."""

import os
import shlex
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest
import yaml
from raftkit_command import run_raftkit, without_first_build

from raftkit.cli.commands import run
from raftkit.course.go.command import packaged_go

ROOT = Path(__file__).parents[3]
WORKFLOWS = {
    language: yaml.safe_load((ROOT / f"docs/examples/test-{language}.yml").read_text())
    for language in ("python", "go")
}
STEPS = {language: workflow["jobs"]["raft"]["steps"] for language, workflow in WORKFLOWS.items()}

needs_go = pytest.mark.skipif(not packaged_go(), reason="no Go toolchain here")
LANGUAGES = ["python", pytest.param("go", marks=[needs_go, pytest.mark.nightly])]


def on_github(workspace: Path) -> dict[str, str]:
    return os.environ | {"GITHUB_ACTIONS": "true", "GITHUB_WORKSPACE": str(workspace)}


def run_step(workspace: Path, command: str):
    arguments = shlex.split(command)[1:]
    return run_raftkit(*arguments, "-j", "1", cwd=workspace, env=on_github(workspace), timeout=300)


def run_script(workspace: Path, script: str, program: str, **variables: str):
    """Run a step's script with a stand-in for a program, which writes its arguments to the file `asked`."""
    (workspace / program).write_text('#!/bin/sh\necho "$@" >asked\n')
    (workspace / program).chmod(0o755)
    environment = {"PATH": f"{workspace}:{os.defpath}", **variables}
    return subprocess.run(
        ["sh", "-ec", script], cwd=workspace, env=environment, capture_output=True, text=True, check=False
    )


def lab_with(folder: Path, old: str, new: str) -> int:
    """Copy the Go lab with one change in election.go, and return the line of the change."""
    shutil.copytree(ROOT / "impls/go/2022", folder, dirs_exist_ok=True)
    text = (file := folder / "src/raft/election.go").read_text()
    file.write_text(text.replace(old, new, 1))
    return text[: text.index(old)].count("\n") + 1


@pytest.mark.parametrize(("language", "package"), [("python", "raftkit-lab"), ("go", "raftkit-lab[go]")])
def test_the_workflow_installs_nothing_until_the_address_is_filled_in(tmp_path, language, package):
    script = STEPS[language][1]["run"]
    unfilled = run_script(tmp_path, script, "pipx", **WORKFLOWS[language]["env"])
    assert unfilled.returncode == 1
    assert unfilled.stdout.startswith("::error::RAFTKIT_URL")
    assert not (tmp_path / "asked").exists()

    assert run_script(tmp_path, script, "pipx", RAFTKIT_URL="file:///raftkit@v2").returncode == 0
    assert (tmp_path / "asked").read_text() == f"install {package} @ git+file:///raftkit@v2\n"


def test_the_workflow_downloads_modules_wherever_the_lab_is(tmp_path):
    (module := tmp_path / "my lab/src").mkdir(parents=True)
    (module / "go.mod").touch()
    assert run_script(tmp_path, STEPS["go"][2]["run"], "go").returncode == 0
    assert (module / "asked").read_text() == "mod download\n"


@pytest.mark.parametrize("language", WORKFLOWS)
def test_each_event_gets_exactly_one_of_the_two_test_steps(language):
    *_, on_push, at_night = STEPS[language]
    assert at_night["if"] == on_push["if"].replace("!=", "==") != on_push["if"]


@pytest.mark.slow
def test_the_workflow_fails_where_the_raft_is_gone(tmp_path):
    """If raftkit tested its reference instead, the check would be green."""
    assert run(["new", str(tmp_path)]) == 0
    (tmp_path / "raft.py").unlink()
    *_, on_push, _ = STEPS["python"]
    assert run_step(tmp_path, f"{on_push['run']} -k InitialElection").returncode == 4


@pytest.mark.nightly
@pytest.mark.parametrize("language", LANGUAGES)
def test_the_workflow_fails_the_skeleton(tmp_path, language):
    assert run(["new", f"--{language}", str(tmp_path)]) == 0
    *_, on_push, at_night = STEPS[language]
    for command in (on_push["run"], f"{at_night['run']} -n 1"):
        done = run_step(tmp_path, f"{command} -k InitialElection")
        assert done.returncode == 1
        assert without_first_build(done.stderr).startswith("::error file=")


@pytest.mark.slow
@pytest.mark.parametrize("language", LANGUAGES)
def test_the_workflow_passes_a_finished_project_without_annotations(tmp_path, language):
    assert run(["new", f"--{language}", str(tmp_path)]) == 0
    if language == "go":
        shutil.copytree(ROOT / "impls/go/2025/src/raft1", tmp_path / "src/raft1", dirs_exist_ok=True)
    else:
        shutil.copy(ROOT / "impls/reference/raft.py", tmp_path)
    *_, on_push, _ = STEPS[language]
    done = run_step(tmp_path, f"{on_push['run']} -k InitialElection")
    assert (done.returncode, without_first_build(done.stderr)) == (0, "")


@pytest.mark.nightly
@needs_go
def test_gotest_shows_a_failure_on_its_line_and_keeps_timeline_and_junit(tmp_path):
    line = lab_with(
        tmp_path,
        "if own := rf.log.term(last); term != own {",
        'panic("<&> ##[error]x"); if own := rf.log.term(last); term != own {',
    )
    done = run_step(
        tmp_path, "raftkit gotest TestInitialElection2A -n 2 --seed 1 -o results --junit junit.xml"
    )
    assert done.returncode == 1
    assert without_first_build(done.stderr).startswith(f"::error file=src/raft/election.go,line={line},")
    assert "## [error]x" in done.stdout
    assert "##[" not in done.stdout
    assert list((tmp_path / "results").glob("*/report.html"))
    (suite,) = ElementTree.parse(tmp_path / "junit.xml").getroot()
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
