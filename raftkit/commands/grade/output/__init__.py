"""Everything that a gradebook is written to: itself, tables for the class, files for each student."""

from pathlib import Path

from raftkit.commands.grade.gradebook import Gradebook, StudentGrade
from raftkit.commands.grade.output._gradescope import gradescope_results
from raftkit.commands.grade.output._junit import junit_report
from raftkit.commands.grade.output._returned_reports import FEEDBACK_FILE, returned_reports
from raftkit.commands.grade.output._tables import canvas_table, grades_table, moodle_table, number
from raftkit.commands.grade.output.pages import write_class_page, write_student_page
from raftkit.commands.grade.people.roster import Roster
from raftkit.support.files import AtomicFile

STUDENTS = "students"
IMPORT_FILE = "import.csv"
TABLES = {"grades.csv": grades_table, "canvas.csv": canvas_table, "moodle.csv": moodle_table}


def write_class(book: Gradebook, folder: Path, roster: Roster | None = None) -> None:
    """Write the gradebook, its tables and its page, each whole; and the roster with the points in it, if there is one.

    Raises:
        OSError: They cannot be written.
    """
    book.save(folder)
    for name, table in TABLES.items():
        AtomicFile(folder / name).write(table(book).encode())
    if roster is not None and roster.grade_heading:
        AtomicFile(folder / IMPORT_FILE).write(
            roster.filled(
                {one.key: number(book.scaled(one.points)) for one in book.students if not one.kept_mark}
            )
        )
    elif roster is not None and roster.path.resolve() != folder / IMPORT_FILE:
        (folder / IMPORT_FILE).unlink(missing_ok=True)  # it would have the points of an earlier session
    write_class_page(book, folder)


def write_student(grade: StudentGrade, title: str, folder: Path) -> None:
    """Write the files of one student, below the grading's folder.

    Raises:
        OSError: They cannot be written.
    """
    own = folder / STUDENTS / grade.key
    own.mkdir(parents=True, exist_ok=True)
    AtomicFile(own / "results.json").write_value(gradescope_results(grade))
    AtomicFile(own / "junit.xml").write(junit_report(grade, title))
    write_student_page(grade, title, folder)


def write_feedback(book: Gradebook, folder: Path) -> None:
    """Write one archive of all reports, where the system that delivered the class takes such a thing back.

    Raises:
        OSError: It cannot be written.
    """
    if any(grade.feedback_name for grade in book.students):
        AtomicFile(folder / FEEDBACK_FILE).write(returned_reports(book, folder / STUDENTS))
