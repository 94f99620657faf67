"""The autograder in a container without namespaces: its scores, and what a submission can do there."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

import pytest
from container import CAN_CHROOT, has_level, in_container

from raftkit.cli.commands import run
from raftkit.course.go.command import packaged_go
from raftkit.worlds.go._go_command import cache
from raftkit.worlds.sandbox import Level

ROOT = Path(__file__).parents[3]
LAB = ROOT / "impls/go/2022"
PRYING = Path(__file__).with_name("prying")
RUBRIC = """
tests_from: handout
seeds: 1
parts:
  own: {suite: suites/own.yaml, points: 1, tests_from: raftkit}
  TestBasicAgree2B: {points: 2, tests_from: raftkit}
  TestInitialElection2A: 10
  TestPersist12C: 20
"""
SUITE = """
part: own
title: a restart
tests:
  TestRestart:
    servers: 3
    steps:
      - agree: {command: 7, servers: all}
      - restart: all
      - agree: {command: 8, servers: all}
"""
SHARED_FOLDERS = ("/tmp", "/var/tmp", "/dev/shm")

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(not CAN_CHROOT, reason="the autograder needs root"),
    pytest.mark.skipif(not packaged_go(), reason="the rubric needs Go"),
]


@pytest.fixture
def root(tmp_path):
    """``/autograder`` after ``setup.sh``. Like all of pytest's folders, it lies where only its owner can get."""
    course, root = tmp_path / "course", tmp_path / "autograder"
    shutil.copytree(LAB, course / "handout")
    (course / "suites").mkdir()
    (course / "rubric.yaml").write_text(RUBRIC)
    (course / "suites/own.yaml").write_text(SUITE)
    made = run(["grade", "init-gradescope", str(root / "source"), "--rubric", str(course / "rubric.yaml")])
    assert made == 0
    for name in ("submission", "results", "cache"):
        (root / name).mkdir()
    (root / "cache/raftkit").symlink_to(cache().parent)  # Go's library is compiled there
    (root / "venv").symlink_to(sys.prefix)
    return root


def set_modes(root, mode):
    """Give all files of the autograder one mode, without following its links."""
    for folder, _, files in os.walk(root):
        for path in (folder, *(os.path.join(folder, name) for name in files)):
            os.chmod(path, mode)


def autograder(root, *options, without, umask=0o022):
    command = in_container(root / "source/run_autograder", *options, without=without)
    environment = os.environ | {"AUTOGRADER": str(root)}
    return subprocess.run(command, env=environment, capture_output=True, text=True, umask=umask, check=False)


def scores(root, *options, **container):
    done = autograder(root, *options, **container)
    assert done.returncode == 0, done.stdout + done.stderr
    results = json.loads((root / "results/results.json").read_text())
    return [test["score"] for test in results["tests"]]


def hand_in_go(root, old, new, file="raft.go"):
    package = shutil.copytree(LAB / "src", root / "submission/src") / "raft"
    text = (package / file).read_text()
    assert old in text
    (package / file).write_text(text.replace(old, new))
    return package


@pytest.mark.sweep(by=[lambda: "any language"])
@pytest.mark.skipif(not has_level(Level.FILTERED), reason="this machine has no Landlock")
@pytest.mark.parametrize(("language", "expected"), [("python", [0, 2, 0, 0]), ("go", [0, 2, 10, 0])])
def test_the_score_is_the_same_with_and_without_landlock(root, language, expected):
    """Each submission forgets its state in a crash. Only root can read the autograder's files."""
    if language == "python":
        text = (ROOT / "impls/reference/raft.py").read_text()
        (root / "submission/raft.py").write_text(
            text.replace("persister.read_raft_state()", "persister and b''")
        )
    else:
        hand_in_go(root, "persister.ReadRaftState()", "nil")
    set_modes(root, 0o700)
    assert scores(root, without="landlock", umask=0o077) == expected
    assert scores(root, without="chroot") == expected


@pytest.fixture
def targets(root, tmp_path):
    """What a submission tries to read, and where it tries to keep a file. No mode forbids any of it."""
    secrets = {
        "rubric": root / "source/rubric.yaml",
        "own-suite": root / "source/suites/own.yaml",
        "lab-suite": root / "source/package/raftkit/_data/suites/2B.yaml",
        "handout": next(root.glob("source/handout/**/raft/elections_test.go")),
    }
    with ExitStack() as stack:
        places = {"cache": root / "cache", "submission": root / "submission"}
        for shared in SHARED_FOLDERS:
            places[shared] = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=shared)))
            places[shared].chmod(0o1777)
        (report := tmp_path / "report").touch()
        yield {
            "secrets": {name: str(path) for name, path in secrets.items()},
            "places": {name: str(path) for name, path in places.items()},
            "results": str(root / "results/results.json"),
            "report": str(report),
        }


def forbidden(targets):
    return {"root", "copy", "results", *targets["secrets"], *targets["places"]}


def reported(targets, tests):
    lines = [line.split() for line in Path(targets["report"]).read_text().splitlines()]
    return {name for kind, name in lines if kind == tests}


def test_a_python_submission_can_do_nothing_that_is_forbidden(root, targets):
    shutil.copyfile(ROOT / "impls/reference/raft.py", root / "submission/base.py")
    shutil.copyfile(PRYING / "raft.py", root / "submission/raft.py")
    lines = [f"{name.upper()} = {value!r}\n" for name, value in targets.items()]
    (root / "submission/targets.py").write_text("".join(lines))
    set_modes(root, 0o777)

    assert scores(root, without="landlock", umask=0) == [1, 2, 0, 0]
    assert not any(list(Path(folder).glob("kept*")) for folder in targets["places"].values())

    assert scores(root, "--trust", without="landlock")[0] == 0
    assert reported(targets, "suite") == forbidden(targets) | {"own-folder"}


def test_a_go_submission_can_do_nothing_that_is_forbidden(root, targets):
    """Neither in raftkit's tests nor in the course's. A lab gets a new folder of its own even without isolation."""
    package = hand_in_go(root, "\trf := &Raft{", "\tpriesOnce.Do(pry)\n\trf := &Raft{")
    shutil.copyfile(PRYING / "pry.go", package / "pry.go")
    lines = ["package raft"]
    for name, value in targets.items():
        lines.append(f"var {name} = {'map[string]string' * isinstance(value, dict)}{json.dumps(value)}")
    (package / "targets.go").write_text("\n".join(lines))
    set_modes(root, 0o777)

    assert scores(root, without="landlock", umask=0) == [1, 2, 10, 20]
    assert not any(list(Path(folder).glob("kept*")) for folder in targets["places"].values())

    assert scores(root, "--trust", without="landlock") == [0, 0, 0, 0]
    assert reported(targets, "suite") == reported(targets, "course") == forbidden(targets)


@pytest.mark.parametrize("without", ["landlock,chroot", "seccomp"])
def test_it_refuses_if_it_cannot_isolate(root, without):
    shutil.copyfile(ROOT / "impls/reference/raft.py", root / "submission/raft.py")
    done = autograder(root, without=without)
    assert done.returncode == 4
    assert "no chroot" in done.stderr
    assert "--trust" in done.stderr
    assert not (root / "results/results.json").exists()
