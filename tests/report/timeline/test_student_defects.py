"""A student's report has the defects of ``raftkit test``, in the names of the rubric."""

import re
from pathlib import Path

import pytest
from example_classes import book, failed, graded, student, write_class_page

from raftkit.commands.grade.gradebook import TestGrade
from raftkit.commands.grade.output.pages import write_student_page
from raftkit.commands.grade.output.pages._failure_groups import student_problems
from raftkit.course import names
from raftkit.model import Code, Explanation, Failure
from raftkit.runner.explaining.failure_signature import FailureSignature


def failing(name: str, kind: str, line: int = 0) -> TestGrade:
    failure = Failure(
        kind=kind, summary="x", code=Code(file="raft.py", line=line, function="f") if line else None
    )
    return graded(name, "2C", 0.0, 10.0, (failed(1, FailureSignature.of(failure), failure=failure),))


ANN = student(
    "Ann",
    "ann",
    failing("TestPersist12C", "A"),
    failing("TestPersist22C", "B", 7),
    failing("TestPersist32C", "C", 7),
)


def test_failures_at_one_line_are_one_problem_and_come_before_one_without_a_cause() -> None:
    assert [[*each.tests] for each in student_problems(ANN)] == [
        ["TestPersist22C", "TestPersist32C"],
        ["TestPersist12C"],
    ]


def test_the_page_has_the_chosen_names(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(names, "_chosen", names.PRESENT_NAMING)
    write_student_page(ANN, "Lab 3", tmp_path)
    page = (tmp_path / "students/ann/report.html").read_text()
    assert "raftkit test TestPersist13C " in page
    assert "TestPersist12C" not in page


def test_a_run_that_was_not_examined_inherits_no_cause(tmp_path: Path) -> None:
    instrumented = failing("TestPersist12C", "A", 7)
    alike = graded("TestPersist22C", "2C", 0.0, 10.0, (failed(1, instrumented.runs[0].broke),))
    bob = student("Bob", "bob", instrumented, alike)
    (problem,) = student_problems(bob)
    assert (problem.tests, problem.uninstrumented_tests) == ({"TestPersist12C": 1}, {"TestPersist22C": 1})
    write_student_page(bob, "Lab 2", tmp_path)
    assert "did not analyze them" in (tmp_path / "students/bob/report.html").read_text()


def test_the_class_page_gives_a_cause_only_for_the_test_that_has_shown_it(tmp_path: Path) -> None:
    instrumented = failing("TestPersist12C", "A", 7)
    broke = instrumented.runs[0].broke
    alike = graded("TestPersist22C", "2C", 0.0, 10.0, (failed(1, broke),))
    same_symptom = graded("TestPersist12C", "2C", 0.0, 10.0, (failed(1, broke),))
    write_class_page(
        book(student("Bob", "bob", instrumented, alike), student("Cy", "cy", same_symptom)), tmp_path
    )
    page = (tmp_path / "index.html").read_text()
    bob, cy = re.findall(r'<td class="why">(.*?)</td>', page, re.DOTALL)
    assert ("raft.py:7" in bob, "TestPersist12C" in bob, "TestPersist22C" in bob) == (True, True, False)
    assert "no cause is known for 1 other test" in bob
    assert ("raft.py:7" in cy, "no cause is known" in cy) == (False, True)
    assert re.findall(r'<p class="why">.*?<bdi>(\w+)', page) == ["Bob"]


@pytest.mark.parametrize(
    ("kind", "cause", "is_listed"),
    [("A", "same", False), ("A", "other", True), ("TestFailed", "same", True)],
)
def test_the_class_page_lists_one_mistake_once(
    tmp_path: Path, kind: str, cause: str, is_listed: bool
) -> None:
    def explained(name: str, cause: str, code: Code | None) -> TestGrade:
        explanation = Explanation(source="", rule="", broken_by=f"S1 erred during {name}", cause=cause)
        failure = Failure(kind=kind, summary="x", code=code, explanation=explanation)
        return graded(name, "2C", 0.0, 10.0, (failed(1, FailureSignature.of(failure), failure=failure),))

    without_line = explained("TestPersist12C", cause, None)
    with_line = explained("TestPersist22C", "same", Code(file="raft.py", line=7, function="f"))
    write_class_page(book(student("Bob", "bob", without_line, with_line)), tmp_path)
    (why,) = re.findall(r'<td class="why">(.*?)</td>', (tmp_path / "index.html").read_text(), re.DOTALL)
    assert "raft.py:7" in why
    assert ("TestPersist12C" in why) == is_listed
