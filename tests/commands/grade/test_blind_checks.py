"""The grader learns where points prove less: checks that could not judge, and runs without isolation."""

import json
from pathlib import Path

from grade_fakes import RUBRIC, FakePool, graded, hand_in_texts

from raftkit.commands.grade.gradebook import Gradebook
from raftkit.commands.grade.output import write_student
from raftkit.commands.grade.output.summary import brief_lines

NOT_UNDERSTOOD = {("ada", seed): "is not understood" for seed in range(10_000)}
HEADING = "checks skipped data that raftkit cannot interpret"


def reports(book: Gradebook, out: Path) -> list[str]:
    for grade in book.students:
        write_student(grade, book.title, out)
    return [(out / "students" / grade.key / "report.html").read_text() for grade in book.students]


def test_checks_that_could_not_judge_are_shown_everywhere(tmp_path: Path) -> None:
    """Also after --resume, and only for the student whose messages were not understood."""
    hand_in_texts(tmp_path, {"ada": "a", "bob": "b"})
    graded(tmp_path, FakePool(NOT_UNDERSTOOD))
    book, out = graded(tmp_path, FakePool(), resume=True), tmp_path / "out"
    assert [(grade.points, grade.blind_checks) for grade in book.students] == [
        (40, ["commit_safety"]),
        (40, []),
    ]
    saved = json.loads((out / "grades.json").read_text())["students"][0]
    assert saved["tests"][0]["runs"][0]["not_judged"][0]["oracles"] == ["commit_safety"]
    assert f"{HEADING}: commit_safety" in (out / "index.html").read_text()
    assert (f"  Skipped checks: ada: these {HEADING}: commit_safety", "") in brief_lines(book.to_decide, None)
    ada, bob = reports(book, out)
    assert "1 check skipped data that raftkit cannot interpret" in ada
    assert "&lt;b&gt;Reply(Err)" in ada
    assert HEADING not in bob


def test_a_report_says_nothing_about_hidden_runs(tmp_path: Path) -> None:
    """The class page still does."""
    hand_in_texts(tmp_path, {"ada": "a"}, RUBRIC + "students_see: points\n")
    book = graded(tmp_path, FakePool(NOT_UNDERSTOOD))
    assert HEADING not in reports(book, tmp_path / "out")[0]
    assert "commit_safety" in (tmp_path / "out/index.html").read_text()


def test_missing_isolation_is_shown(tmp_path: Path) -> None:
    """On the class page, in the report and in the gradebook; an isolated class has none of these notes."""
    hand_in_texts(tmp_path, {"ada": "a"})
    for isolation in ("trusted", "sealed"):
        book, out = graded(tmp_path, FakePool(), out=isolation, isolation=isolation), tmp_path / isolation
        page = (out / "index.html").read_text()
        assert HEADING not in page
        assert [
            "1 student graded without isolation" in page,
            "without isolation" in reports(book, out)[0],
            book.students[0].ran_without_isolation,
        ] == [isolation == "trusted"] * 3
