"""The gradings of all releases keep their grades and decisions. Unfinished ones are repeated with today's simulator."""

import json
import shutil
from pathlib import Path

import pytest
from graded_course import GRADE, SIMULATOR_OF_RELEASE, STORED, write_course

from raftkit.cli.commands import run
from raftkit.commands.grade import session
from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.model import SIMULATOR_VERSION

RELEASES = list(SIMULATOR_OF_RELEASE)


@pytest.fixture
def finished(request, tmp_path, monkeypatch):
    """Lay out the finished grading of a release, and return its gradebook as stored. Its suites were elsewhere."""
    monkeypatch.chdir(tmp_path)
    write_course(request.param)
    shutil.copytree(STORED / f"v{request.param}/graded", "grades")
    for file in Path("grades").iterdir():
        file.write_text(file.read_text().replace("@LAB@", "/course").replace("@SUITES@", "/raftkit/suites"))
    return json.loads(Path("grades/grades.json").read_text())


@pytest.fixture
def no_runs(monkeypatch):
    monkeypatch.setattr(session, "open_pool", lambda *_: pytest.fail("a run was asked for"))


def points(folder="grades"):
    return {grade.key: grade.points for grade in read_gradebook(Path(folder)).students}


def stored_points(book):
    return {grade["key"]: grade["points"] for grade in book["students"]}


@pytest.mark.slow
@pytest.mark.usefixtures("no_runs")
@pytest.mark.parametrize("finished", RELEASES, indirect=True)
def test_a_finished_grading_keeps_its_grades_and_takes_a_decision(finished):
    before = stored_points(finished)
    has_decisions = Path("decisions.yaml").exists()
    assert (before["ada"], before["cy"]) == (
        24 if has_decisions else 30,
        30,
    )  # Ada is late, and has an empty folder
    records = [Path("grades", name).read_text() for name in ("asked.json", "journal.jsonl")]

    assert run([*GRADE, "--resume"]) == 0
    book = read_gradebook(Path("grades"))
    assert points() == before
    assert [bool(grade.decision) for grade in book.students] == [
        has_decisions,
        has_decisions,
        False,
        has_decisions,
    ]
    assert [grade.digest for grade in book.students] == [grade["digest"] for grade in finished["students"]]
    assert (book.schedule, book.raftkit) == (finished.get("schedule", 1), finished["raftkit"])
    assert {question.topic for question in book.to_decide} <= {"copy", "checks", "dates", "zero", "no-grade"}

    with Path("grades/decisions.yaml").open("a") as file:
        file.write("cy: {minus: 5}\n")
    assert run([*GRADE, "--resume"]) == 0
    assert points() == before | {"cy": 25}
    assert [Path("grades", name).read_text() for name in ("asked.json", "journal.jsonl")] == records


@pytest.mark.slow
@pytest.mark.usefixtures("no_runs")
@pytest.mark.parametrize("finished", RELEASES, indirect=True)
def test_a_finished_grading_is_joined(finished):
    Path("grades").rename("mine")
    assert run([*GRADE, "--join", "mine"]) == 0
    assert points() == stored_points(finished)


@pytest.mark.slow
@pytest.mark.usefixtures("no_runs")
@pytest.mark.parametrize("finished", [2, 12], indirect=True)
def test_withdrawn_decisions_leave_what_the_runs_have_earned(finished):
    Path("decisions.yaml").write_text("dan: {points: 0}")
    assert run([*GRADE, "--resume"]) == 0
    assert points() == {"ada": 30, "bob": 0, "cy": 30, "dan": 0}


@pytest.mark.slow
@pytest.mark.parametrize("finished", [2, 8, 9, 12], indirect=True)
def test_late_work_repeats_all_runs_and_no_decision_is_doubted(finished):
    """Ada's digest has changed with her empty folder, but her submission has not."""
    shutil.copytree("class/cy", "class/eve")
    rubric = Path("rubric.yaml").read_text().partition("solution")[0]
    Path("rubric.yaml").write_text(rubric)
    assert run([*GRADE, "--resume", "--trust"]) == 0
    book = read_gradebook(Path("grades"))
    assert (book.schedule, points()) == (SIMULATOR_VERSION, stored_points(finished) | {"eve": 30})
    assert "changed" not in {question.topic for question in book.to_decide}
    copy = Path(f"grades/simulator-{finished['schedule']}/grades.json")
    assert json.loads(copy.read_text()) == finished


@pytest.mark.slow
@pytest.mark.usefixtures("no_runs", "same_go")
@pytest.mark.parametrize("release", ["v12"])
def test_a_finished_grading_by_the_courses_tests_keeps_its_evidence(said):
    """One decision is beside the rubric, and one in the folder of the results."""
    files = [Path("finished", name) for name in ("journal.jsonl", "decisions.yaml", "grades.csv")]
    files += [file for file in Path("finished/evidence").rglob("*") if file.is_file()]
    before = [file.read_bytes() for file in files]
    said("grade", "class", "--rubric", "rubric.yaml", "--out", "finished", "--resume")
    assert [file.read_bytes() for file in files] == before
    assert points("finished") == {"bob": 20}
    assert list(Path("finished").glob("*.edited.csv")) == []


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize("release", [f"v{number}" for number in RELEASES])
def test_an_unfinished_grading_is_repeated_with_its_decisions(raftkit, release):
    before = read_gradebook(Path("grades"))
    told = raftkit(
        "grade",
        "class",
        "--rubric",
        "rubric.yaml",
        "--out",
        "grades",
        "--trust",
        "-j1",
        "--resume",
        code=3 if release == "v1" else 0,
    )
    assert "is not finished" in told
    book = read_gradebook(Path("grades"))
    assert (book.is_complete, book.schedule) == (True, SIMULATOR_VERSION)
    assert [bool(grade.decision) for grade in book.students] == [
        bool(grade.decision) for grade in before.students
    ]
    assert read_gradebook(Path(f"grades/simulator-{before.schedule}")) == before
