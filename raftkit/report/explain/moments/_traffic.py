"""Describes the traffic: which server sent what, how often, and what made it send again."""

from collections.abc import Sequence
from dataclasses import dataclass

from raftkit.model import MS, ExplanationStep, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import is_append, succeeded
from raftkit.trace import Event, RpcAnswered, RpcFailed, RpcReplied, RpcSent
from raftkit.trace.messages import entry_range, message_name

TOP = 5
WORTH = 10
"""A sender with less than a tenth of the busiest sender's traffic is not listed."""
SOON_NS = 1 * MS
"""What is sent so soon after an answer is sent because of it."""

Way = tuple[int, int, str]


@dataclass(slots=True)
class _Stream:
    """Messages of one method from one server to another."""

    count: int = 0
    first_ns: int = 0
    last_ns: int = 0
    bytes: int = 0
    empty: int = 0
    at_once: int = 0
    again: int = 0
    acknowledged: int = 0
    line: int = 0


def busiest(events: Sequence[Event]) -> list[ExplanationStep]:
    """Tell the busiest senders by method and target: their pace, their load, and what triggers them."""
    return [
        ExplanationStep(
            text=f"S{way[0]} → S{way[1]}  until the end: {_text(way, stream)}",
            at_ns=stream.first_ns,
            line=stream.line,
        )
        for way, stream in _busiest_streams(events)
    ]


def _busiest_streams(events: Sequence[Event]) -> list[tuple[Way, _Stream]]:
    streams: dict[Way, _Stream] = {}
    ended: dict[Way, int] = {}
    ends: dict[int, int] = {}  # by call, the last entry that it carries
    for line, event in enumerate(events, 1):
        match event:
            case RpcSent():
                _note(line, event, streams, ended)
                ends[event.call] = (entry_range(event) or (0, 0))[1] if is_append(event.method) else 0
            case RpcReplied() if succeeded(event) and (event.source, event.target, event.method) in streams:
                stream = streams[event.source, event.target, event.method]
                stream.acknowledged = max(stream.acknowledged, ends.get(event.call, 0))
            case RpcAnswered() | RpcFailed():
                ended[event.source, event.target, event.method] = event.at_ns
    top = sorted(streams.items(), key=lambda item: (-item[1].count, item[0]))[:TOP]
    return [(way, stream) for way, stream in top if WORTH * stream.count >= top[0][1].count]


def busiest_way(events: Sequence[Event]) -> Cause:
    """Return what the busiest of them sent, as a cause."""
    streams = _busiest_streams(events)
    if not streams:
        return UNKNOWN
    way, stream = streams[0]
    return Cause(f"From t={seconds(stream.first_ns)} on, S{way[0]} sent S{way[1]} {_text(way, stream)}")


def _note(line: int, event: RpcSent, streams: dict[Way, _Stream], ended: dict[Way, int]) -> None:
    way = event.source, event.target, event.method
    stream = streams.setdefault(way, _Stream(first_ns=event.at_ns, line=line))
    stream.count += 1
    stream.bytes += event.bytes
    stream.last_ns = event.at_ns
    carried = entry_range(event) if is_append(event.method) else None
    stream.empty += carried is not None and carried[1] < carried[0]
    stream.again += carried is not None and carried[0] <= min(carried[1], stream.acknowledged)
    stream.at_once += way in ended and event.at_ns - ended[way] <= SOON_NS


def _text(way: Way, stream: _Stream) -> str:
    _, target, method = way
    parts = [f"{stream.count:,} {message_name(method)}, {stream.bytes:,} bytes"]
    if stream.count > 1:
        parts.append(f"one every {(stream.last_ns - stream.first_ns) / (stream.count - 1) / MS:.1f} ms")
    if stream.empty:
        parts.append(
            "all without entries" if stream.empty == stream.count else f"{stream.empty:,} without entries"
        )
    if 2 * stream.at_once > stream.count:
        parts.append(f"{stream.at_once:,} of them immediately after the previous call had ended")
    if stream.again:
        parts.append(f"{stream.again:,} with entries that S{target} had already acknowledged")
    return "; ".join(parts)
