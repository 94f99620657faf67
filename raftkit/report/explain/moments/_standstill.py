"""The story of a server that stands still or broke: what it did last, and which messages it left unanswered."""

from collections.abc import Mapping, Sequence

from raftkit.model import SECOND, US, ExplanationStep
from raftkit.report.explain._messages import reply_text, request_text
from raftkit.text import short_repr
from raftkit.trace import (
    Applied,
    Event,
    Logged,
    Persisted,
    Raised,
    RpcAnswered,
    RpcDelivered,
    RpcFailed,
    RpcReplied,
    RpcSent,
    SnapshotTaken,
    Started,
)
from raftkit.trace.causality import server_of
from raftkit.trace.messages import message_name

MOST = 5
"""Deeds of the server that are told."""
RECENT_NS = SECOND
"""What it did longer ago had no part in it."""


def standstill(events: Sequence[Event], server: int, end: int) -> list[ExplanationStep]:
    """Tell the last deeds of a server, and the messages to it that were never answered.

    Args:
        end: Number of the last event that the server still acted on.
    """
    arrived = {event.call for event in events if type(event) is RpcDelivered}
    deeds: list[ExplanationStep] = []
    sent: dict[int, RpcSent] = {}
    replies: dict[int, RpcReplied] = {}
    unanswered: dict[int, tuple[int, RpcDelivered]] = {}
    for line, event in enumerate(events, 1):
        if type(event) is RpcSent:
            sent[event.call] = event
            if event.call not in arrived:
                continue  # a lost message led to nothing
        elif type(event) is RpcDelivered and event.target == server:
            unanswered[event.call] = line, event
        elif type(event) is RpcReplied:
            unanswered.pop(event.call, None)
            replies[event.call] = event
        if server_of(event) == server and (
            text := _deed(event) or (line == end + 1 and _news(event, replies))
        ):
            if deeds and deeds[-1].text == text:
                deeds.pop()  # what it says again and again is told once
            deeds.append(ExplanationStep(text=text, at_ns=event.at_ns, line=line))
    recent = [deed for deed in deeds[-MOST:] if (deed.at_ns or 0) >= events[end].at_ns - RECENT_NS]
    return sorted([*recent, *_waiting(list(unanswered.values()), sent)], key=lambda moment: moment.line)


def breakdown(events: Sequence[Event], server: int) -> list[ExplanationStep]:
    """Tell the same of a server whose code raised, and the last answer or failure that it heard of."""
    for number in range(len(events) - 1, -1, -1):
        if server_of(events[number]) == server and type(events[number]) is not Raised:
            return standstill(events, server, number)
    return []


def _news(event: Event, replies: Mapping[int, RpcReplied]) -> str:
    """What a caller hears; empty for any other event."""
    match event:
        case RpcAnswered():
            said = reply_text(replies[event.call]) if event.call in replies else ""
            return (
                f"S{event.target} → S{event.source}  the answer to {message_name(event.method)} arrives{said}"
            )
        case RpcFailed():
            failed = f"{message_name(event.method)} to S{event.target} failed ({event.why})"
            return f"S{event.source}: {failed}, so call() returns None"
    return ""


def _deed(event: Event) -> str:
    """What a server did by itself; empty for what was done to it."""
    match event:
        case Applied():
            what = f"applied {short_repr(event.command)} at index {event.index}"
            return f"S{event.server} {what}: put() has given it to the service"
        case SnapshotTaken():
            called = f"its service called snapshot({event.index}, ...)"
            return f"S{event.server}: {called}, and takes nothing from apply_ch until this call returns"
        case Started() if event.accepted:
            what = f"accepted {short_repr(event.command)} at index {event.index}"
            return f"S{event.server} {what}, term {event.term}"
        case RpcReplied():
            return f"S{event.target} → S{event.source}  answered {message_name(event.method)}"
        case RpcSent():
            return f"S{event.source} → S{event.target}  {message_name(event.method)}"
        case Logged():
            text = f"printed {event.text}" if event.topic == "PRNT" else f"logged {event.topic}: {event.text}"
            return f"S{event.server} {text}"
    return ""


def last_deed(events: Sequence[Event], server: int) -> int | None:
    """The number of the last thing that a server did by itself; None if it never did anything."""
    for number in range(len(events) - 1, -1, -1):
        if server_of(events[number]) == server and _deed(events[number]):
            return number
    return None


def last_news(events: Sequence[Event], server: int, until_ns: int) -> int | None:
    """The number of the last event of a server up to a moment, other than a save."""
    until_us = until_ns // US
    for number in range(len(events) - 1, -1, -1):
        event = events[number]
        if event.at_ns // US <= until_us and server_of(event) == server and type(event) is not Persisted:
            return number
    return None


def _waiting(calls: list[tuple[int, RpcDelivered]], sent: dict[int, RpcSent]) -> list[ExplanationStep]:
    """The first message that was left unanswered, and how many came after it."""
    if not calls:
        return []
    line, first = calls[0]
    more = f"; {len(calls) - 1} later messages were not answered either" if len(calls) > 1 else ""
    what = f"{request_text(sent[first.call])}; it arrived, but was never answered{more}"
    text = f"S{first.source} → S{first.target}  {what}"
    return [ExplanationStep(text=text, at_ns=first.at_ns, line=line)]
