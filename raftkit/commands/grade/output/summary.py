"""A grading on the console: a line a student, and what the class as a whole comes to."""

import statistics
from collections import Counter
from collections.abc import Iterator

from raftkit.commands.grade.gradebook import Gradebook, StudentGrade, TestGrade
from raftkit.commands.grade.output._tables import number
from raftkit.commands.grade.submissions.delivery_preview import name_column
from raftkit.support.text import pluralize, sanitize_line

MOST_FAILING = 8
MOST_SUSPICIONS = 3
"""Of one student. The class page has all."""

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
    told += [f"{grade.inconclusive} tests inconclusive"] if grade.inconclusive else []
    return ", ".join(told)


def _kinds(test: TestGrade) -> list[str]:
    failed = [run for run in test.runs if not run.has_passed and not run.unjudged]
    return [sanitize_line(run.broke.kind) if run.broke else run.verdict.value for run in failed]


def last_lines(book: Gradebook, folder: str, seconds: float) -> Iterator[Line]:
    """The class: which tests fail most, how points are spread, what is open, where everything is."""
    yield from _failing(book)
    known = [grade.points for grade in book.students if grade.points is not None]
    if known:
        spread = (
            f"median {number(statistics.median(known))}, from {number(min(known))} to {number(max(known))}"
        )
        yield f"{len(known)} graded: {spread}, of {number(book.max_points)}", "bold"
    yield from _open(book)
    yield from _doubtful(book)
    yield from _blind(book)
    yield from _over_total_limit(book)
    yield from _audit(book)
    yield from _suspects(book)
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


def _open(book: Gradebook) -> Iterator[Line]:
    undecided = [grade for grade in book.students if grade.points is None and grade.refused]
    if undecided:
        yield (
            f"{pluralize(len(undecided), 'submission')} could not be run; there is no grade until you decide:",
            "bold yellow",
        )
        for grade in undecided:
            yield (
                f"    {_name(grade)}: {sanitize_line(grade.why_refused)}",
                "yellow",
            )
    unknown = [grade for grade in book.students if grade.points is None and not grade.refused]
    if unknown and book.is_complete:
        advice = (
            "solve the machine's problem, and then add --resume to repeat these runs"
            if any(grade.has_machine_fault for grade in unknown)
            else "--resume --again repeats the runs that were not judged"
            if any(grade.unjudged for grade in unknown)
            else "solve the problem, and then add --resume to grade them"
            if any(grade.unreadable for grade in unknown)
            else "some tests never reached the situation that they check, not even with other seeds: decide "
            "the points by hand"
        )
        yield (
            f"{pluralize(len(unknown), 'student')} without a total yet, because tests were not judged; {advice}:",
            "bold yellow",
        )
        for grade in unknown:
            yield f"    {_name(grade)}: {_why(grade)}", "yellow"


def _doubtful(book: Gradebook) -> Iterator[Line]:
    graded = [grade for grade in book.students if grade.points is not None and grade.doubtful]
    if graded:
        yield (
            f"{pluralize(len(graded), 'student')} with a total, but with runs that you should look at:",
            "yellow",
        )
        for grade in graded:
            yield f"    {_name(grade)}: {_why(grade)}", ""


def _blind(book: Gradebook) -> Iterator[Line]:
    blind = [grade for grade in book.students if grade.blind_checks]
    if blind:
        yield (
            f"{pluralize(len(blind), 'student')} for whom checks skipped messages that raftkit cannot read:",
            "yellow",
        )
        for grade in blind:
            yield f"    {_name(grade)}: {sanitize_line(', '.join(grade.blind_checks))}", ""


def _over_total_limit(book: Gradebook) -> Iterator[Line]:
    slow = [grade for grade in book.students if grade.over_total_limit]
    if slow:
        effect = (
            "the runs beyond it count as failed" if book.enforces_total_limit else "no points were deducted"
        )
        yield f"{pluralize(len(slow), 'student')} over the total limit; {effect}:", "yellow"
        for grade in slow:
            yield f"    {_name(grade)}: {sanitize_line(grade.total_limit_note)}", ""
        if not book.enforces_total_limit:
            yield "  to enforce it, add `limits: {total: 600s}` to the rubric, and use --resume", ""


def _audit(book: Gradebook) -> Iterator[Line]:
    differing = [grade for grade in book.students if grade.audit_difference]
    if differing:
        who = pluralize(len(differing), "student")
        yield (
            f"the audit found a difference for {who}; only the runs that raftkit has judged itself count "
            "for them:",
            "bold yellow",
        )
        for grade in differing:
            yield f"    {_name(grade)}: {sanitize_line(grade.audit_difference)}", "yellow"
    elif book.audit and book.is_complete:
        yield "the audit found no difference; index.html says what a cheat could gain", ""


def _suspects(book: Gradebook) -> Iterator[Line]:
    suspects = [grade for grade in book.students if grade.suspicions]
    if suspects:
        who = pluralize(len(suspects), "student")
        yield (
            f"{who} whose code may pass the course's tests without earning it; no points were deducted:",
            "bold yellow",
        )
        for grade in suspects:
            for suspicion in grade.suspicions[:MOST_SUSPICIONS]:
                yield f"    {_name(grade)}: {sanitize_line(str(suspicion))}", "yellow"
    if book.is_complete and (unchecked := sum(bool(grade.messages_not_checked) for grade in book.students)):
        who = pluralize(unchecked, "student")
        yield (
            f"the messages of {who} were not checked; index.html says why, and --resume tries again",
            "yellow",
        )


def _why(grade: StudentGrade) -> str:
    if grade.unreadable:
        return sanitize_line(grade.unreadable)
    reasons = Counter(sanitize_line(run.doubt) for test in grade.tests for run in test.runs if run.doubt)
    told = "; ".join(f"{count} × {reason}" for reason, count in reasons.most_common(2))
    return told or "runs are missing"
