"""Tables and forms: what is unknown is no zero, and no cell, name or message commands whoever opens it."""

import csv
import io
from datetime import UTC, datetime, timedelta
from xml.etree import ElementTree

import msgspec
import pytest

from raftkit.commands.grade.gradebook import (
    Gradebook,
    PartGrade,
    RunGrade,
    StudentGrade,
    TestGrade,
    Visibility,
)
from raftkit.commands.grade.gradescope_autograder import results_so_far
from raftkit.commands.grade.output._tables import canvas_table, grades_table, moodle_table
from raftkit.commands.grade.output._test_results import gradescope_results, junit_report
from raftkit.model import Failure, Verdict

FAILED = RunGrade(
    seed=7,
    verdict=Verdict.FAILED,
    repeat="raftkit test TestA --impl raft.py --seed 7",
    failure=Failure(kind="Trap", summary="</failure>\x1b[2J\0\ufffe]]>"),
)


def graded(points: float | None, sees: Visibility = Visibility.ALL) -> TestGrade:
    return TestGrade(
        name="TestA", part="2A", title="first", points=points, max_points=10.0, points_for="the pass rate", sees=sees,
        passed=0, judged=0 if points is None else 1, runs=(FAILED,),
    )  # fmt: skip


def book_of(*students: StudentGrade) -> Gradebook:
    return Gradebook(
        title="Lab 2", max_points=10.0, parts={"2A": 10.0}, students=students, is_complete=True, isolation="sealed",
        rubric_digest="", raftkit="1", python="3",
    )  # fmt: skip


def student(
    name: str, points: float | None, *, refused: str = "", sees: Visibility = Visibility.ALL
) -> StudentGrade:
    return StudentGrade(
        student=name, key="k", points=points, max_points=10.0, refused=refused, tests=(graded(points, sees),),
        parts=(PartGrade(name="2A", points=points, max_points=10.0),),
    )  # fmt: skip


def rows(text: str) -> list[list[str]]:
    return list(csv.reader(io.StringIO(text)))


def test_grades_csv_has_a_column_a_part_and_leaves_open_what_is_not_known() -> None:
    """An empty cell, and a count of tests to look at."""
    table = rows(grades_table(book_of(student("alice", 6.67), student("bob", None), student("carl", 0.0))))
    assert table == [
        ["student", "points", "max_points", "2A", "inconclusive"],
        ["alice", "6.67", "10", "6.67", "0"],
        ["bob", "", "10", "", "1"],
        ["carl", "0", "10", "0", "0"],
    ]


@pytest.mark.parametrize("table", [grades_table, canvas_table, moodle_table])
@pytest.mark.parametrize("name", ["=cmd|' /C calc'!A0", "+1", "-1", "@SUM(A1)", "\t=1", "\x1b[2J=1"])
def test_no_cell_is_a_formula(table, name: str) -> None:
    """Whatever a student is called, or handed in."""
    text = table(book_of(student(name, 1.0, refused=name)))
    cells = [cell for row in rows(text) for cell in row]
    assert [cell for cell in cells if cell.startswith(("=", "+", "-", "@", "\t"))] == []
    assert "\x1b" not in text


def test_the_forms_of_canvas_and_moodle() -> None:
    """Who has no grade is left out, for an empty cell would clear what stands there."""
    book = book_of(student("alice", 5.0), student("bob", None))
    assert rows(canvas_table(book)) == [
        ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", "Lab 2"],
        ["Points Possible", "", "", "", "", "10"],
        ["alice", "", "", "alice", "", "5"],
    ]
    assert [row[:2] for row in rows(moodle_table(book))] == [
        ["username", "Lab 2"],
        ["alice", "5"],
    ]


def test_people_of_whom_the_system_has_told_are_matched_by_that() -> None:
    """By number, with the name as text; by login as it is known there where there is no number."""
    numbered = msgspec.structs.replace(student('=1+1, "x"\n@y', 5.0), id="1001", login="one")
    named = msgspec.structs.replace(student("S Two", 5.0), login="@two")
    canvas = msgspec.structs.replace(book_of(numbered, named), system="Canvas")
    assert rows(canvas_table(canvas))[2:] == [
        ['\'=1+1, "x" @y', "1001", "", "", "", "5"],
        ["S Two", "", "", "@two", "", "5"],
    ]
    moodle = msgspec.structs.replace(canvas, system="Moodle")
    table = rows(moodle_table(moodle))
    assert table == [
        ["Identifier", "Full name", "Grade", "Maximum Grade", "Last modified (grade)", "Feedback comments"],
        ["Participant 1001", '\'=1+1, "x" @y', "5", "10", table[1][4], "2A: 5 of 10"],
    ]
    written_at = datetime.strptime(
        table[1][4], "%Y-%m-%d %H:%M:%S %z"
    )  # with `-`, Moodle skips a second import
    assert abs(datetime.now(UTC) - written_at) < timedelta(minutes=5)
    assert rows(canvas_table(moodle))[2][1] == ""


def test_feedback_says_nothing_of_hidden_parts() -> None:
    """Neither their points nor that they are there."""
    (row,) = rows(moodle_table(book_of(student("alice", 5.0, sees=Visibility.NOTHING))))[1:]
    assert row == ["alice", "5", ""]


def test_gradescope_gets_a_score_only_where_there_is_a_grade() -> None:
    """Without one it tells the staff, and charges nobody."""
    known, unknown = (gradescope_results(student("alice", points)) for points in (5.0, None))
    assert (known["score"], known["tests"][0]["score"], known["tests"][0]["status"]) == (5.0, 5.0, "failed")
    assert "--seed 7" in known["tests"][0]["output"]
    assert "score" not in unknown
    assert "score" not in unknown["tests"][0]
    assert "may not be your fault" in unknown["output"]


def test_gradescope_counts_what_it_hides() -> None:
    """Hidden from the student, with its points, without a word of why."""
    results = results_so_far(student("alice", 5.0, sees=Visibility.NOTHING), 1, 1, [])
    (hidden,) = results["tests"]
    assert (results["score"], hidden["score"], hidden["visibility"]) == (5.0, 5.0, "hidden")
    assert "Trap" not in msgspec.json.encode(results).decode()


@pytest.mark.parametrize(("points", "outcome"), [(5.0, "failure"), (None, "skipped"), (10.0, None)])
def test_junit_is_xml_whatever_an_implementation_says(points: float | None, outcome: str | None) -> None:
    """Failures fail, what is not known is skipped, all points pass."""
    suite = ElementTree.fromstring(junit_report(student("alice", points), "Lab 2"))[0]
    assert [child.tag for child in suite[0]] == ([outcome] if outcome else [])
    assert (suite.get("failures"), suite.get("skipped")) == (str(int(points == 5)), str(int(points is None)))


def test_a_refused_submission_is_an_error_with_its_reason() -> None:
    """In every test, since none could be run."""
    suite = ElementTree.fromstring(
        junit_report(student("alice", 0.0, refused="there is no raft.py"), "Lab 2")
    )[0]
    assert suite.findtext("testcase/error") == "there is no raft.py"


def test_what_was_decided_stands_in_each_form() -> None:
    """With the points that follow from it."""
    decided = msgspec.structs.replace(
        student("alice", 5.0), decision="5 points set by hand: shown in the lab"
    )
    assert "5 points set by hand: shown in the lab" in gradescope_results(decided)["output"]
    assert b"5 points set by hand: shown in the lab" in junit_report(decided, "Lab 2")
    assert rows(grades_table(book_of(decided)))[1][-1] == "5 points set by hand: shown in the lab"
