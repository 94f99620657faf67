"""The source around the line of the violation, with the values that an instrumented rerun has seen there."""

import os
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import cache, partial
from itertools import groupby
from pathlib import Path
from textwrap import dedent

from raftkit.model import MOST_FULL_LINES, RAISED, Code, CodeBasis, SourceLine
from raftkit.report.log_view import cells
from raftkit.support.paths import relative_path
from raftkit.support.text import sanitize_line, sanitize_lines, shorten

MOST_LINES = 7
LONGEST_TEXT = 400
"""Characters that are shown of a line, of its values, or of a name."""
WIDEST = 120
PIPE_WIDTH = 100
MOST_ROWS = 4
"""Terminal rows for the source of one line, or for its values."""
LEAST_ROOM = 24
GAP = "⋮"
NOT_RUN = "did not run"
NOT_RUN_MARK = "-"
KEY_LINES = 2
"""The values of so many lines of an excerpt are worth a row of their own."""
BASIS_WORDS = {
    CodeBasis.RULE: "the violation happened here",
    CodeBasis.STALE: "the violation happened here",
    CodeBasis.UNWRITTEN: "not fully implemented yet",
    CodeBasis.CRASH: "crashed here; the bug may be earlier",
    CodeBasis.WAIT: "blocked here",
    CodeBasis.PATH: "the exact line is unknown",
}
HINT_WORDS = "observed here"
"""In place of the words for a proved step."""
_MARKS = {CodeBasis.CRASH: "!", CodeBasis.WAIT: "!", CodeBasis.PATH: " ", CodeBasis.UNWRITTEN: " "}
"""Only the line of a proved step gets ``>``, and that of a hint ``?``. No run can prove where missing code belongs."""
_MEANINGS = {">": "the violation", "?": "a guess", "!": "the crash; the bug may be earlier"}
_RULE = "  │ "
_HANGING = "  "
_BLAMED = re.compile(r" +[>!] +\d+  ")
_SKIPPED = re.compile(rf" +{NOT_RUN_MARK} +\d+  ")


@dataclass(frozen=True, slots=True, kw_only=True)
class ListingRow:
    """A line of source, safe to print. Without a number, it is a gap or the name of the next function.

    Attributes:
        is_skipped: Whether the line did not run.
        is_key: Whether its values are shown even if they have no room beside it.
    """

    text: str
    number: int | None = None
    values: str = ""
    is_blamed: bool = False
    mark: str = " "
    is_skipped: bool = False
    is_key: bool = True


def code_place(code: Code) -> str:
    """Return ``raft.py:212 in on_reply (the violation happened here)``."""
    function = f" in {shorten(code.function, LONGEST_TEXT)}" if code.function else ""
    words = HINT_WORDS if _mark(code) == "?" else code.basis and BASIS_WORDS[code.basis]
    if code.is_hint and code.basis is CodeBasis.UNWRITTEN:
        words = "code for this may belong here"
    basis = f" ({words})" if words else ""
    return sanitize_line(f"{code.file}:{code.line}{function}{basis}")


def place_with_legend(code: Code) -> str:
    """Return the row above a listing, which also explains the mark: ``raft.py:212 (> marks the violation)``."""
    mark = next((row.mark for row in listing(code) if row.is_blamed), None)
    if mark is None:
        return code_place(code)
    meaning = "where it is blocked" if code.basis is CodeBasis.WAIT else _MEANINGS[mark]
    bare = replace(code, basis=None, is_hint=False)
    return f"{code_place(bare)} ({mark} marks {meaning})"


def _mark(code: Code) -> str:
    return _MARKS.get(code.basis or CodeBasis.RULE, "?" if code.is_hint else ">")


def around_marked(code: Code, most: int) -> Code:
    """Return the code with at most so many lines: the marked one, and those nearest to it, first in its function."""
    if code.excerpt:
        return replace(code, excerpt=tuple(line for line in code.excerpt if line.rank < most))
    lines = code.lines[:MOST_LINES]
    marked = next(
        (at for at, line in enumerate(lines) if (line.file, line.line) == (code.file, code.line)), 0
    )
    nearest = sorted(
        range(len(lines)), key=lambda at: (lines[at].function != lines[marked].function, abs(at - marked))
    )
    if code.basis is CodeBasis.STALE:  # the read and the gap come first, and are the point
        nearest = sorted(range(len(lines)), key=lambda at: at != marked)
    return replace(code, lines=tuple(lines[at] for at in sorted(nearest[:most])))


