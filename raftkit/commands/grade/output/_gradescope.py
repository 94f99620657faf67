"""``results.json`` as Gradescope's autograder reads it, for one student."""

from collections.abc import Iterator
from typing import Any

from raftkit.commands.grade.gradebook import StudentGrade, TestGrade, Visibility
from raftkit.commands.grade.output._feedback import decision, refusal, test_feedback
from raftkit.commands.grade.output._visibility import redact_for_student
from raftkit.support.text import sanitize_line

NOT_JUDGED = (
    "This grade is not complete: some tests have no verdict. That may not be your fault. "
    "Ask your course staff."
)


def gradescope_results(grade: StudentGrade) -> dict[str, Any]:
    """Return the content of Gradescope's ``results.json``.

    Without a grade there is no score: Gradescope then tells the course's staff that something went
    wrong, and deducts nothing. Tests of which the student sees nothing are marked ``hidden``;
    Gradescope shows them to the staff alone, and counts them.
    """
    seen = redact_for_student(grade)
    results: dict[str, Any] = {
        "output": "\n".join(filter(None, (_why_no_grade(seen, grade), decision(grade)))),
        "output_format": "text",
        "visibility": "visible",
        "stdout_visibility": "hidden",
        "tests": [*(_test(test) for test in seen.tests), *_hidden(grade)],
    }
    if grade.suspicions:  # Gradescope shows this field to no student
        results["extra_data"] = {"warnings": [grade.staff_warning]}
    return results if grade.points is None else {"score": grade.points, **results}


def _why_no_grade(seen: StudentGrade, grade: StudentGrade) -> str:
    return refusal(seen) if seen.refused else NOT_JUDGED if grade.points is None else ""


def _test(test: TestGrade) -> dict[str, Any]:
    entry: dict[str, Any] = {
        "name": f"{test.part} {test.name}" + (f": {sanitize_line(test.title)}" if test.title else ""),
        "max_score": test.max_points,
        "output": test_feedback(test),
        "output_format": "text",
        "visibility": "visible",
    }
    return entry | _score(test)


def _hidden(grade: StudentGrade) -> Iterator[dict[str, Any]]:
    for test in grade.tests:
        if test.sees is Visibility.NOTHING:
            entry = {"name": f"{test.part} {test.name}", "max_score": test.max_points, "visibility": "hidden"}
            yield entry | _score(test)


def _score(test: TestGrade) -> dict[str, Any]:
    if test.points is None:
        return {}
    return {"score": test.points, "status": "passed" if test.points == test.max_points else "failed"}
