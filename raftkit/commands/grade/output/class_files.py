"""Writes the class's files at the top of a grading's folder, and keeps those that are not as raftkit has left them.

Teachers edit these tables, or save another file under the same name, and then continue with ``--resume``. A table has
no room for a checksum, so the checksums are in a file of their own.

``feedback.zip`` has each student's report and timeline, named so that Canvas and Moodle know whose they are.
"""

import csv
import hashlib
import io
import re
import zipfile
from collections.abc import Mapping
from pathlib import Path

import msgspec

from raftkit.commands.grade.gradebook import BOOK_FILE, Gradebook, read_gradebook
from raftkit.commands.grade.output._tables import MODIFIED, canvas_table, grades_table, moodle_table
from raftkit.commands.grade.output.pages import CLASS_PAGE, STUDENT_PAGE, TIMELINE
from raftkit.commands.grade.tables import TableError, read_table
from raftkit.commands.grade.upload import released_students
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import free_path

FEEDBACK_FILE = "feedback.zip"
_TO_THE_TIMELINE = re.compile(r'<a class="button"[^>]*>Open (.*?)</a>', re.DOTALL)
_WITHOUT_LINK = (
    rf'<span class="attached">For \1, download <b>{TIMELINE}</b>, which came with this report.</span>'
)
"""A course system gives each file an address of its own, so no link can lead from one to the other."""
_PACKED_AT = (1980, 1, 1, 0, 0, 0)
"""Of each file, so that the same reports make the same archive."""
IMPORT_FILE = "import.csv"
TABLES = {"grades.csv": grades_table, "canvas.csv": canvas_table, "moodle.csv": moodle_table}
CLASS_FILES = (BOOK_FILE, *TABLES, IMPORT_FILE, CLASS_PAGE, FEEDBACK_FILE)
CHECKSUMS_FILE = ".checksums.json"

Checksums = dict[str, list[str]]
"""For each file's name, the checksums of its last two contents. After a kill, the file may have either."""


def returned_reports(book: Gradebook, students: Path) -> bytes | None:
    """Return the archive, unless it would be empty; ``students`` holds a folder a student.

    Raises:
        OSError: A report cannot be read.
    """
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
        for grade in released_students(book):
            page = students / grade.report_folder / STUDENT_PAGE
            if grade.feedback_name and page.is_file():
                text = _TO_THE_TIMELINE.sub(_WITHOUT_LINK, page.read_text(encoding="utf-8"))
                name = zipfile.ZipInfo(grade.feedback_name + STUDENT_PAGE, _PACKED_AT)
                archive.writestr(name, text, zipfile.ZIP_DEFLATED)
                if (timeline := page.with_name(TIMELINE)).is_file():
                    name = zipfile.ZipInfo(grade.feedback_name + TIMELINE, _PACKED_AT)
                    archive.writestr(name, timeline.read_bytes(), zipfile.ZIP_DEFLATED)
    return data.getvalue() if archive.filelist else None


def write_class_files(folder: Path, contents: Mapping[str, bytes | None]) -> dict[str, str]:
    """Write files by their names, or remove those whose content is None.

    Returns:
        For each file that somebody else had changed, the name under which it is now kept.

    Raises:
        OSError: The folder cannot be written.
    """
    checksums = _read_checksums(folder)
    edited_paths = []
    for name, content in contents.items():
        path = folder / name
        old = path.read_bytes() if path.is_file() else b""
        is_own = not old or old == content or _checksum(old) in checksums.get(name, ())
        if not is_own and not _has_same_cells(path):
            edited_paths.append(path)
            old = b""
        checksums[name] = [_checksum(old), _checksum(content or b"")]

    # Only now, because the tables were compared with the gradebook, which may be among these.
    kept_names = {}
    for path in edited_paths:
        kept_names[path.name] = path.rename(free_path(path.with_stem(f"{path.stem}.edited"))).name

    AtomicFile(folder / CHECKSUMS_FILE).write_value(checksums)
    for name, content in contents.items():
        if content is None:
            (folder / name).unlink(missing_ok=True)
        else:
            AtomicFile(folder / name).write(content)
    return kept_names


def _checksum(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def _read_checksums(folder: Path) -> Checksums:
    try:
        return msgspec.json.decode((folder / CHECKSUMS_FILE).read_bytes(), type=Checksums)
    except (FileNotFoundError, msgspec.DecodeError):
        return {}  # each file that cannot be verified is kept


def _has_same_cells(path: Path) -> bool:
    """Whether a table has the cells of the stored gradebook. A spreadsheet may have saved them in another form."""
    if path.name not in TABLES:
        return False
    try:
        rows = read_table(path).rows
        book = read_gradebook(path.parent)
    except (TableError, OSError, msgspec.DecodeError, UnicodeDecodeError):
        return False
    written = list(csv.reader(io.StringIO(TABLES[path.name](book), newline="")))
    if MODIFIED in written[0]:  # the time of writing is not in the gradebook
        column = written[0].index(MODIFIED)
        rows, written = ([row[:column] + row[column + 1 :] for row in table] for table in (rows, written))
    return rows == written
