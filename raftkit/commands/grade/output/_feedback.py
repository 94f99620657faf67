"""A test's grade in words, for the student: how many runs passed, and one failure with how to repeat it."""

from raftkit.commands.grade.gradebook import RunGrade, StudentGrade, TestGrade
from raftkit.course.names import rename_tests
from raftkit.report.checks.unchecked import UncheckedSummary
from raftkit.report.failure.failure_layout import failure_text
from raftkit.support.text import sanitize_line, sanitize_lines

LONGEST = 4000
"""Characters of a text that goes into a form."""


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
