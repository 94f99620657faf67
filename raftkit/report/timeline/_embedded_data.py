"""What a page carries, compressed and in characters that HTML leaves alone: the trace, and what is read from it.

The changes of the servers' fields are worded as ``raftkit why --field`` words them.
"""

import base64
import json
import re
import sys
import zlib
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from raftkit.explain.instrumented.field_changes import FieldChanges, FieldHistory, read_changes, read_states
from raftkit.explain.value_text import format_value
from raftkit.explain.wording import brief_reply, brief_request, event_text, name_of
from raftkit.report.failure.field_listing import change_text, command_text, escaped, notes_on, place_text
from raftkit.report.failure.server_logs import with_crashes
from raftkit.support.text import shorten
from raftkit.trace import (
    Event,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    TestBegan,
    TraceError,
    TraceReader,
    open_lines,
)
from raftkit.trace.calls import Call, CallReader, Handling
from raftkit.trace.causality import past, server_of
from raftkit.trace.history import TraceHistory
from raftkit.trace.known_log import KnownLog
from raftkit.trace.servers import Servers, ShownRole, ShownState

# -- The embedded trace
# It is checked line by line, compressed, and encoded in characters that are safe in HTML.


GZIP = 31
"""zlib's code for a gzip header, which browsers ask for; zlib writes no date into it."""
_EXACT = 2**53
"""JavaScript's numbers are exact up to here."""
_LONG_NUMBER = re.compile(rb"[:\[,]-?\d{16}")


def read_and_pack(trace: Path) -> tuple[list[Event], str]:
    """Return the events of a trace, and their lines as base64 of gzip.

    Raises:
        TraceError: It is missing, empty, damaged, or written by a newer raftkit.
    """
    reader = TraceReader(str(trace))
    events, text = [], bytearray()
    with open_lines(trace) as lines:
        for line in lines:
            if (event := reader.event(line)) is not None:
                events.append(event)
                text += (_exact(line) if _LONG_NUMBER.search(line) else line.rstrip(b"\r\n")) + b"\n"
    if not events:
        raise TraceError("the file is empty: no test has written to it", file=str(trace))
    if type(events[0]) is not TestBegan:
        raise TraceError("the beginning is missing: a trace must start with test_began", file=str(trace))
    return events, _pack(text)


def _exact(line: bytes) -> bytes:
    """Return the line, with numbers as text that JavaScript would round."""

    def keep(digits: str) -> Any:
        return int(digits) if abs(int(digits)) <= _EXACT else digits

    event = json.loads(line, parse_int=keep)
    return json.dumps(event, ensure_ascii=False, separators=(",", ":")).encode("utf-8", "replace")


def packed_past(events: Sequence[Event], shown: Mapping[str, Any]) -> str:
    """Return which events could have influenced the failure, as base64 of gzip; empty when the result does not say."""
    evidence = _evidence(shown)
    return _pack(past(events, [line - 1 for line in evidence if line <= len(events)])) if evidence else ""


def packed_states(trace: Path, events: Sequence[Event]) -> str:
    """Return the servers' own fields as base64 of gzip of a JSON list; empty without an instrumented rerun."""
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


class _Mark(NamedTuple):
    """A moment on a lane. ``value`` holds from then on; it is empty where the field has none, or none is known."""

    at_ns: int
    line: int
    value: str
    text: str


def fields_for_page(stored: FieldChanges, events: Sequence[Event]) -> list[dict[str, Any]]:
    """Return each field with its marks by server; ``fields.js`` describes the shape."""
    crashes = [(line, each) for line, each in enumerate(events, 1) if type(each) is ServerCrashed]
    fields = []
    by_name: dict[str, list[FieldHistory]] = {name: [] for name in stored.names}
    for history in stored.histories:
        by_name[history.name].append(history)
    for name, histories in by_name.items():
        lanes = [(each.server, _marks(stored, each, crashes)) for each in histories]
        fields.append({"name": escaped(name), "lanes": lanes, "notes": notes_on(stored, histories)})
    return fields


def _marks(
    stored: FieldChanges, history: FieldHistory, crashes: Sequence[tuple[int, ServerCrashed]]
) -> list[_Mark]:
    marks = []
    for change in history.changes:
        parts = change_text(change), place_text(stored, change), command_text(stored, change.command)
        text = ", ".join(filter(None, parts))
        marks.append(_Mark(change.at_ns, change.line, escaped(change.new), escaped(text)))
    marks += [_Mark(crash.at_ns, line, "", "") for line, crash in crashes if crash.server == history.server]
    # A server may restart at the moment of its crash. The crash, which has no value, is then the earlier one.
    marks.sort(key=lambda mark: (mark.at_ns, mark.line, bool(mark.value)))
    if stored.cut_ns is None:
        return marks
    return [*(mark for mark in marks if mark.at_ns <= stored.cut_ns), _Mark(stored.cut_ns, 0, "", "")]


