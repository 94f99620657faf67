"""A grading run on the console: a row for each student, a summary of the class, and the list of what to decide."""

import statistics
import textwrap
from collections import Counter
from collections.abc import Iterator, Sequence

from raftkit.commands.grade.execution.worker import CANNOT_RUN
from raftkit.commands.grade.gradebook import Gradebook, PartGrade, StudentGrade, TestGrade
from raftkit.commands.grade.output._tables import number
from raftkit.commands.grade.question import TITLES, GradeQuestion, PasteChoice, Topic, under_headings
from raftkit.commands.grade.submissions.delivery_preview import name_column
from raftkit.report.log_view import cells
from raftkit.support.text import pluralize, sanitize_line

ROW_WIDTH = 80
"""Of a student's row, where no terminal says how wide it is."""
NAME_WIDTH = 26
"""It leaves room for one part and a kind of failure, or for four parts."""
OTHER_SEED = "a run never reached the situation that its test checks, so raftkit used another seed"

Line = tuple[str, str]
"""A text and its style."""
MOST_DETAILS = 5
"""Of one question. The class page has all."""
LONGEST_NAMES = 32
"""On a terminal, the line of a question only counts a group whose names are longer."""


def student_line(grade: StudentGrade, width: int | None = None) -> Line:
    """Return a student's row: the points, and then the parts that have lost some, or why nothing was run."""
    name = name_column(grade.student, grade.id or grade.login, NAME_WIDTH)
    points = f"{number(grade.points) or '?':>6} of {number(grade.max_points)}"
    style = ""
    if grade.points is None:
        style = "yellow"
    elif grade.points == grade.max_points:
        style = "green"
    return _with_behaviour_warnings(name + points, _behaviour_warnings(grade), width or ROW_WIDTH), style


def _with_behaviour_warnings(row: str, behaviour_warnings: list[str], width: int) -> str:
    """Only the first warning is cut. The others are left out if they do not fit."""
    if not behaviour_warnings:
        return row
    row = cells.cut(f"{row}  {behaviour_warnings[0]}", max(width, cells.width(row) + 1))
    for warning in behaviour_warnings[1:]:
        if cells.width(f"{row}  {warning}") <= width:
            row += f"  {warning}"
    return row


def _name(grade: StudentGrade) -> str:
    """With the number or login, by which a decision finds the student: names may be the same."""
    number = grade.id or grade.login
    return sanitize_line(f"{grade.student} {number}" if number else grade.student)


def _behaviour_warnings(grade: StudentGrade) -> list[str]:
    if grade.decision:
        return [f"decided: {sanitize_line(grade.decision)}"]
    if grade.refused or grade.unreadable:
        return [sanitize_line(grade.why_refused or grade.unreadable)]
    behaviour_warnings = []
    lost = [part for part in grade.parts if part.points != part.max_points]
    if lost:
        behaviour_warnings.append(", ".join(map(_part_points, lost)))
    if grade.inconclusive:
        behaviour_warnings.append(f"{pluralize(grade.inconclusive, 'test')} without a verdict")
    # Every complaint of the course's tests has the same kind, which says nothing.
    kinds = Counter(kind for test in grade.tests for kind in _kinds(test) if kind != "TestFailed")
    return behaviour_warnings + [f"{count} × {kind}" for kind, count in kinds.most_common(2)]


def _part_points(part: PartGrade) -> str:
    return f"{sanitize_line(part.name)} {number(part.points) or '?'}/{number(part.max_points)}"


def _kinds(test: TestGrade) -> list[str]:
    kinds = (sanitize_line(run.broke.kind) if run.broke else run.verdict.value for run in test.failed_runs)
    return ["code failed to load" if kind == CANNOT_RUN else kind for kind in kinds]


