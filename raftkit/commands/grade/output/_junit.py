"""``junit.xml`` of one student: a case for each test, as the student may see it."""

from raftkit.commands.grade.gradebook import StudentGrade, TestGrade
from raftkit.commands.grade.output._feedback import refusal, score_notes, test_feedback
from raftkit.commands.grade.output._visibility import redact_for_student
from raftkit.report.files.junit import JunitCase, JunitOutcome, junit_xml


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
