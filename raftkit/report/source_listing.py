"""The source around the line that took the wrong step, with the values that a watched run has seen there."""

import os
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from itertools import groupby, zip_longest
from pathlib import Path
from textwrap import dedent

from raftkit.model import Code, SourceLine
from raftkit.report.log_view import cells
from raftkit.text import sanitize_line, sanitize_lines, shorten

MOST_LINES = 7
LONGEST_TEXT = 400
"""Characters that are shown of a line, of its values, or of a name."""
WIDEST = 120
MOST_ROWS = 3
"""Terminal rows for the source of one line, or for its values."""
NARROW_MARGIN = 4
LEAST_ROOM = 24
GAP = "⋮"
_RULE = "  │ "
_BLAMED = re.compile(r" +> +\d+  ")


@dataclass(frozen=True, slots=True, kw_only=True)
class ListingRow:
    """A line of source, safe to print. Without a number, it is a gap or the name of the next function."""

    text: str
    number: int | None = None
    values: str = ""
    is_blamed: bool = False


def code_place(code: Code) -> str:
    """Return ``raft.py:212 in on_reply``."""
    function = f" in {shorten(code.function, LONGEST_TEXT)}" if code.function else ""
    return sanitize_line(f"{code.file}:{code.line}{function}")


def with_paths(code: Code, spec: str, shown: Callable[[str], str] = str, root: Path = Path()) -> Code:
    """Return the code with the paths of its files, which are looked for in the folders above an implementation's spec.

    A relative spec gives paths relative to ``root``. A file that is not found keeps its name.
    """

    def path(file: str) -> str:
        paths = [folder / file for folder in Path(spec).parents]
        return next((shown(str(each)) for each in paths if os.path.isfile(root / each)), file)

    lines = tuple(replace(line, file=path(line.file)) for line in code.lines[:MOST_LINES])
    return replace(code, file=path(code.file), lines=lines)


def listing(code: Code) -> list[ListingRow]:
    """Return the rows to show below the place. Each function's lines lose their common indentation."""
    rows: list[ListingRow] = []
    for (file, function), lines in groupby(code.lines[:MOST_LINES], lambda line: (line.file, line.function)):
        if rows or (file, function) != (code.file, code.function):
            name = f"in {function}" if file == code.file else f"{Path(file).name}, in {function}"
            rows.append(ListingRow(text=shorten(sanitize_line(name), LONGEST_TEXT)))
        rows += _rows_of_function(code, list(lines))
    return rows


def _rows_of_function(code: Code, lines: list[SourceLine]) -> Iterator[ListingRow]:
    texts = [sanitize_lines(line.text).replace("\n", " ").rstrip() for line in lines]
    for place, (line, text) in enumerate(zip(lines, dedent("\n".join(texts)).split("\n"), strict=True)):
        if place and line.line != lines[place - 1].line + 1:
            yield ListingRow(text=GAP)
        yield ListingRow(
            number=line.line,
            text=shorten(text, LONGEST_TEXT),
            values=shorten(sanitize_line(line.values), LONGEST_TEXT),
            is_blamed=(line.file, line.line) == (code.file, code.line),
        )


def listing_lines(code: Code, margin: int, width: int | None) -> list[str]:
    """Return the listing as text, after ``margin`` spaces if a terminal of this width has room for them.

    ::

          211  if reply.success:                  │ True
        > 212      self.match_index[peer] = last  │ 4 → 7
    """
    rows = listing(code)
    lines = [row for row in rows if row.number is not None]
    if not lines:
        return []
    digits = max(len(str(row.number)) for row in lines)
    source = max(cells.width(row.text) for row in lines)
    values = max(cells.width(row.values) for row in lines)
    room = min(width or WIDEST, WIDEST) - len(f"> {'':{digits}}  ") - (len(_RULE) if values else 0)
    if margin + source + values > room:
        margin = min(margin, NARROW_MARGIN)
    room = max(room - margin, LEAST_ROOM)
    values = min(values, max(room - source, room // 3))
    source = min(source, room - values)
    return [" " * margin + text for row in rows for text in _row_lines(row, digits, source, values)]


def _row_lines(row: ListingRow, digits: int, source: int, values: int) -> Iterator[str]:
    """Yield a row in columns of these widths. Source that is too wide continues below, further indented."""
    if row.number is None and row.text != GAP:
        yield from _wrapped(f"{row.text}:", max(digits + source + values, LEAST_ROOM))
        return
    gutter = f"{'>' if row.is_blamed else ' '} {GAP if row.number is None else row.number:>{digits}}  "
    body = "" if row.number is None else row.text.lstrip()
    indent = len(row.text) - len(body) if body else 0
    if cells.width(row.text) > source:
        indent = min(indent, source // 3)
    first, *others = _wrapped(body, source - indent, hanging=2)
    texts = [" " * indent + text for text in (first, *others)]
    for text, value in zip_longest(texts, _wrapped(row.values, values), fillvalue=""):
        rule = " " * (source - cells.width(text)) + _RULE if values else ""
        yield f"{gutter}{text}{rule}{value}".rstrip()
        gutter = " " * len(gutter)


def _wrapped(text: str, room: int, hanging: int = 0) -> list[str]:
    if cells.width(text) <= room:
        return [text]
    room = max(room - hanging, 2)
    rows = ["".join(part for part, _ in row) for row in cells.wrap([(text, "")], room)]
    if len(rows) > MOST_ROWS:
        rows[MOST_ROWS - 1 :] = [cells.chop(rows[MOST_ROWS - 1], room - 1)[0] + "…"]
    return [rows[0], *(" " * hanging + row for row in rows[1:])]


def line_style(line: str) -> str:
    """Return the style for a line of a failure's text: the blamed line of a listing stands out."""
    return "bold red" if _BLAMED.match(line) else ""
