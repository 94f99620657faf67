"""A full disk lowers no grade, and a grading keeps only the builds that it still needs."""

import json

import pytest
from small_course import SERVICE, make_course, raft
from typer.testing import CliRunner

from raftkit.cli import app
from raftkit.commands.grade.course_tests.runs import CourseBuilds
from raftkit.model import USUAL_MODE
from raftkit.runner.gotest.build import Package
from raftkit.support.exit_codes import Exit
from raftkit.worlds.go import _go_command

RUBRIC = "tests_from: handout\nseeds: 1\nparts:\n  2B: 50\n  3A: {points: 50, lab: kvraft}\n"


@pytest.mark.slow
@pytest.mark.parametrize("said", ["link: write: no space left on device", "link: signal: killed"])
def test_a_build_that_the_machine_stops_gives_no_grade_until_a_resume(said, tmp_path, monkeypatch):
    pytest.importorskip("go", reason="no Go toolchain here")
    make_course(tmp_path, {"one": raft("return 42") | SERVICE}, RUBRIC)
    monkeypatch.chdir(tmp_path)
    run = _go_command._run

    def fail_for_the_second_lab(command, folder, settings, out, err):
        if command[1] == "test" and command[-1] == "./kvraft":
            err.write(said.encode())
            return 1
        return run(command, folder, settings, out, err)

    def grade(*more):
        arguments = ["grade", "class", "--rubric", "rubric.yaml", "-o", "grades", "--trust", "-j1", *more]
        done = CliRunner().invoke(app, arguments, standalone_mode=False, catch_exceptions=False)
        (student,) = json.loads((tmp_path / "grades/grades.json").read_text())["students"]
        return done.return_value, [part["points"] for part in student["parts"]]

    with monkeypatch.context() as patch:
        patch.setattr(_go_command, "_run", fail_for_the_second_lab)
        assert grade() == (Exit.FAULT, [50, None])
    assert grade("--resume") == (Exit.PASSED, [50, 50])


def test_a_build_is_removed_when_the_last_worker_has_moved_on(tmp_path):
    package = Package(tmp_path / "raft", tmp_path, "lab/raft")
    one, other = CourseBuilds(), CourseBuilds()
    folder = one.get(package, USUAL_MODE, "first student")._scratch.path
    assert other.get(package, USUAL_MODE, "first student")._scratch.path == folder
    one.get(package, USUAL_MODE, "second student")
    assert folder.is_dir()
    other.clear()
    assert not folder.is_dir()
    one.clear()