def with_whole_function(code: Code) -> Code:
    """Return the code as ``raftkit why`` shows it."""
    return replace(code, excerpt=code.in_full)


def find_file(file: str, spec: str, shown: Callable[[str], str] = str, root: Path = Path()) -> str:
    """Look for a file in the folders above an implementation's spec. If it is not found, it keeps its name.

    A relative spec gives a path relative to ``root``.
    """
    paths = [folder / file for folder in Path(spec).parents]
    return next((shown(str(each)) for each in paths if os.path.isfile(root / each)), file)


def path_from_here(file: str, spec: str) -> str:
    """Return a path of an implementation's file that opens from the current folder."""
    return relative_path(find_file(file, spec))


def with_paths(code: Code, spec: str, shown: Callable[[str], str] = str) -> Code:
    """Return the code with the paths that ``find_file`` gives its files."""
    return with_files(code, partial(find_file, spec=spec, shown=shown))


def with_files(code: Code, rename: Callable[[str], str]) -> Code:
    """Return the code with another name for each of its files."""
    path = cache(rename)

    def moved(lines: tuple[SourceLine, ...]) -> tuple[SourceLine, ...]:
        return tuple(replace(line, file=path(line.file)) for line in lines[:MOST_FULL_LINES])

    return replace(
        code,
        file=path(code.file),
        lines=moved(code.lines[:MOST_LINES]),
        excerpt=moved(code.excerpt),
        in_full=moved(code.in_full),
        led_by=code.led_by and moved((code.led_by,))[0],
    )


def listing(code: Code) -> list[ListingRow]:
    """Return the rows to show below the place. Each function's lines lose their common indentation."""
    rows: list[ListingRow] = []
    shown = code.excerpt[:MOST_FULL_LINES] or code.lines[:MOST_LINES]
    is_one_file = all(line.file == code.file for line in shown)
    for (file, function), group in groupby(shown, lambda line: (line.file, line.function)):
        lines = list(group)
        # If all lines of a function are from another pass, its heading says so once.
        when = lines[0].when if all(line.when == lines[0].when for line in lines) else ""
        if rows or when or (file, function) != (code.file, code.function):
            name = f"in {function}" if function else "declared"  # constants stand outside of functions
            name += "" if is_one_file else f" ({Path(file).name})"
            name += f", which ran {when}" if when else ""
            rows.append(ListingRow(text=shorten(sanitize_line(name), LONGEST_TEXT)))
        rows += _rows_of_function(code, lines, when)
    return rows


def _rows_of_function(code: Code, lines: list[SourceLine], heading_when: str) -> Iterator[ListingRow]:
    texts = [sanitize_lines(line.text).replace("\n", " ").rstrip() for line in lines]
    for place, (line, text) in enumerate(zip(lines, dedent("\n".join(texts)).split("\n"), strict=True)):
        if place and not 0 < line.line - lines[place - 1].line <= 1 + line.blank_above:
            yield ListingRow(text=GAP)
        is_place = (line.file, line.line) == (code.file, code.line)
        mark = _mark(code) if is_place else " "
        is_skipped = line.has_run is False and mark == " "
        begins_skip = is_skipped and not (place and lines[place - 1].has_run is False)
        values = f"{line.when}: {line.values}" if line.values and line.when != heading_when else line.values
        yield ListingRow(
            number=line.line,
            text=shorten(text, LONGEST_TEXT),
            values=NOT_RUN if begins_skip else shorten(sanitize_line(values), LONGEST_TEXT),
            is_blamed=mark != " ",
            mark=mark,
            is_skipped=is_skipped,
            is_key=(line.rank < KEY_LINES and not is_skipped) or line.values.startswith(RAISED),
        )


