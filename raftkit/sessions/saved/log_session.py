"""One ``raftkit logs``: lines become rows on a page, in a pager, on a terminal or in a pipe."""

from __future__ import annotations

import shutil
import sys
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import chain, islice
from pathlib import Path

from raftkit.errors import NoSuchRun
from raftkit.model import Verdict
from raftkit.report.log_view import (
    Line,
    LineStyle,
    LogFilter,
    Page,
    filter_lines,
    fitting_columns,
    json_lines,
    least_width,
)
from raftkit.report.screen.color import should_color
from raftkit.report.screen.pager import Write, paged
from raftkit.report.screen.terminal import print_error
from raftkit.runner.repeating.recipe import load_failure
from raftkit.sessions.saved.log_source import STDIN, open_source
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import OUTPUT_FILE, TRACE_FILE
from raftkit.support.text import sanitize_line
from raftkit.trace import TraceError, read_trace

PIPE_WIDTH = 160
"""Cells of a row where there is no terminal that says how many it has."""
PEEKED_LINES = 2000
"""Lines of a file that are looked at to see how many servers there are."""
INVARIANT_VIOLATION = "FIRST VIOLATION"
_ASCII = str.maketrans(
    {"→": "->", "✓": "+", "✗": "!", "…": "...", "│": "|", "┊": ":", "─": "-", "╌": "~", "◆": "*", "◇": "*"}
)

Lines = Iterator[Line | None]


@dataclass(frozen=True, slots=True, kw_only=True)
class LogsOptions:
    """What the user asked for, understood."""

    source: str
    """A file, or ``-``."""
    wanted: LogFilter
    columns: int | None = None
    follow: bool = False
    color: bool | None = None
    pager: bool = True
    width: int | None = None
    as_json: bool = False
    notes: tuple[str, ...] = ()
    """What has been said about the source on standard error."""


def show_logs(options: LogsOptions) -> int:
    """Show a trace or a log.

    Raises:
        RaftkitError: There is none, or it is damaged; what could be read has been shown.
    """
    try:
        return _write_json(options) if options.as_json else _show(options)
    except KeyboardInterrupt:
        if options.follow:  # that is how one leaves
            return Exit.PASSED
        raise


def _write_json(options: LogsOptions) -> int:
    with open_source(options.source, grows=options.follow) as lines, paged(False) as write:
        for text in json_lines(lines, options.wanted):
            if text is None:
                sys.stdout.flush()
            else:
                write(f"{text}\n")
    return Exit.PASSED


def _show(options: LogsOptions) -> int:
    source = options.source
    shown = None  # stays so if the reader leaves before the end
    topics: set[str] = set()
    is_paged, at_end = options.pager and not options.follow, _opens_at_failure(source, options.wanted)
    step = _violation(source, options.wanted) if at_end and is_paged and sys.stdout.isatty() else None
    heading = "".join(f"{note}\n" for note in options.notes)
    with (
        open_source(source, grows=options.follow) as lines,
        paged(is_paged, at_end=at_end, at_text=INVARIANT_VIOLATION if step else "", heading=heading) as write,
    ):
        peeked, lines = _peek(lines, 1 if source == STDIN or options.follow else PEEKED_LINES)
        page = _page(options, _servers(peeked))
        picked = filter_lines(_noting(topics, lines), options.wanted)
        shown = _write(_with_line(step, picked) if step else picked, page, _ascii_fallback(write))
    if shown == 0 and topics and (options.wanted.picks or options.wanted.ignore):
        print_error(
            f"raftkit logs: no line matches; the log has these topics: {' '.join(sorted(topics))}",
        )
    return Exit.PASSED


def _opens_at_failure(source: str, wanted: LogFilter) -> bool:
    """Whether this is the trace of a failure, which ends with the failure, and no beginning was asked for."""
    if source == STDIN or wanted.from_ns or wanted.around_end_ns is not None:
        return False
    try:
        return not Verdict(load_failure(Path(source).parent).verdict).is_fine and source.endswith(
            (".jsonl", OUTPUT_FILE)
        )
    except (NoSuchRun, ValueError):
        return False


