"""The points as tables: for people, and for the course's system to import."""

import csv
import io
from collections.abc import Iterator, Sequence

from raftkit.commands.grade.gradebook import Gradebook, StudentGrade
from raftkit.commands.grade.output._visibility import redact_for_student
from raftkit.commands.grade.submissions.delivery_forms import ANONYMOUS
from raftkit.commands.grade.tables import moodle_now, without_formula
from raftkit.commands.grade.upload import uploaded_grades
from raftkit.support.text import sanitize_line

Row = Sequence[str]
MODIFIED = "Last modified (grade)"


class ExactCell(str):
    """A cell by which a course system identifies a student; it is written exactly as the system has it."""

    __slots__ = ()


def grades_table(book: Gradebook) -> str:
    """``grades.csv``: the student, points, what could be earned, the parts, and tests that could not be judged.

    What only some classes have stands behind it: the system's numbers and logins, and what the staff has decided.
    With a roster, the last columns say where each report is, and to whom it can be mailed.
    """
    more = [
        name for name in ("id", "login", "decision") if any(getattr(grade, name) for grade in book.students)
    ]
    if any(grade.report_name for grade in book.students):
        more += ["report_folder", "number", "email"]
    head = ["student", "points", "max_points", *book.parts, "inconclusive", *more]
    rows = (
        [
            grade.student,
            number(grade.points),
            number(grade.max_points),
            *(number(part.points) for part in grade.parts),
            str(grade.inconclusive),
            *(getattr(grade, name) for name in more),
        ]
        for grade in book.students
    )
    return _table([head, *rows])


def canvas_table(book: Gradebook) -> str:
    """``canvas.csv``, as Canvas imports grades: students by number or login, points possible in the second row."""
    head = ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", book.title]
    possible = ["Points Possible", "", "", "", "", number(book.scaled(book.max_points))]
    is_canvas = book.system in ("", "Canvas")  # the numbers of another system are not Canvas's
    rows = (
        [
            grade.student,
            grade.id if is_canvas else "",
            "",
            "" if is_canvas and grade.id else _login(grade),
            "",
            number(book.scaled(grade.points)),
        ]
        for grade in uploaded_grades(book)
        if not ANONYMOUS.fullmatch(grade.student)
    )
    return _table([head, possible, *rows])


def moodle_table(book: Gradebook) -> str:
    """``moodle.csv``: the grading worksheet where Moodle delivered the class, else for the gradebook's import."""
    if book.system != "Moodle":
        rows = [
            [_login(grade), number(book.scaled(grade.points)), _feedback(grade)]
            for grade in uploaded_grades(book)
        ]
        return _table([["username", book.title, "feedback"], *rows])
    head = ["Identifier", "Full name", "Grade", "Maximum Grade", MODIFIED, "Feedback comments"]
    now = moodle_now()
    rows = [
        [
            f"Participant {grade.id}",
            grade.student,
            number(book.scaled(grade.points)),
            number(book.scaled(grade.max_points)),
            now,
            _feedback(grade),
        ]
        for grade in uploaded_grades(book)
        if grade.id
    ]
    return _table([head, *rows])


def _login(grade: StudentGrade) -> str:
    return ExactCell(grade.login) if grade.login else grade.student


def _feedback(grade: StudentGrade) -> str:
    """What the student may read."""
    seen = redact_for_student(grade)
    if seen.refused:
        told = [seen.why_refused]
    else:
        told = [
            f"{part.name}: {number(part.points) or '?'} of {number(part.max_points)}" for part in seen.parts
        ]
    open_tests = (
        f"; {seen.inconclusive} tests have no verdict yet" if seen.inconclusive and not seen.refused else ""
    )
    return ", ".join(told) + open_tests + (f"; {grade.decision}" if grade.decision else "")


def number(points: float | None) -> str:
    """Points as they are written: ``20``, ``7.5``, ``6.67``; nothing when they are not known."""
    return "" if points is None else f"{points:.2f}".rstrip("0").rstrip(".")


def _table(rows: Sequence[Row]) -> str:
    text = io.StringIO()
    csv.writer(text, lineterminator="\r\n").writerows(_safe(row) for row in rows)
    return text.getvalue()


def _safe(row: Row) -> Iterator[str]:
    for cell in row:
        yield str(cell) if isinstance(cell, ExactCell) else without_formula(sanitize_line(cell))
