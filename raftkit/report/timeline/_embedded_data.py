"""What a page carries, compressed and in characters that HTML leaves alone: the trace, and what is read from it."""

import base64
import json
import re
import zlib
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import msgspec

from raftkit.explain.instrumented.states import read_changes, read_states
from raftkit.report.failure.server_logs import with_crashes
from raftkit.report.timeline._fields import fields_for_page
from raftkit.report.timeline._reading import read_for_page
from raftkit.trace import Event, TestBegan, TraceError, TraceReader, open_lines
from raftkit.trace.causality import past

# -- The embedded trace
# It is checked line by line, compressed, and encoded in characters that are safe in HTML.


_BASE64_CHUNK = 3 * 16 * 1024
"""Bytes encoded at a time; a multiple of three, so that the pieces can be joined."""
GZIP = 31
"""zlib's code for a gzip header, which browsers ask for; zlib writes no date into it."""
_EXACT = 2**53
"""JavaScript's numbers are exact up to here."""
_LONG_NUMBER = re.compile(rb"[:\[,]-?\d{16}")


def packed(trace: Path) -> Iterator[bytes]:
    """Yield the trace as base64 of gzip, piece by piece.

    Raises:
        TraceError: It is missing, empty, damaged, or written by a newer raftkit.
    """
    gzip = zlib.compressobj(6, zlib.DEFLATED, GZIP)
    waiting = bytearray()
    for line in _checked(trace):
        waiting += gzip.compress(line)
        if len(waiting) >= _BASE64_CHUNK:
            yield base64.b64encode(waiting[:_BASE64_CHUNK])
            del waiting[:_BASE64_CHUNK]
    waiting += gzip.flush()
    yield base64.b64encode(waiting)


def _checked(trace: Path) -> Iterator[bytes]:
    """Yield the lines, each an event."""
    reader = TraceReader(str(trace))
    is_first = True
    with open_lines(trace) as lines:
        for line in lines:
            event = reader.event(line)
            if event is None:
                continue
            if is_first and type(event) is not TestBegan:
                raise TraceError(
                    "the beginning is missing: a trace must start with test_began", file=str(trace)
                )
            is_first = False
            yield (_exact(line) if _LONG_NUMBER.search(line) else line.rstrip(b"\r\n")) + b"\n"
    if is_first:
        raise TraceError("the file is empty: no test has written to it", file=str(trace))


def _exact(line: bytes) -> bytes:
    """Return the line, with numbers as text that JavaScript would round."""

    def keep(digits: str) -> Any:
        return int(digits) if abs(int(digits)) <= _EXACT else digits

    event = json.loads(line, parse_int=keep)
    return json.dumps(event, ensure_ascii=False, separators=(",", ":")).encode("utf-8", "replace")


def packed_reading(events: Sequence[Event]) -> str:
    """Return the words for events and the states that messages show, as base64 of gzip of JSON."""
    return _pack(json.dumps(read_for_page(events), separators=(",", ":")).encode())


def packed_past(events: Sequence[Event], shown: Mapping[str, Any]) -> str:
    """Return which events could have influenced the failure, as base64 of gzip; empty when the result does not say."""
    evidence = _evidence(shown)
    return _pack(past(events, [line - 1 for line in evidence if line <= len(events)])) if evidence else ""


def packed_states(trace: Path, events: Sequence[Event]) -> str:
    """Return the servers' own fields as base64 of gzip of a JSON list; empty if the run was not rerun instrumented."""
    states = read_states(trace)
    return _pack(msgspec.json.encode(with_crashes(states, events))) if states else ""


def packed_fields(trace: Path, events: Sequence[Event]) -> str:
    """Return the changes of the servers' fields as base64 of gzip of a JSON list; empty if none are stored."""
    stored = read_changes(trace)
    return _pack(json.dumps(fields_for_page(stored, events)).encode()) if stored else ""


def _pack(data: bytes | bytearray) -> str:
    return base64.b64encode(zlib.compress(data, 6, GZIP)).decode()


def _evidence(shown: Mapping[str, Any]) -> list[int]:
    """The lines that a result names; it may come from anywhere, and be of any shape."""
    place: Any = shown
    for name in ("failure", "explanation", "evidence"):
        place = place.get(name) if isinstance(place, Mapping) else None
    return (
        [line for line in place if type(line) is int and line > 0] if isinstance(place, list | tuple) else []
    )
