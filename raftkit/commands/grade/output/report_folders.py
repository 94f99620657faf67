"""Empties ``students/`` before a session writes its reports, so that the teacher cannot send out a stale one.

The teacher may have edited a report, or added a file. So raftkit notes the checksum of each file that it writes there,
and deletes no other.
"""

import hashlib
from contextlib import suppress
from pathlib import Path

from raftkit.sessions.batch.record.result_writer import remove_run_folder
from raftkit.support.output_files import free_path

STUDENTS = "students"
EDITED_REPORTS = "edited-reports"
REPORT_CHECKSUMS = ".report-checksums"
_OF_FILE_MANAGERS = (".DS_Store", "Thumbs.db")


def note_reports(folder: Path, files: list[Path]) -> None:
    """Note that raftkit has written those of these files that exist. ``folder`` is the grading's.

    Raises:
        OSError: It cannot be written.
    """
    with open(folder / REPORT_CHECKSUMS, "a", encoding="ascii") as checksums:
        checksums.writelines(f"{_checksum(file)}\n" for file in files if file.is_file())


def clear_reports(folder: Path) -> Path | None:
    """Delete raftkit's own files in ``students/``. If others are left, move them aside, and return their folder.

    Raises:
        OSError: The folder cannot be written.
    """
    students, own = folder / STUDENTS, set[str]()
    with suppress(FileNotFoundError):
        own.update((folder / REPORT_CHECKSUMS).read_text(encoding="ascii", errors="replace").split())
    files = [path for path in students.rglob("*") if path.is_symlink() or not path.is_dir()]
    files = [file for file in files if file.name not in _OF_FILE_MANAGERS]
    written = [file for file in files if file.is_file() and _checksum(file) in own]
    for file in written:
        file.unlink()
    kept = None
    if len(written) < len(files):
        kept = students.rename(free_path(folder / EDITED_REPORTS))
        for emptied in {file.parent for file in written}:
            with suppress(OSError):  # it has an edited file
                (kept / emptied.relative_to(students)).rmdir()
    remove_run_folder(students)
    (folder / REPORT_CHECKSUMS).unlink(missing_ok=True)
    return kept


def _checksum(file: Path) -> str:
    with file.open("rb") as opened:
        return hashlib.file_digest(opened, "sha256").hexdigest()