def listing_lines(code: Code, margin: int, width: int | None, least_margin: int = 4) -> list[str]:
    """Return the listing as text, after ``margin`` spaces if a terminal of this width has room for them.

    Values stand in a column beside the source. Those that have no room there stand below their line::

          205  if reply.term != self.current_term or self.role is not LEADER:
            ⋮  └ False: reply.term = 4
          211  if reply.success:                  │ True
        > 212      self.match_index[peer] = last  │ 4 → 7
          213  else:
        - 214      self.next_index[peer] -= 1     │ did not run
    """
    rows = listing(code)
    digits = max((len(str(row.number)) for row in rows if row.number is not None), default=0)
    room = min(width or PIPE_WIDTH, WIDEST) - len(f"> {'':{digits}}  ")
    sizes = [(cells.width(row.text), cells.width(_RULE + row.values)) for row in rows if row.values]
    widest = max((cells.width(row.text) for row in rows), default=0)
    if margin + widest + max((values for _, values in sizes), default=0) > room:
        margin = min(margin, least_margin)
    room = max(room - margin, LEAST_ROOM)
    column = max(  # the position of the values that leaves room for most of them
        sorted(source for source, _ in sizes),
        key=lambda at: sum(source <= at <= room - values for source, values in sizes),
        default=0,
    )
    lines: list[tuple[str, str]] = []
    for row in _with_skips_explained(rows, room):
        if row.number is not None:
            first, *others = _row_texts(row, column, room)
            lines += [(f"{NOT_RUN_MARK if row.is_skipped else row.mark} {row.number:>{digits}}", first)]
            lines += [("", text) for text in others]
        elif row.text != GAP:
            lines += [("", text) for text in _wrapped(f"{row.text}:", room)]
        else:  # a gap needs no row of its own after a row without a number
            lines.append((GAP, "" if lines[-1][0] else lines.pop()[1]))
    return [f"{'':{margin}}{gutter:>{digits + 2}}  {text}".rstrip() for gutter, text in lines]


def _with_skips_explained(rows: list[ListingRow], room: int) -> list[ListingRow]:
    """Make sure that "did not run" stands beside a line with that mark. If no such line has room, drop the marks."""
    roomy = [row for row in rows if row.is_skipped and cells.width(row.text + _RULE + NOT_RUN) <= room]
    if not roomy:
        return [replace(row, is_skipped=False, values="") if row.is_skipped else row for row in rows]
    if any(row.values == NOT_RUN for row in roomy):
        return rows
    return [replace(row, values=NOT_RUN) if row is roomy[0] else row for row in rows]


def _row_texts(row: ListingRow, column: int, room: int) -> list[str]:
    """Return a line of source and its values, in as many rows as they need."""
    size = cells.width(row.text)
    if row.values and size <= column <= room - cells.width(_RULE + row.values):
        return [row.text + " " * (column - size) + _RULE + row.values]
    if row.values and not row.is_key:
        outcome = row.values.partition(": ")[0]  # `false`, without the operands
        for values in (row.values, outcome) if outcome.isalpha() else (row.values,):
            if size <= (last_column := room - cells.width(_RULE + values)):
                return [row.text + " " * (min(column, last_column) - size) + _RULE + values]
        row = replace(row, values="")
    body = row.text.lstrip()
    indent = len(row.text) - len(body)
    indent = min(indent, room // 2) if size > room or row.values else indent
    if max(cells.width(body), cells.width(row.values)) > 2 * (room - indent):
        indent = 0  # the end of a long condition matters more than its depth
    texts = _wrapped(body, room - indent)
    texts += _wrapped(f"└ {row.values}", room - indent) if row.values else []
    return [" " * indent + text for text in texts]


def _wrapped(text: str, room: int) -> list[str]:
    if cells.width(text) <= room:
        return [text]
    room = room - len(_HANGING)
    rows = ["".join(part for part, _ in row) for row in cells.wrap([(text, "")], room)]
    if len(rows) > MOST_ROWS:
        rows[MOST_ROWS - 1 :] = [cells.chop(rows[MOST_ROWS - 1], room - 1)[0] + "…"]
    return [rows[0], *(_HANGING + row for row in rows[1:])]


def line_style(line: str) -> str:
    """Return the style for a line of a failure's text: the blamed line of a listing stands out."""
    return "bold red" if _BLAMED.match(line) else "dim" if _SKIPPED.match(line) else ""