def class_lines(book: Gradebook) -> Iterator[Line]:
    """Yield the spread of the points, and what else the teacher should know about them."""
    known = [grade.points for grade in book.students if grade.points is not None]
    if known:
        median, lowest, highest = map(number, (statistics.median(known), min(known), max(known)))
        spread = f"median {median}, lowest {lowest}, highest {highest}"
        yield f"{len(known)} graded: {spread} (out of {number(book.max_points)})", "bold"
    yield from _over_total_limit(book)
    runs = (run for grade in book.students for test in grade.tests for run in test.runs)
    if replaced := sum(run.instead_of is not None for run in runs):
        yield f"{pluralize(replaced, 'time')}, {OTHER_SEED}", ""
    if book.audit and book.is_complete and not any(grade.audit_difference for grade in book.students):
        yield "the audit confirmed all sampled passes; index.html shows the remaining risk", ""


def _over_total_limit(book: Gradebook) -> Iterator[Line]:
    slow = [grade for grade in book.students if grade.over_total_limit]
    if slow and book.enforces_total_limit:
        yield (
            f"{pluralize(len(slow), 'student')} over the total time limit; runs past the limit count as failed:",
            "",
        )
        for grade in slow:
            yield f"    {_name(grade)}: {sanitize_line(grade.total_limit_note)}", ""


def brief_lines(questions: Sequence[GradeQuestion], width: int | None) -> Iterator[tuple[str, str]]:
    """Yield a heading, and a line for each question, with their styles. A pipe gets the whole text of each."""
    if questions:
        yield f"{pluralize(len(questions), 'case')} to decide before you upload:", "bold yellow"
    for question in questions:
        yield _brief_line(question, width), ""


def _brief_line(question: GradeQuestion, width: int | None) -> str:
    who = question.who
    if width is not None and len(question.students) > 1 and len(who) > LONGEST_NAMES:
        who = pluralize(len(question.students), "student")
    start = "  " + sanitize_line(": ".join(filter(None, (TITLES[question.topic], who))))
    text = sanitize_line(question.text)
    if width is None or cells.width(f"{start}: {text}") <= width:
        return f"{start}: {text}"
    fact = text.partition("; ")[0]  # advice follows the semicolon
    return cells.cut(f"{start}: {fact}", width)


def question_lines(questions: Sequence[GradeQuestion], width: int | None = None) -> Iterator[tuple[str, str]]:
    """Yield each line with its style."""
    for (title, consequence), group in under_headings(questions).items():
        yield "", ""
        yield f"{title}. {consequence}", "bold yellow"
        for question in group:
            yield f"  {question.who}{': ' * bool(question.who)}{question.text}", ""
            # One line confirms all zeros, so none may be left out.
            most = len(question.details) if question.topic is Topic.ZERO else MOST_DETAILS
            for detail in question.details[:most]:
                yield f"  -  {detail}", ""
            if (more := len(question.details) - most) > 0:
                yield f"  -  and {more} more", ""
            for choice in question.choices:
                yield from ((line, "cyan") for line in _choice_lines(choice, width))
    if questions:
        yield "", ""


def _choice_lines(choice: PasteChoice, width: int | None) -> list[str]:
    """A comment that the terminal would break is no YAML any more, so then it gets a line of its own."""
    lines = [f"    {'in the rubric:  ' * (choice.file == 'rubric')}{line}" for line in choice.lines]
    commented = f"{lines[0]:<48}  # {choice.comment}"
    if len(lines) == 1 and (width is None or len(commented) <= width):
        return [commented]
    comment = textwrap.wrap(choice.comment, max(20, (width or len(commented)) - len("    # ")))
    return [*(f"    # {line}" for line in comment), *lines]


def count_line(questions: Sequence[GradeQuestion]) -> str:
    """Sum the list up for the end of a screen, from which its beginning may have scrolled away."""
    topics = Counter(TITLES[question.topic].lower() for question in questions)
    counts = ", ".join(f"{title} ({count})" for title, count in topics.items())
    return f"{pluralize(len(questions), 'case')} to decide before you upload: {counts}"