def _violation(source: str, wanted: LogFilter) -> Line | None:
    """A line across the page for the violation of a failure. In a long test it may be far from the end."""
    failure = load_failure(Path(source).parent).failure if source.endswith(".jsonl") else None
    known = failure.explanation if failure else None
    if known is None or not known.cause_line or known.copy_reply:
        return None
    at_ns = known.cause_ns
    if at_ns is None:
        # The line's number is that in the recorded trace. A repeat of the run may have more log lines.
        recorded = Path(source).with_name(TRACE_FILE)
        with suppress(TraceError):  # the lines before the damage are still shown
            at_ns = next(
                (each.at_ns for each in islice(read_trace(recorded), known.cause_line - 1, None)), None
            )
    if at_ns is None or (wanted.to_ns is not None and wanted.to_ns < at_ns):
        return None
    label = "hint" if known.is_hint else INVARIANT_VIOLATION
    return Line(at_ns, "TEST", sanitize_line(f"{label}  {known.broken_by}"), LineStyle.FAILURE)


def _with_line(added: Line, lines: Lines) -> Lines:
    """Yield the lines, with one more behind all that servers have done up to its time."""
    for line in lines:
        if line is not None and (line.at_ns > added.at_ns or line.look is LineStyle.FAILURE):
            yield from (added, line)
            yield from lines
            return
        yield line
    yield added


def _noting(topics: set[str], lines: Lines) -> Lines:
    """Pass lines on and note what they are about."""
    for line in lines:
        if line is not None:
            topics.update({line.topic, *line.labels})
        yield line


def _write(lines: Lines, page: Page, write: Write) -> int:
    """Write them, and return how many were no rules."""
    shown = 0
    for line in lines:
        if line is None:
            sys.stdout.flush()
            continue
        shown += not line.look.is_wide
        for row in page.rows(line):
            write(f"{row}\n")
    return shown


def _peek(lines: Lines, count: int) -> tuple[list[Line | None], Lines]:
    """Return the first lines, and all of them; an error in them comes when its turn does."""
    peeked: list[Line | None] = []
    try:
        peeked.extend(islice(lines, count))
    except TraceError as error:
        return peeked, chain(peeked, _raising(error))
    return peeked, chain(peeked, lines)


def _raising(error: TraceError) -> Lines:
    yield from ()
    raise error


def _servers(lines: list[Line | None]) -> int:
    """How many servers there are, as far as these lines show."""
    if stated := next((line.servers for line in lines if line is not None), 0):
        return stated  # the other machines are clerks
    numbers = (
        max(len(line.life), (line.server if line.server is not None else -1) + 1, (line.target or -1) + 1)
        for line in lines
        if line is not None
    )
    return max(numbers, default=0)


# --- the page ---


def _page(options: LogsOptions, servers: int) -> Page:
    is_terminal = sys.stdout.isatty()
    width = options.width or (_terminal_width() if is_terminal else None)
    columns = _columns(options, servers, width)
    return Page(
        columns=columns,
        width=width or (_terminal_width() if columns else None),
        is_coloured=should_color(sys.stdout) if options.color is None else options.color,
    )


def _columns(options: LogsOptions, servers: int, width: int | None) -> tuple[int, ...]:
    """The servers that get a column: those asked for, else all where they are comfortable to read."""
    asked = options.wanted.servers
    there = tuple(sorted(asked)) if asked else tuple(range(options.columns or servers))
    if options.columns is None:
        return there if width is not None and fitting_columns(len(there), width) else ()
    if options.columns == 0:
        return ()
    needed, room = least_width(len(there)), width or _terminal_width()
    if needed > room:
        print_error(
            f"raftkit logs: {len(there)} columns need {needed} characters, but a line has only {room}, so this is "
            "a list. For columns, choose fewer servers, such as --server 0-2",
        )
        return ()
    return there


def _terminal_width() -> int:
    return max(20, shutil.get_terminal_size((PIPE_WIDTH, 50)).columns)


def _ascii_fallback(write: Write) -> Write:
    """Leave out signs that the terminal's encoding does not have."""
    try:
        "→✓✗│┊─╌◆◇…".encode(sys.stdout.encoding or "ascii")
    except (UnicodeEncodeError, LookupError):
        return lambda row: write(row.translate(_ASCII))
    return write
