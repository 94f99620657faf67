"""The page of one student: what passed, what broke and why, how to see it again, and what it earned."""

from pathlib import Path, PurePosixPath
from typing import Any

import msgspec

from raftkit.commands.grade.gradebook import StudentGrade
from raftkit.commands.grade.output._test_results import score_notes
from raftkit.commands.grade.output._visibility import redact_for_student
from raftkit.commands.grade.output.pages._failure_groups import Case, Problem, student_problems
from raftkit.commands.grade.output.pages._templates import render_page
from raftkit.commands.grade.output.report_folders import STUDENTS
from raftkit.errors import RaftkitError
from raftkit.report.checks.unchecked import UncheckedSummary
from raftkit.report.timeline import write_report
from raftkit.support.explaining_limits import is_too_long
from raftkit.support.files import AtomicFile
from raftkit.support.paths import TRACE_FILE
from raftkit.support.text import without_numbers

STUDENT_PAGE = "report.html"
TIMELINE = "timeline.html"
MOST_FILES = 5


def write_student_page(grade: StudentGrade, title: str, folder: Path) -> None:
    """Write ``students/NAME/report.html`` below a grading's folder, and the timeline of one failure beside it.

    Args:
        grade: The student, with all that is known: what the rubric hides is left out here.

    Raises:
        OSError: It cannot be written.
    """
    seen = redact_for_student(grade)
    page = folder / STUDENTS / seen.report_folder / STUDENT_PAGE
    page.parent.mkdir(parents=True, exist_ok=True)
    found = student_problems(seen)
    content = render_page(
        "student.html",
        title=title,
        grade=seen,
        parts=[(part, [test for test in seen.tests if test.part == part.name]) for part in seen.parts],
        problems=[(problem, _is_told_before(found[:place], problem)) for place, problem in enumerate(found)],
        drawn=_draw(found, folder, page.with_name(TIMELINE)),
        timeline=TIMELINE,
        score_notes=score_notes(grade),
        fails_only_apart=_fails_only_apart(grade, seen),
        unchecked=UncheckedSummary(
            run.not_judged + run.not_read for test in seen.tests for run in test.runs
        ).lines(),
        handed_in=_main_files(seen),
        sure_points=sum(test.points or 0 for test in seen.tests),
    )
    AtomicFile(page).write(content)


def _fails_only_apart(grade: StudentGrade, seen: StudentGrade) -> bool:
    """Whether the report shows a failure that the student's own `raftkit test` would not have."""
    found = grade.apart_only
    names = {test.name for test in found.tests} if found and found.is_systematic else set()
    return any(test.name in names and test.first_failure for test in seen.tests)


def _main_files(grade: StudentGrade) -> list[tuple[str, str]]:
    """The digests of a few submitted files: the graded one and those beside it first, and no hidden one."""
    graded = PurePosixPath(grade.implementation)
    shown = (each for each in grade.handed_in.items() if "/." not in f"/{each[0]}")
    return sorted(
        shown,
        key=lambda each: (each[0] != grade.implementation, PurePosixPath(each[0]).parent != graded.parent),
    )[:MOST_FILES]


def _is_told_before(before: list[Problem], problem: Problem) -> bool:
    """Whether the same complaint stands above it: then it is folded, unless it has a line of its own."""
    has_line = problem.told.run.failure is not None and problem.told.run.failure.code is not None
    return not has_line and _complaint(problem) in map(_complaint, before)


def _complaint(problem: Problem) -> tuple[str, str]:
    """The kind alone says too little: every complaint of the course's tests is a ``TestFailed``."""
    return problem.told.broke.kind, without_numbers(problem.told.broke.summary)


def _draw(found: list[Problem], folder: Path, out: Path) -> Problem | None:
    """Draw the first defect whose trace can be shown, and return it."""
    for problem in found:
        case = problem.told
        if case.run.trace and not is_too_long(folder / case.run.trace / TRACE_FILE):
            try:
                write_report(folder / case.run.trace / TRACE_FILE, _result(case), out)
            except RaftkitError:
                continue  # no trace, or one that was cut off at once: the page has the words in any case
            return problem
    out.unlink(missing_ok=True)
    return None


def _result(case: Case) -> dict[str, Any]:
    """What the timeline tells of a run beside its trace."""
    test, run = case.test, case.run
    return {
        "id": test.name,
        "part": test.part,
        "title": test.title,
        "verdict": run.verdict.value,
        "reason": case.broke.summary,
        "seed": run.seed,
        "repeat": run.repeat,
        "warnings": [*run.warnings, *UncheckedSummary([run.not_read]).lines()[:1]],
        "failure": msgspec.to_builtins(run.failure),
    }
