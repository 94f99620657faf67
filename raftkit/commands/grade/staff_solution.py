"""Grades the staff's own solution before the class. If it loses points, a test or the rubric is probably wrong."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from raftkit.commands.grade.execution.fingerprint import ASKED_FILE, GradeError
from raftkit.commands.grade.execution.worker import GradingTask
from raftkit.commands.grade.gradebook import StudentGrade, TestGrade
from raftkit.commands.grade.grading import Grading
from raftkit.commands.grade.output import write_student
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.submission import MOST_NOTED, Submission, submission_at
from raftkit.report.screen.terminal import say
from raftkit.runner.repeating.one_version import SessionVersion, VersionGuard
from raftkit.runner.repeating.tested_source import text_digest
from raftkit.sessions.batch.workers.pool import Pool
from raftkit.support.paths import is_code, relative_path
from raftkit.support.text import sanitize_line, sanitize_lines

SOLUTION = "solution"
"""Its key, and the folder of its grading within that of the class."""


def solution_of(rubric: Rubric) -> Submission | None:
    """Return the solution that a rubric names. Gradescope gets the rubric without it, so the reader does not look.

    Raises:
        GradeError: It cannot be read.
    """
    if rubric.solution is None:
        return None
    try:
        rubric.solution.stat()
        return submission_at(rubric.solution.resolve(), SOLUTION)
    except OSError as error:
        raise GradeError(
            f"the rubric's solution {relative_path(str(rubric.solution))} cannot be read: {error.strerror}\n"
            "  try: its folder or file, relative to the rubric"
        ) from None


@contextmanager
def warn_if_changed(solution: Path | None) -> Iterator[None]:
    """Say after the block if the solution has changed. That stops nothing, because a copy of it is run."""
    files = (
        [] if solution is None else [solution, *filter(lambda file: is_code(file.name), solution.rglob("*"))]
    )
    guard = VersionGuard(SessionVersion.of([], {str(file.absolute()): text_digest(file) for file in files}))
    yield
    if change := guard.find_change():
        say([(f"warning: {change}; to check the new solution, add --resume", "yellow")])


def check_solution(grading: Grading, pool: Pool[GradingTask]) -> None:
    """Make the runs of a grading of the solution alone. Those of an earlier check count if nothing has changed.

    Raises:
        GradeError: It does not get all points.
        OSError: Results cannot be written.
    """
    grading.open(resume=(grading.folder / ASKED_FILE).exists(), again=True)
    grading.run(pool, lambda grade: write_student(grade, grading.rubric.title, grading.folder))
    (grade,) = grading.students(SOLUTION)
    if grade.points != grade.max_points:
        raise GradeError(
            f"the rubric's solution does not get all points, so no student was graded\n{_losses(grade)}\n"
            f"  try: read its report in {relative_path(str(grading.folder))}, and correct the test or the solution; "
            "or remove `solution` from the rubric"
        )


def _losses(grade: StudentGrade) -> str:
    lost = [_loss(test) for test in grade.tests if test.points != test.max_points]
    more = [f"and {len(lost) - MOST_NOTED} more tests"] * (len(lost) > MOST_NOTED)
    lines = sanitize_lines(grade.refused or grade.unreadable).splitlines() or [*lost[:MOST_NOTED], *more]
    return "\n".join(f"  {line}" for line in lines)


def _loss(test: TestGrade) -> str:
    run = test.first_failure
    why = f"; seed {run.seed}: {run.failure.summary}" if run and run.failure else ""
    return sanitize_line(f"{test.name}: {test.passed} of {len(test.runs)} runs passed{why}")
