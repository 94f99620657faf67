"""The JSON trace format of Chrome's tracing and of Perfetto (https://ui.perfetto.dev).

One track a server: what it was at a time (``leader T4``), and in it what it did; arrows are
messages. The tester's track shows the steps. Times are virtual.

No two slices begin or end at the same time, because Perfetto reorders such events: first the ends, then the complete
slices, longest first, then all others. A role would become the child of a short slice, and be cut off with it. A step
that takes no time would end before it begins, and an arrow would attach to another event of its moment.
"""

from collections.abc import Iterable, Iterator
from itertools import count
from typing import Any

import msgspec

from raftkit.report.export.labels import Labels
from raftkit.trace import (
    Event,
    RpcAnswered,
    RpcDelivered,
    RpcDuplicated,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    StepBegan,
    TestBegan,
    TestEnded,
)
from raftkit.trace.calls import Call, CallReader
from raftkit.trace.causality import TESTER, server_of
from raftkit.trace.servers import Servers

_PROCESS = _TESTER_TRACK = 1_000_000
"""The tester is the main thread, and server n is thread n + 1. Perfetto would merge a thread 0 into the main one."""
_FIRST_DUPLICATE = 1 << 30
"""The arrows of duplicates are numbered from here, above those of calls."""
LONGEST_SLICE_NS = 20_000
"""An event takes no time; a viewer needs some to draw it, but no more than until the next."""
_TICK_NS = 3
"""Between the events of one moment. Viewers may round a time down by 1 ns, and a slice needs a length."""

Slice = dict[str, Any]


def chrome_trace(events: Iterable[Event], name: str) -> Iterator[str]:
    """Yield the document, line by line."""
    yield '{"displayTimeUnit":"ms","traceEvents":['
    yield _encode({"ph": "M", "pid": _PROCESS, "name": "process_name", "args": {"name": name}})
    for slice_ in _Tracks().slices(events):
        yield "," + _encode({"pid": _PROCESS, **slice_})
    yield "]}"


class _Tracks:
    """What is open on each track."""

    def __init__(self) -> None:
        self._labels = Labels()
        self._calls = CallReader()
        self._servers = Servers()
        self._arrows = _Arrows()
        self._known: set[int] = set()
        self._waiting: dict[int, list[Slice]] = {}  # the last event of each track, until its length is known
        self._open: dict[int, str] = {}  # what each server is, as far as it is drawn
        self._steps: list[str] = []
        self._event_ns = 0
        self._now = -_TICK_NS  # the latest time in the document

    def slices(self, events: Iterable[Event]) -> Iterator[Slice]:
        """Yield what the document holds."""
        for event in events:
            self._event_ns = event.at_ns
            track = _track(event)
            yield from self._introduce(track)
            if type(event) is StepBegan:
                yield from self._step(event)
                continue
            call = self._calls.read(event)
            if (changed := self._servers.read(event, call, self._calls.handling)) is not None:
                state = self._servers[changed]
                yield from self._become(changed + 1, f"{state.role} T{state.term}".lstrip())
            if type(event) in (ServerCreated, ServerCrashed):
                yield from self._become(track, "" if type(event) is ServerCrashed else "up")
            yield from self._event(track, event, call)
        yield from self._end()

    def _tick(self) -> float:
        """Return a time in microseconds that is later than all before it: the event's own, if that is still free."""
        self._now = max(self._event_ns, self._now + _TICK_NS)
        return self._now / 1000

    def _event(self, track: int, event: Event, call: Call | None) -> Iterator[Slice]:
        label = self._labels.label(event, call, self._calls.handling)
        if not label:
            return
        ts = self._tick()
        yield from self._release(track)
        if type(event) is RpcDuplicated and (request := self._waiting.get(event.source + 1)):
            request.append(self._arrows.duplicate(request[0], event))
        if track == _TESTER_TRACK:
            scope = "g" if type(event) in (TestBegan, TestEnded) else "t"
            yield {"ph": "i", "s": scope, "tid": track, "ts": ts, "name": label}
            return
        slice_ = {"ph": "X", "tid": track, "ts": ts, "name": label, "args": _details(event)}
        self._waiting[track] = [slice_, *self._arrows.arrow(slice_, event, call)]

    def _release(self, track: int) -> Iterator[Slice]:
        """Let go of the last event of a track: it ends where the next begins, at the latest."""
        if waiting := self._waiting.pop(track, None):
            slice_, *flow = waiting
            room = self._now - round(slice_["ts"] * 1000)
            dur = min(room, LONGEST_SLICE_NS) - 1  # viewers cut fractions off: neighbours must not overlap
            yield {**slice_, "dur": dur / 1000}
            yield from flow  # an arrow attaches to a slice that has begun

    def _become(self, track: int, what: str) -> Iterator[Slice]:
        """End what a server was, and begin what it is now."""
        if self._open.get(track) == what:
            return
        ts = self._tick()
        yield from self._release(track)
        if self._open.pop(track, ""):
            yield {"ph": "E", "tid": track, "ts": ts}
        if what:
            self._open[track] = what
            yield {"ph": "B", "tid": track, "ts": self._tick(), "name": what}

    def _step(self, event: StepBegan) -> Iterator[Slice]:
        """Begin a step; it ends those before it, but not the one that it is a part of."""
        while self._steps and not event.step.startswith(f"{self._steps[-1]}."):
            self._steps.pop()
            yield {"ph": "E", "tid": _TESTER_TRACK, "ts": self._tick()}
        self._steps.append(event.step)
        label = self._labels.label(event, None, None)
        yield {"ph": "B", "tid": _TESTER_TRACK, "ts": self._tick(), "name": label}

    def _end(self) -> Iterator[Slice]:
        self._tick()  # the last event needs a length, too
        for track in sorted(self._waiting):
            yield from self._release(track)
        for track in sorted(self._open):
            yield from self._become(track, "")
        for _ in self._steps:
            yield {"ph": "E", "tid": _TESTER_TRACK, "ts": self._tick()}

    def _introduce(self, track: int) -> Iterator[Slice]:
        if track not in self._known:
            self._known.add(track)
            name, order = (TESTER, 0) if track == _TESTER_TRACK else (self._labels.name(track - 1), track)
            yield {"ph": "M", "tid": track, "name": "thread_name", "args": {"name": name}}
            yield {"ph": "M", "tid": track, "name": "thread_sort_index", "args": {"sort_index": order}}


