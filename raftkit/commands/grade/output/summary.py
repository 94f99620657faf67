"""A grading on the console: a line a student, and what the class as a whole comes to."""

import statistics
from collections import Counter
from collections.abc import Iterator

from raftkit.commands.grade.execution.worker import CANNOT_RUN
from raftkit.commands.grade.gradebook import OTHER_SEED, Gradebook, StudentGrade, TestGrade
from raftkit.commands.grade.output._tables import number
from raftkit.commands.grade.output.question_lines import question_lines
from raftkit.commands.grade.submissions.delivery_preview import name_column
from raftkit.support.text import pluralize, sanitize_line

MOST_FAILING = 8

Line = tuple[str, str]
"""A text and its style."""


def student_line(grade: StudentGrade) -> Line:
    """One student, in a line: points, parts, and what broke most or why nothing was run."""
    points = f"{number(grade.points) or '?':>6} of {number(grade.max_points)}"
    parts = "  ".join(f"{sanitize_line(part.name)} {number(part.points) or '?':<5}" for part in grade.parts)
    style = "yellow" if grade.points is None else "green" if grade.points == grade.max_points else ""
    return (
        f"{name_column(grade.student, grade.id or grade.login)}{points}   {parts} {_remark(grade)}".rstrip(),
        style,
    )


def _name(grade: StudentGrade) -> str:
    """With the number or login, by which a decision finds the student: names may be the same."""
    number = grade.id or grade.login
    return sanitize_line(f"{grade.student} {number}" if number else grade.student)


def _remark(grade: StudentGrade) -> str:
    if grade.decision:
        return f"decided: {sanitize_line(grade.decision)}"
    if grade.refused or grade.unreadable:
        return sanitize_line(grade.why_refused or grade.unreadable)
    kinds = Counter(kind for test in grade.tests for kind in _kinds(test))
    told = [f"{count} × {kind}" for kind, count in kinds.most_common(2)]
    told += [f"{pluralize(grade.inconclusive, 'test')} inconclusive"] if grade.inconclusive else []
    return ", ".join(told)


def _kinds(test: TestGrade) -> list[str]:
    failed = [run for run in test.runs if not run.has_passed and not run.unjudged]
    kinds = (sanitize_line(run.broke.kind) if run.broke else run.verdict.value for run in failed)
    return ["unusable code" if kind == CANNOT_RUN else kind for kind in kinds]


def last_lines(book: Gradebook, folder: str, seconds: float, width: int | None = None) -> Iterator[Line]:
    """The class: which tests fail most, how points are spread, what is open, where everything is."""
    yield from _failing(book)
    known = [grade.points for grade in book.students if grade.points is not None]
    if known:
        spread = (
            f"median {number(statistics.median(known))}, from {number(min(known))} to {number(max(known))}"
        )
        yield f"{len(known)} graded: {spread}, of {number(book.max_points)}", "bold"
    yield from _over_total_limit(book)
    runs = (run for grade in book.students for test in grade.tests for run in test.runs)
    if replaced := sum(run.instead_of is not None for run in runs):
        yield f"{replaced} × {OTHER_SEED}", ""
    if book.audit and book.is_complete and not any(grade.audit_difference for grade in book.students):
        yield "the audit found no difference; index.html says what a cheat could gain", ""
    yield from question_lines(book.to_decide, width)
    took = f"{seconds // 60:.0f} min {seconds % 60:.0f} s" if seconds >= 60 else f"{seconds:.0f} s"
    files = "index.html, grades.csv, grades.json, and a folder for each student"
    yield f"results are in {sanitize_line(folder)}: {files}   {took}", ""
    if not book.is_complete:
        yield (
            f"{pluralize(book.not_run, 'run')} still missing: to continue, use the same command with --resume",
            "bold yellow",
        )


def _failing(book: Gradebook) -> Iterator[Line]:
    failing: Counter[str] = Counter()
    reasons: dict[str, Counter[str]] = {}
    for grade in book.students:
        for test in grade.tests:
            if kinds := _kinds(test):
                failing[test.name] += 1
                reasons.setdefault(test.name, Counter()).update(set(kinds))
    if failing:
        yield "tests that failed most often, with the number of students:", ""
    for name, count in failing.most_common(MOST_FAILING):
        told = ", ".join(f"{kind} {students}" for kind, students in reasons[name].most_common(3))
        yield f"{count:6}  {sanitize_line(name):<34} {told}", ""


def _over_total_limit(book: Gradebook) -> Iterator[Line]:
    slow = [grade for grade in book.students if grade.over_total_limit]
    if slow and book.enforces_total_limit:
        yield (
            f"{pluralize(len(slow), 'student')} over the total limit; the runs beyond it count as failed:",
            "",
        )
        for grade in slow:
            yield f"    {_name(grade)}: {sanitize_line(grade.total_limit_note)}", ""
