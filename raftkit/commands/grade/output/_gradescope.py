"""``results.json`` as Gradescope's autograder reads it, for one student."""

from collections.abc import Iterator
from typing import Any

from raftkit.commands.grade.gradebook import StudentGrade, TestGrade, Visibility
from raftkit.commands.grade.output._feedback import refusal, score_notes, test_feedback
from raftkit.commands.grade.output._visibility import redact_for_student
from raftkit.support.text import sanitize_line

NOT_JUDGED = (
    "This grade is not complete: some tests have no verdict. That may not be your fault. "
    "Ask your course staff."
)


def gradescope_results(grade: StudentGrade) -> dict[str, Any]:
    """Return the ``results.json`` that a student may read. Without a grade, it has no score."""
    seen = redact_for_student(grade)
    problem = NOT_JUDGED if grade.points is None else ""
    if grade.refused:
        problem = refusal(seen)
    results: dict[str, Any] = {
        "output": "\n".join(filter(None, (problem, *score_notes(grade)))),
        "output_format": "text",
        "visibility": "visible",
        "stdout_visibility": "hidden",
        "tests": [_test(test) for test in seen.tests],
    }
    return results if grade.points is None else {"score": seen.points, **results}


def _test(test: TestGrade) -> dict[str, Any]:
    entry: dict[str, Any] = {
        "name": f"{test.part} {test.name}" + (f": {sanitize_line(test.title)}" if test.title else ""),
        "max_score": test.max_points,
        "output": test_feedback(test),
        "output_format": "text",
        "visibility": "visible",
    }
    return entry | _score(test)


def hidden_tests(grade: StudentGrade) -> Iterator[dict[str, Any]]:
    """Yield the entries that only Gradescope itself may get: it counts them, and shows them to the staff alone."""
    for test in grade.tests:
        if test.sees is Visibility.NOTHING:
            entry = {"name": f"{test.part} {test.name}", "max_score": test.max_points, "visibility": "hidden"}
            yield entry | _score(test)


def _score(test: TestGrade) -> dict[str, Any]:
    if test.points is None:
        return {}
    return {"score": test.points, "status": "passed" if test.points == test.max_points else "failed"}
