"""What ``raftkit logs`` reads: a trace or a log as text, from a file, a pipe, or a file that still grows."""

from __future__ import annotations

import os
import select
import stat
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from msgspec import UNSET

from raftkit.model.log_topics import LogLevel
from raftkit.report.log_view import Line, events_to_lines, plain_lines
from raftkit.report.screen.terminal import print_error
from raftkit.sessions.saved.lookup import find_trace
from raftkit.sessions.saved.store import LAST
from raftkit.trace import Event, TestEnded, TraceError, TraceReader, name_of, open_lines

# -- The lines of a file that still grows


LOOK_SECONDS = 0.1
"""How often a file that has come to its end is looked at again."""


def follow(path: Path, look_seconds: float = LOOK_SECONDS) -> Iterator[bytes | None]:
    """Yield the lines of a file for ever, and None whenever there are no more for now.

    A line is yielded when it is whole. A file that was replaced or cut, as the next run does, is read anew.

    Raises:
        TraceError: It cannot be read.
    """
    while True:
        try:
            with open(path, "rb") as file:
                part = b""
                while not _is_another(path, file.fileno(), file.tell()):
                    line = part + file.readline()
                    if line.endswith(b"\n"):
                        part = b""
                        yield line
                    else:
                        part = line
                        yield None
                        time.sleep(look_seconds)
        except OSError as error:
            raise TraceError(f"cannot be read: {error.strerror}", file=str(path)) from None


def _is_another(path: Path, descriptor: int, position: int) -> bool:
    """Whether the name now means another file, or this one has become shorter than what was read."""
    here = os.fstat(descriptor)
    if here.st_size < position:
        return True
    try:
        there = os.stat(path)
    except FileNotFoundError:
        return False
    return (there.st_dev, there.st_ino) != (here.st_dev, here.st_ino)


STDIN = "-"
PATIENCE_SECONDS = 1.0
"""After this long without input we say what we wait for."""

Bytes = Iterator[bytes | None]


class RecordedTrace(NamedTuple):
    """A file or ``-``, with what the trace itself does not say about its log lines.

    Attributes:
        log_level: The ``--log-level`` of its run.
        hidden_log_level: As in ``Result``.
    """

    path: str
    log_level: LogLevel = UNSET
    hidden_log_level: LogLevel = UNSET


def is_stdin(source: str | None) -> bool:
    """Whether standard input is meant: by its name, or by a pipe."""
    return source == STDIN or (source is None and _is_piped())


def resolve(source: str | None, *, or_output: bool = False) -> str:
    """Return the file that is meant, or ``-``: without a name, a pipe if there is one, else the last failure.

    With ``or_output``, the output of a Go package's own test will do in the place of a trace.

    Raises:
        NoSuchRun: There is none.
    """
    if is_stdin(source):
        return STDIN
    return str(find_trace(LAST if source is None else source, or_output=or_output))


@contextmanager
def open_source(source: str, *, grows: bool) -> Iterator[Iterator[Line | None]]:
    """Open the source as log lines; a None among them means that no more come for now.

    Raises:
        TraceError: It cannot be read, or not to its end.
    """
    if source == STDIN:
        _say_what_we_wait_for()
    if grows and source != STDIN:
        yield _lines(follow(Path(source)), source)
        return
    with open_lines(source) as data:
        yield _lines(data, name_of(source))


def _lines(data: Bytes, name: str) -> Iterator[Line | None]:
    """Tell a trace from a log by its first line."""
    blank: list[bytes | None] = []
    for line in data:
        if line is not None and line.strip():
            everything = chain(blank, [line], data)
            if line.lstrip().startswith(b"{"):
                yield from events_to_lines(_events(everything, name))
            else:
                yield from plain_lines(everything, name)
            return
        blank.append(line) if line is not None else (yield None)
    raise TraceError("the file is empty", file=name)


def _events(data: Bytes, name: str) -> Iterator[Event | None]:
    """The events up to the last, after which a file that grows grows no more."""
    reader = TraceReader(name)
    ended = False
    for line in data:
        if line is None:
            if ended:
                return
            yield None
            continue
        event = reader.event(line)
        if event is not None:
            ended = type(event) is TestEnded
            yield event


def _is_piped() -> bool:
    """Whether standard input is a pipe or a file, rather than a terminal or nothing."""
    try:
        mode = os.fstat(sys.stdin.fileno()).st_mode
    except (OSError, ValueError, AttributeError):
        return False
    return stat.S_ISFIFO(mode) or stat.S_ISREG(mode)


def _say_what_we_wait_for() -> None:
    try:
        is_there = select.select([sys.stdin], [], [], PATIENCE_SECONDS)[0]
    except (OSError, ValueError):
        return
    if not is_there:
        print_error("raftkit logs: reading standard input; `raftkit logs last` shows the last session")
