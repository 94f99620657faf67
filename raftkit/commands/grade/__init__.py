"""Grading a class: submissions in, a rubric's points out, and what is needed for an appeal.

A grading is a folder: what was asked for, a journal with a line for each run that ended, and the
gradebook that is made from it. The grade of a student follows from the rubric and the submission alone,
neither from other students nor from how many processes were used. What says nothing about a submission,
because the host was starved or broken, is reported to the grader and costs no points.

The package knows nothing of the command line, and runs submissions through :mod:`raftkit.runner` only.
"""

from raftkit.commands.grade.execution.fingerprint import GradeError
from raftkit.commands.grade.gradebook import (
    Gradebook,
    PartGrade,
    RunGrade,
    StudentGrade,
    TestGrade,
    Visibility,
    read_gradebook,
)
from raftkit.commands.grade.output._visibility import redact_for_student

__all__ = [
    "GradeError",
    "Gradebook",
    "PartGrade",
    "RunGrade",
    "StudentGrade",
    "TestGrade",
    "Visibility",
    "read_gradebook",
    "redact_for_student",
]
