"""Detects tables that were edited after raftkit wrote them: writing them again would lose the changes."""

import csv
import io
from itertools import count
from pathlib import Path

import msgspec

from raftkit.commands.grade.gradebook import Gradebook, read_gradebook
from raftkit.commands.grade.output import TABLES
from raftkit.commands.grade.output._tables import MODIFIED
from raftkit.commands.grade.output.pages import CLASS_PAGE
from raftkit.commands.grade.tables import TableError, read_table


def keep_edited_tables(folder: Path) -> dict[str, str]:
    """Give edited tables other names, and return these by the tables' names.

    Raises:
        OSError: The folder cannot be written.
    """
    try:
        book = read_gradebook(folder)
        written_at = (folder / CLASS_PAGE).stat().st_mtime_ns  # the page is written after the tables
    except (OSError, msgspec.DecodeError, UnicodeDecodeError):
        return {}
    kept = {}
    for name in TABLES:
        path = folder / name
        if path.is_file() and path.stat().st_mtime_ns > written_at and _is_edited(path, book):
            names = (f"{path.stem}.edited{number or ''}.csv" for number in count())
            kept[name] = next(other for other in names if not (folder / other).exists())
            path.rename(folder / kept[name])
    return kept


def _is_edited(path: Path, book: Gradebook) -> bool:
    """Whether a cell has changed; a spreadsheet may have saved the same cells in another form."""
    try:
        rows = read_table(path).rows
    except TableError:
        return True
    written = list(csv.reader(io.StringIO(TABLES[path.name](book), newline="")))
    if MODIFIED in written[0]:  # the time of writing is not in the gradebook
        column = written[0].index(MODIFIED)
        rows, written = ([row[:column] + row[column + 1 :] for row in table] for table in (rows, written))
    return rows != written