# What the page is told about a trace, so that its script needs no rule of Raft and no word of its own for an event.
#
# The script's side of this format is ``Reading`` in ``page/load.js``.

TAIL = 8
"""So many of the last entries of a log are shown."""
LONGEST_COMMAND = 24
_FIELDS = (
    *("role", "connected", "incarnation", "term", "votes", "votedFor"),
    *("commit", "applied", "snapshot", "members", "lastIndex", "maxIndex", "tail"),
)
"""What the script calls the values that ``_values`` returns."""


def packed_reading(events: Sequence[Event]) -> str:
    """Return the words of each event, and each change of a server's state, as base64 of gzip of JSON."""
    history, clerks = TraceHistory(events), CallReader()  # a history leaves out the calls of clerks
    has_clerks = any(type(event) is TestBegan and event.clerks for event in events[:1])
    servers = history.size if has_clerks else sys.maxsize
    states = _States(history)
    # Each text is stored once, and events have its number: most of a long trace is the same few heartbeats.
    texts = {"": 0}
    sentences: list[int] = []
    labels: list[int] = []  # for the arrow that leaves at an event
    methods: dict[str, str] = {}
    for number, event in enumerate(events):
        call, handling = history.call_of(event), history.handling_of(event)
        if call is None:
            call, handling = clerks.read(event), clerks.handling
        label = ""
        if type(event) is RpcSent and call is not None:
            label, methods[event.method] = brief_request(call, has_indexes=False), name_of(call)
        elif type(event) is RpcReplied and handling is not None and handling.call.kind is not None:
            label = brief_reply(handling)[0]
        sentence = event_text(event, call, handling, servers=servers)
        sentences.append(texts.setdefault(sentence, len(texts)))
        labels.append(texts.setdefault(label, len(texts)))
        states.add(number, event, call, handling)
    reading = {
        "texts": list(texts),
        "sentences": sentences,
        "labels": labels,
        "methods": list(methods.items()),
        "changes": states.changes,
    }
    return _pack(json.dumps(reading, separators=(",", ":")).encode())


class _States:
    """Collects ``[event, server, the fields that change]``."""

    def __init__(self, history: TraceHistory) -> None:
        self._history = history
        self._servers = Servers()
        self._logs: dict[int, KnownLog] = {}
        self._told: dict[int, tuple[Any, ...]] = {}
        self.changes: list[tuple[int, int, dict[str, Any]]] = []

    def add(self, number: int, event: Event, call: Call | None, handling: Handling | None) -> None:
        server = server_of(event)
        if server is None or not 0 <= server < self._history.size:
            return
        if server not in self._logs:
            self._logs[server] = KnownLog(self._history)
            self._told[server] = self._values(ShownState(), self._logs[server])
        if type(event) is ServerCrashed and event.is_wiped:
            self._logs[server] = KnownLog(self._history)
        self._servers.read(event, call, handling)
        self._logs[server].see(event)
        before, now = self._told[server], self._values(self._servers[server], self._logs[server])
        if now != before:
            self._told[server] = now
            fields = zip(_FIELDS, before, now, strict=True)
            self.changes.append(
                (number, server, {name: _plain(name, new) for name, old, new in fields if new != old})
            )

    def _values(self, state: ShownState, log: KnownLog) -> tuple[Any, ...]:
        has_spoken_unstarted = state.incarnation == 0 and state.term is not None  # the trace lacks its start
        role = state.role or (ShownRole.FOLLOWER if state.is_running or has_spoken_unstarted else "down")
        tail = [(entry.index, entry.term, entry.command) for entry in log.last_entries(TAIL)]

        # The log ends between two bounds. The highest known entry is only the lower one: it also falls when the
        # trace leaves open whether a follower has deleted entries, as after a refusal.
        last_index = tail[-1][0] if tail else 0
        if state.applied_index > last_index and not self._history.has_own_indexes:
            # Where messages cannot be read, what the service has got still shows how far the log reaches at least.
            last_index, tail = state.applied_index, []
        max_index = log.max_length
        if max_index is not None and max_index < last_index:
            max_index = None  # the server has got entries in a way that the trace does not show

        return (
            *(role, state.is_connected, state.incarnation, state.term, state.votes, state.voted_for),
            *(state.commit_index, state.applied_index, state.snapshot_index, state.members),
            *(last_index, max_index, tail),
        )


def _plain(name: str, value: Any) -> Any:
    if name == "tail":
        return [
            (index, term, shorten(format_value(command), LONGEST_COMMAND)) for index, term, command in value
        ]
    return str(value) if name == "members" else value
