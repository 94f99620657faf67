"""While a question is open that could make an upload harmful, its students are in no upload file."""

import zipfile
from pathlib import Path

import pytest
from changing_course import CodePool, Course, InterruptedPool, grade
from msgspec.structs import replace

from raftkit.commands.grade.gradebook import Suspicion, read_gradebook
from raftkit.commands.grade.grading import Grading
from raftkit.support.exit_codes import Exit

OUT = Path("grades")
CLASS = {"11": "good", "12": "flaky", "13": "flaky too"}
EVERYBODY = {"Ann", "Bo", "Cy"}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def uploaded():
    """Return the first names that occur in any upload file."""
    text = "".join(
        file.read_text() for name in ("import", "canvas", "moodle") for file in OUT.glob(f"{name}.csv")
    )
    for file in OUT.glob("feedback.zip"):
        with zipfile.ZipFile(file) as archive:
            text += " ".join(archive.namelist())
    return {name for name in EVERYBODY if name.lower() in text.lower()}


def assert_left_out_until_checked(monkeypatch, capsys, topic, names):
    assert grade(monkeypatch, OUT, CodePool()) == Exit.FAULT
    assert uploaded() == EVERYBODY - names
    last_line = capsys.readouterr().out.splitlines()[-1]
    assert {name for name in EVERYBODY if name.lower() in last_line.lower()} == names
    (question,) = (each for each in read_gradebook(OUT).to_decide if each.blocks_upload)
    assert question.topic == topic
    Path("decisions.yaml").write_text("\n".join(question.choices[-1].lines))
    assert grade(monkeypatch, OUT, CodePool()) == Exit.PASSED
    assert uploaded() == EVERYBODY


@pytest.mark.parametrize(
    ("course", "topic", "names"),
    [
        (Course("Canvas", marks={"12": "8.5"}), "mark", {"Bo"}),
        (Course("Moodle", marks={"12": "8.5"}), "mark", {"Bo"}),
        (Course("Canvas", maximum=100), "total", EVERYBODY),
        (Course("Moodle", maximum="poor good"), "total", EVERYBODY),
        (Course("Moodle", has_roster=False), "import", EVERYBODY),
        (Course("Canvas", roster={"11": "Ann One", "12": "Bo Two"}), "roster", {"Cy"}),
    ],
)
def test_a_harmful_answer_is_never_the_default(monkeypatch, capsys, course, topic, names):
    course.code = CLASS
    course.write()
    assert_left_out_until_checked(monkeypatch, capsys, topic, names)


def test_code_that_may_tamper_with_the_tester_is_left_out(monkeypatch, capsys):
    students = Grading.students

    def with_suspicion(grading, key):
        found = (Suspicion(what="a method Fatalf on the course's type"),) if key == "botwo-12" else ()
        return tuple(replace(each, suspicions=found) for each in students(grading, key))

    monkeypatch.setattr(Grading, "students", with_suspicion)
    Course("Canvas", code=CLASS).write()
    assert_left_out_until_checked(monkeypatch, capsys, "code", {"Bo"})


def test_similar_code_and_unknown_dates_cost_nothing(monkeypatch):
    Course("none", code=dict.fromkeys(CLASS, "good")).write()
    assert grade(monkeypatch, OUT, CodePool()) == Exit.PASSED
    assert {each.topic for each in read_gradebook(OUT).to_decide} == {"copy", "dates"}
    assert uploaded() == EVERYBODY


def test_an_unfinished_grading_has_nothing_to_upload(monkeypatch):
    Course("Canvas", code={"11": "good"}).write()
    grade(monkeypatch, OUT, CodePool())
    Course("Canvas", code=CLASS).write()
    assert grade(monkeypatch, OUT, InterruptedPool(most=1)) == Exit.INTERRUPTED
    assert any(each.points is not None for each in read_gradebook(OUT).students)
    assert uploaded() == set()


def test_points_that_were_never_exported_do_not_pass_for_raftkits_own(monkeypatch):
    """A person has entered 20 of 100 while raftkit, which also gives 20, was asking about the scale."""
    Course("Canvas", code={"11": "good"}, maximum=100).write()
    grade(monkeypatch, OUT, CodePool())
    Course("Canvas", code={"11": "good"}, maximum=100, marks={"11": "20"}).write()
    Path("rubric.yaml").write_text(Path("rubric.yaml").read_text() + "scale_to: 100\n")
    grade(monkeypatch, OUT, CodePool())
    assert uploaded() == set()


def test_an_old_zero_does_not_come_back_with_half_of_the_download(monkeypatch):
    for code, expected in (({}, EVERYBODY), ({"13": "good"}, EVERYBODY), ({}, {"Ann", "Bo"})):
        Course("Canvas", code={"11": "good", "12": "flaky"} | code).write()
        Path("decisions.yaml").write_text("13: {points: 0, about: nothing}")
        grade(monkeypatch, OUT, CodePool())
        assert uploaded() == expected


def test_a_report_says_that_a_kept_grade_counts(monkeypatch):
    Course("Canvas", code=CLASS, marks={"12": "8.5"}, decided={"12": "overwrite: false"}).write()
    grade(monkeypatch, OUT, CodePool())
    told = [
        file.parent.name for file in OUT.glob("students/*/report.html") if "another entry" in file.read_text()
    ]
    assert told == ["Bo-Two_12"]
