"""Puts a recording together from what a world has sent, and checks it: the implementation may have forged all of it."""

import os
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

import msgspec
from msgspec import structs

from raftkit.contract import Location
from raftkit.course.syntax_tree import DEEPEST_TREE, FileOutline, decode_outline
from raftkit.errors import RaftkitError
from raftkit.invariants.recording.records import (
    NO_SITE,
    Blocked,
    Changed,
    Emitted,
    EntriesChanged,
    HeldLock,
    Ran,
    Received,
    Record,
    Recording,
    Site,
    TimeKind,
    TimeValue,
    Turn,
    Waiting,
)
from raftkit.support.paths import is_implementation_file
from raftkit.worlds.messages import MOST_RECORDED_BYTES, Recorded, SourceLoaded

MOST_SOURCE_BYTES = 20_000_000
"""Of all files and their sites together."""
MOST_LOCK_BYTES = 10_000_000
DEEPEST = 10_000
"""Calls under way in one thread."""

_decode_records = msgspec.msgpack.Decoder(list[Record]).decode
_decode_sites = msgspec.msgpack.Decoder(list[Site]).decode


class InvalidRecording(RaftkitError):
    """A world has sent what no recorder sends."""


@dataclass(slots=True)
class RecordedPart:
    """The records of one output, still encoded.

    Attributes:
        event: Identifies the event that the world's next output leads to.
        line: How many events the trace had before these records.
        emitted_line: The line of that event; 0 if it has not come.
        received_line: The line of the message that these records begin with, if their writer could not know it.
    """

    output: Recorded
    event: tuple[Any, ...] = ()
    line: int = 0
    emitted_line: int = 0
    received_line: int | None = None


class RecordingParts:
    """Keeps what a world sends, up to the limits. Nothing is decoded while the test runs."""

    def __init__(self) -> None:
        self._sources: dict[SourceLoaded, None] = {}
        self._parts: list[RecordedPart] = []
        self._lock_parts: list[RecordedPart] = []
        self._source_bytes = self._bytes = 0
        self._is_complete = True

    def add_source(self, source: SourceLoaded) -> None:
        """Keep a file, unless another server's world has sent the same."""
        if source not in self._sources and self._source_bytes <= MOST_SOURCE_BYTES:
            self._source_bytes += len(source.file) + len(source.text) + len(source.sites) + 1
            self._source_bytes += len(source.outline)
            self._sources[source] = None

    def add(self, part: RecordedPart) -> bool:
        """Keep records; return False if the recording has ended before them."""
        self._bytes += len(part.output.records) + 1
        self._is_complete &= part.output.is_complete and self._bytes <= MOST_RECORDED_BYTES
        if self._is_complete:
            self._parts.append(part)
        return self._is_complete

    def add_locks(self, part: RecordedPart) -> None:
        """Keep an answer to ``ReportLocks``."""
        if sum(len(each.output.records) + 1 for each in (*self._lock_parts, part)) <= MOST_LOCK_BYTES:
            self._lock_parts.append(part)

    def assemble(self, location: Location, servers: int, clock_factor: int) -> Recording:
        """Return the recording, with the trace's lines and times.

        Raises:
            InvalidRecording: A part of it cannot be true.
        """
        try:
            sources, sites = self._read_sources(location)
            outlines = {each.file: _read_outline(each, len(sources[each.file])) for each in self._sources}
            records = [each for part in self._parts for each in _read(part, clock_factor)]
            for part in self._lock_parts:  # with servers apart, the others have run on meanwhile
                held = [
                    each
                    for each in _read(part, clock_factor)
                    if type(each) in (Turn, HeldLock, Waiting, Blocked)
                ]
                records += held if any(type(each) is not Turn for each in held) else []
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
            raise InvalidRecording(f"the recording cannot be read: {error}") from None
        _require(not records or type(records[0]) is Turn, "a record before the first turn")
        for each in records:
            _check_record(each, len(sites), servers)
        return Recording(sources, sites, records, self._is_complete, outlines)

    def _read_sources(self, location: Location) -> tuple[dict[str, list[str]], list[Site]]:
        _require(self._source_bytes <= MOST_SOURCE_BYTES, f"more than {MOST_SOURCE_BYTES} bytes of source")
        sources: dict[str, list[str]] = {}
        sites: list[Site] = []
        for source in self._sources:
            _require(_is_own_file(source.file, location), "a file that is not the implementation's")
            _require(
                source.file not in sources and source.first_site == len(sites),
                "files that do not fit together",
            )
            lines = sources[source.file] = source.text.removesuffix("\n").split("\n")
            for site in _decode_sites(source.sites):
                is_in_file = site.file == source.file and 1 <= site.line <= site.last_line <= len(lines)
                is_in_file &= all(1 <= each.line <= len(lines) for each in site.assigns)
                _require(is_in_file, "a statement outside its file")
                _require(NO_SITE <= site.parent < len(sites), "a statement before its condition")
                _require(
                    not site.syntax.is_deeper_than(DEEPEST_TREE), "a statement that is nested too deeply"
                )
                sites.append(site)
        return sources, sites


