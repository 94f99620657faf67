"""An update of raftkit changes no run of a grading that has begun, or whose rubric names its schedule."""

import json
from pathlib import Path

import pytest
from grade_fakes import FakePool, graded, hand_in_texts
from typer.testing import CliRunner

from raftkit.cli import app
from raftkit.commands.grade import gradescope_autograder, session
from raftkit.commands.grade.execution.fingerprint import _test_digests
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.errors import SuiteError
from raftkit.model import SCHEDULE
from raftkit.suite import suites_dir

RUBRIC = "seeds: 1\nparts: {own: {suite: own.yaml, points: 10}}\n"
SUITE = "part: own\ntests:\n  TestWaits: {title: waits, servers: 3, steps: [{sleep: 1s}]}\n"
KEPT = "continues with simulator version 3"


class Course(FakePool):
    """Grades by the command, without real runs. Bob fails."""

    def outcome(self, task):
        if task.test is not None and not (task.is_instrumented or task.is_trial):
            self.schedules[task.student] = task.mode.schedule
        return super().outcome(task)

    def grade(self, *options, rubric="", out="out"):
        """Return the schedule of each student's new run."""
        self.schedules = {}
        Path("rubric.yaml").write_text(RUBRIC + rubric)
        arguments = ["grade", "submissions", "--rubric", "rubric.yaml", "-o", out, "--trust", *options]
        self.told = " ".join(CliRunner().invoke(app, arguments, catch_exceptions=False).output.split())
        self.book = json.loads(Path(out, "grades.json").read_text())
        return self.schedules

    def grade_as_release_1_1(self, *options, out="out"):
        self.grade(*options, rubric="schedule: 3", out=out)
        file = Path(out, "asked.json")
        asked = json.loads(file.read_text())
        del asked["schedule"]
        file.write_text(json.dumps(asked))


@pytest.fixture
def course(tmp_path, monkeypatch):
    hand_in_texts(tmp_path, {"ada": "fine", "bob": "wrong"})
    (tmp_path / "own.yaml").write_text(SUITE)
    pool = Course({("bob", 1): "fails"})
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(session, "open_pool", lambda *_: pool)
    monkeypatch.setattr(gradescope_autograder, "DeadlinePool", lambda *_: pool)
    return pool


@pytest.mark.parametrize(("rubric", "schedule"), [("", SCHEDULE), ("schedule: 3", 3)])
def test_a_new_grading_has_the_rubrics_schedule_or_the_newest(course, rubric, schedule):
    assert course.grade(rubric=rubric) == {"ada": schedule, "bob": schedule}
    assert course.book["schedule"] == schedule
    repeat = course.book["students"][1]["tests"][0]["runs"][0]["repeat"]
    assert ("--schedule=3" in repeat) == bool(rubric)
    assert course.grade("--resume", rubric=rubric) == {}
    assert "schedule" not in course.told


@pytest.mark.parametrize("value", ["0", str(SCHEDULE + 1), "newest", "[3]"])
def test_a_rubric_with_an_unknown_schedule_is_refused(course, value):
    with pytest.raises(SuiteError, match=f"from 1 to {SCHEDULE} for `schedule`"):
        course.grade(rubric=f"schedule: {value}")


def test_a_resumed_grading_keeps_its_schedule_for_late_work_and_the_solution(course):
    course.grade_as_release_1_1("--share", "1/2")
    assert course.grade("--resume", rubric="solution: submissions/ada.py") == {"solution": 3, "bob": 3}
    assert KEPT in course.told
    assert course.grade("--resume") == {}
    assert course.book["schedule"] == 3


def test_another_schedule_in_the_rubric_repeats_all_runs(course):
    """Also on the way back, because the traces of the first runs are gone."""
    course.grade_as_release_1_1()
    assert course.grade("--resume", rubric="schedule: 4") == {"ada": 4, "bob": 4}
    assert "changes the simulator version from 3 to 4" in course.told
    assert course.grade("--resume", rubric="schedule: 3") == {"ada": 3, "bob": 3}


def test_joined_gradings_get_the_oldest_schedule(course):
    course.grade_as_release_1_1("--share", "1/2", out="mine")
    course.grade("--share", "2/2", out="theirs")
    assert course.grade("--join", "theirs", "--join", "mine") == {"bob": 3}
    assert KEPT in course.told
    assert f"1 run made with simulator version {SCHEDULE} must be repeated" in course.told


@pytest.mark.parametrize(("schedule", "repeated"), [(3, set()), (4, {"ada", "bob"})])
def test_slow_places_change_a_suite_only_under_a_schedule_that_has_them(course, schedule, repeated):
    course.grade(rubric=f"schedule: {schedule}")
    Path("own.yaml").write_text(f"{SUITE}slow_places: true\n")
    assert set(course.grade("--join", "out", out="joined")) == repeated
    assert set(course.grade("--resume")) == repeated


def test_a_grading_with_a_later_schedule_is_refused(course):
    course.grade()
    file = Path("out/asked.json")
    file.write_text(json.dumps(json.loads(file.read_text()) | {"schedule": SCHEDULE + 1}))
    with pytest.raises(session.GradeError, match="update raftkit"):
        course.grade("--resume")


def test_the_autograder_has_the_rubrics_schedule(course, tmp_path):
    course.schedules = {}
    Path("rubric.yaml").write_text(f"{RUBRIC}schedule: 3")
    rubric, submission = load_rubric(tmp_path / "rubric.yaml"), tmp_path / "submissions/ada.py"
    gradescope_autograder.grade_one(
        rubric, submission, tmp_path / "results.json", tmp_path / "out", isolation="trusted", is_over=bool
    )
    assert course.schedules == {"submission": 3}


def test_runs_of_kv_from_release_1_2_still_count():
    digests = _test_digests(suites_dir() / "kv.yaml", 4)
    assert digests["TestBasic3A"] == "d5cf72b1cbce80b219dbd1d3a196a73dcb57e7370c24f8ec003a188ccae2e113"


@pytest.mark.parametrize(
    ("rubric", "is_turned_off"),
    [
        ("parts: {storm: 1}", True),
        ("parts: {storm: 1}\nschedule: 7", False),
        ("parts: {TestReElection2A: 1}", False),
    ],
)
def test_a_grading_holds_no_calls_and_its_commands_say_so_where_a_test_would(tmp_path, rubric, is_turned_off):
    modes = set()

    class Pool(FakePool):
        def end_of(self, task):
            modes.add(task.mode.holds_calls)
            return "fails"

    hand_in_texts(tmp_path, {"ada": "wrong"}, f"seeds: 1\n{rubric}")
    (grade,) = graded(tmp_path, Pool()).students
    assert modes == {not is_turned_off}
    assert {"--no-held-calls" in test.runs[0].repeat for test in grade.tests} == {is_turned_off}
