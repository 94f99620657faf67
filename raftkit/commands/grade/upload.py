"""Whose grades go into the upload files: ``import.csv``, ``canvas.csv``, ``moodle.csv`` and ``feedback.zip``.

An upload cannot be taken back, so an open question that could make it harmful keeps its students out.
"""

from raftkit.commands.grade.gradebook import Gradebook, StudentGrade


def released_students(book: Gradebook) -> list[StudentGrade]:
    """Return those whose results may go to the course system. While runs are missing, not all questions are known."""
    blocking = [question for question in book.to_decide if question.blocks_upload]
    if not book.is_complete or any(not question.students for question in blocking):
        return []
    blocked = {key for question in blocking for key in question.students}
    return [grade for grade in book.students if grade.key not in blocked]


def uploaded_grades(book: Gradebook) -> list[StudentGrade]:
    """Return the grades for the import files. An empty cell would clear what the course system has."""
    return list(filter(_has_points_to_import, released_students(book)))


def withheld_grades(book: Gradebook) -> list[StudentGrade]:
    """Return the grades that the import files lack until the teacher decides."""
    released = {grade.key for grade in released_students(book)}
    return [grade for grade in book.students if _has_points_to_import(grade) and grade.key not in released]


def _has_points_to_import(grade: StudentGrade) -> bool:
    return grade.points is not None and not grade.kept_mark
