"""Where a grading unpacks a submission, and which folder of it the student has worked in.

A run knows a submission by its path. So it has the same current folder in the grading, on a cluster and in a replay.
"""

from pathlib import Path

EVIDENCE, SUBMISSION = "evidence", "submission"


def submission_folder(file: Path) -> Path | None:
    """Return the folder ``evidence/KEY/submission`` in which a file lies, if it lies in one."""
    return next(
        (each for each in file.parents if each.name == SUBMISSION and each.parent.parent.name == EVIDENCE),
        None,
    )


def project_folder(folder: Path) -> Path:
    """Skip the folders that only wrap a submission, as ``lab2/`` does in a zip file. A Python package is no wrapper."""
    match list(folder.iterdir()):
        case [only] if only.is_dir() and not only.is_symlink() and not (only / "__init__.py").exists():
            return project_folder(only)
    return folder
