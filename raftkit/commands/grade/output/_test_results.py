"""A student's tests as the student may see them: in words, in Gradescope's ``results.json`` and in ``junit.xml``."""

from collections.abc import Iterator
from typing import Any

from raftkit.commands.grade.gradebook import RunGrade, StudentGrade, TestGrade, Visibility
from raftkit.commands.grade.output._visibility import redact_for_student
from raftkit.course.names import rename_tests
from raftkit.report.checks.unchecked import UncheckedSummary
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.files.junit import JunitCase, JunitOutcome, junit_xml
from raftkit.support.text import sanitize_line, sanitize_lines

LONGEST = 4000
"""Characters of a text that goes into a form."""
NOT_JUDGED = (
    "This grade is not complete: some tests have no verdict. That may not be your fault. "
    "Ask your course staff."
)


def test_feedback(test: TestGrade) -> str:
    """Return some lines; nothing where the student may not see how runs ended."""
    lines = []
    if test.judged:
        lines.append(f"{test.passed} of {test.judged} runs passed; points: {test.points_for}")
    if test.points is None:
        lines.append("this test has no verdict")
    elif test.unjudged:
        lines.append(f"{test.unjudged} more runs have no verdict, and do not count")
    if failed := test.first_failure:
        lines += [failure(test, failed), *UncheckedSummary([failed.not_judged + failed.not_read]).lines()]
    return rename_tests("\n".join(lines))


def failure(test: TestGrade, run: RunGrade) -> str:
    """What broke in a run, and how to repeat it."""
    if run.failure is None:
        reason = sanitize_lines(run.broke.summary) if run.broke else run.verdict.value
        return f"seed {run.seed}: {reason}\n  repeat     {run.repeat}"
    text = failure_text(test.reported(run))
    return text if len(text) <= LONGEST else text[:LONGEST] + "\n…"


def refusal(grade: StudentGrade) -> str:
    """Why nothing of a submission was run."""
    lines = sanitize_lines(grade.refused)[:LONGEST], sanitize_line(grade.not_used_note)
    return "\n".join(filter(None, lines))


def score_notes(grade: StudentGrade) -> list[str]:
    """Return what the staff has decided, and what the visible points leave out. ``grade`` is not redacted."""
    notes = [f"Decided by the course staff: {sanitize_line(grade.decision)}"] if grade.decision else []
    left_out = ["hidden tests"] if grade.hides_points else []
    # A deduction applies to the whole grade, so a sum of only some tests has none.
    if grade.decision and (grade.hides_points or grade.points is None):
        left_out.append("any deduction, such as for late days")
    if left_out:
        notes.append(f"The points that you see are not your grade: they leave out {' and '.join(left_out)}.")
    if grade.kept_mark:
        notes.append("Your course system has another entry for this lab, and that one counts.")
    return notes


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


def junit_report(grade: StudentGrade, title: str) -> bytes:
    """Return the file's content."""
    seen = redact_for_student(grade)
    cases = [
        JunitCase(
            classname=test.part,
            name=test.name,
            seconds=sum(run.lab_seconds for run in test.runs),
            outcome=_outcome(test, refusal(seen)),
        )
        for test in seen.tests
    ]
    return junit_xml(title, cases, "\n".join(score_notes(grade)))


def _outcome(test: TestGrade, refused: str) -> JunitOutcome | None:
    if refused:
        return JunitOutcome("error", "the submission could not be run", refused)
    if test.points is None:
        return JunitOutcome("skipped", "the test has no verdict", test_feedback(test))
    if test.points < test.max_points:
        return JunitOutcome("failure", f"{test.points} of {test.max_points} points", test_feedback(test))
    return None