def _read_outline(source: SourceLoaded, lines: int) -> FileOutline:
    outline = decode_outline(source.outline)
    for tree in outline:
        _require(not tree.is_deeper_than(DEEPEST_TREE), "a statement that is nested too deeply")
        _require(1 <= tree.line <= tree.end <= lines, "a statement outside its file")
    return outline


def _is_own_file(name: str, location: Location) -> bool:
    """Whether a name leads to a source file in the implementation's folders. The file is not opened."""
    path = os.path.normpath(os.path.join(location.roots[0], name))
    is_source = name.endswith(location.path.suffix) and name.isprintable() and not os.path.isabs(name)
    return (
        is_source and is_implementation_file(path, tuple(map(str, location.roots))) and os.path.isfile(path)
    )


def _read(part: RecordedPart, clock_factor: int) -> Iterator[Record]:
    records = _decode_records(part.output.records)
    for each in records:
        if type(each) is Ran:  # most records
            yield each
        elif type(each) is Turn:
            yield Turn(each.server, each.incarnation, each.thread, -(-each.at_ns // clock_factor), part.line)
        elif type(each) is Emitted:
            yield Emitted(each.stack, part.emitted_line if each is records[-1] else 0)
        elif type(each) is Received and part.received_line is not None:
            yield from [Received(part.received_line)] if part.received_line else []
        elif type(each) is Blocked:
            yield structs.replace(each, since_ns=each.since_ns // clock_factor)
        elif type(each) is HeldLock:
            yield structs.replace(each, taken_ns=-(-each.taken_ns // clock_factor))
        elif type(each) is Changed and type(time := each.value) is TimeValue:
            # A duration stays as the code has it.
            factor = 1 if time.kind is TimeKind.DURATION else clock_factor
            yield Changed(each.path, TimeValue(time.kind, time.ns // factor), each.stack)
        else:
            _require(type(each) is not Received or 1 <= each.line <= part.line, "a message that has not come")
            yield each


def _check_record(record: Record, sites: int, servers: int) -> None:
    if type(record) is Ran:  # most records
        _require(0 <= record.site < sites and 1 <= record.depth <= DEEPEST, "a statement that does not exist")
        return
    stack: Iterable[int] = getattr(record, "stack", ())
    match record:
        case Turn():
            _require(0 <= record.server < servers and record.incarnation > 0, "a turn of no server")
        case EntriesChanged():
            _require(record.kept >= 0, "a negative number of entries")
        case HeldLock():
            stack = (*record.taken, *record.now, *([] if record.left == NO_SITE else [record.left]))
    for site in stack:
        _require(0 <= site < sites, "a statement that does not exist")


def _require(holds: bool, otherwise: str) -> None:
    if not holds:
        raise InvalidRecording(f"the recording has {otherwise}")