def _track(event: Event) -> int:
    server = server_of(event)
    return _TESTER_TRACK if server is None else server + 1


class _Arrows:
    """A request from its sending to its arrival, a reply likewise; one whose beginning is not shown has no end."""

    def __init__(self) -> None:
        self._duplicates: dict[tuple[int, int], int] = {}  # the arrows, by call and time of arrival
        self._numbers = count(_FIRST_DUPLICATE)

    def duplicate(self, request: Slice, event: RpcDuplicated) -> Slice:
        """Return the beginning of a duplicate's arrow, which is where its original was sent."""
        self._duplicates[event.call, event.until_ns] = number = next(self._numbers)
        return _end("s", number, request)

    def arrow(self, slice_: Slice, event: Event, call: Call | None) -> Iterator[Slice]:
        """Yield the end of an arrow that an event is, if it is one."""
        if call is None:
            return
        request = 2 * call.request.call  # Perfetto drops arrows whose id is not a number
        match event:
            case RpcSent():
                yield _end("s", request, slice_)
            case RpcReplied(copy=False):
                yield _end("s", request + 1, slice_)
            case RpcDelivered(copy=False):
                yield {**_end("f", request, slice_), "bp": "e"}
            case RpcAnswered() if call.reply is not None:
                yield {**_end("f", request + 1, slice_), "bp": "e"}
            case RpcDelivered() if duplicate := self._duplicates.pop((event.call, event.at_ns), None):
                yield {**_end("f", duplicate, slice_), "bp": "e"}


def _end(phase: str, number: int, slice_: Slice) -> Slice:
    what = "duplicate" if number >= _FIRST_DUPLICATE else "reply" if number % 2 else "request"
    return {"ph": phase, "cat": what, "id": number, "name": what, "tid": slice_["tid"], "ts": slice_["ts"]}


def _details(event: Event) -> dict[str, Any]:
    fields = msgspec.to_builtins(event)
    return {key: value for key, value in fields.items() if key not in ("event", "at_ns", "source", "target")}


def _encode(value: Slice) -> str:
    return msgspec.json.encode(value, enc_hook=str).decode()
