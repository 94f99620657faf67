"""Everything that a gradebook is written to: itself, tables for the class, files for each student."""

from pathlib import Path

from raftkit.commands.grade.gradebook import BOOK_FILE, Gradebook, StudentGrade
from raftkit.commands.grade.output._tables import number
from raftkit.commands.grade.output._test_results import gradescope_results, junit_report
from raftkit.commands.grade.output.class_files import (
    FEEDBACK_FILE,
    IMPORT_FILE,
    TABLES,
    returned_reports,
    write_class_files,
)
from raftkit.commands.grade.output.pages import (
    CLASS_PAGE,
    STUDENT_PAGE,
    TIMELINE,
    class_page,
    write_student_page,
)
from raftkit.commands.grade.output.report_folders import STUDENTS, note_reports
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.upload import uploaded_grades
from raftkit.support.files import AtomicFile


def write_class(book: Gradebook, folder: Path, roster: Roster | None = None) -> dict[str, str]:
    """Write the gradebook, its tables and its page; and the roster with the points in it, if there is one.

    Returns:
        The new names of the files that were kept, as from :func:`write_class_files`.

    Raises:
        OSError: They cannot be written.
    """
    contents: dict[str, bytes | None] = {BOOK_FILE: book.as_json()}
    for name, table in TABLES.items():
        contents[name] = table(book).encode()
    if roster is not None and roster.grade_heading:
        points = {one.key: number(book.scaled(one.points)) for one in uploaded_grades(book)}
        contents[IMPORT_FILE] = roster.filled(points)
    elif roster is None or roster.path.resolve() != folder / IMPORT_FILE:
        contents[IMPORT_FILE] = None  # it would have the points of an earlier session
    contents[CLASS_PAGE] = class_page(book)
    return write_class_files(folder, contents)


def write_student(grade: StudentGrade, title: str, folder: Path) -> None:
    """Write the files of one student, below the grading's folder.

    Raises:
        OSError: They cannot be written.
    """
    own = folder / STUDENTS / grade.report_folder
    own.mkdir(parents=True, exist_ok=True)
    results, junit = own / "results.json", own / "junit.xml"
    AtomicFile(results).write_value(gradescope_results(grade))
    AtomicFile(junit).write(junit_report(grade, title))
    write_student_page(grade, title, folder)
    note_reports(folder, [results, junit, own / STUDENT_PAGE, own / TIMELINE])


def write_feedback(book: Gradebook, folder: Path) -> dict[str, str]:
    """Write one archive of all reports, where the system that delivered the class takes such a thing back.

    Returns:
        The new names of the files that were kept, as from :func:`write_class_files`.

    Raises:
        OSError: It cannot be written.
    """
    return write_class_files(folder, {FEEDBACK_FILE: returned_reports(book, folder / STUDENTS)})
