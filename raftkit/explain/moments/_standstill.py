"""The story of a server that stands still or broke: what it did last, and which messages it left unanswered."""

from raftkit.explain._messages import duplicate_text, request_text
from raftkit.explain.history import RunHistory
from raftkit.explain.moments._servers import step_of
from raftkit.model import SECOND, ExplanationStep
from raftkit.trace import (
    Applied,
    Event,
    Logged,
    Raised,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    SnapshotTaken,
    Started,
)

ACTIONS = (Applied, SnapshotTaken, RpcReplied, RpcSent, Logged)
"""What a server does by itself."""
MOST = 5
RECENT_NS = SECOND
"""What it did longer ago had no part in it."""


def standstill(history: RunHistory, server: int, end: Event | None) -> list[ExplanationStep]:
    """Tell the last steps of a server up to ``end`` or its exception, and the requests that it never answered."""
    own = [event for event in history.of(server) if type(event) is not Raised]
    if not own:
        return []
    end = end or own[-1]
    told: list[ExplanationStep] = []
    for event in own:
        if (
            event.at_ns >= end.at_ns - RECENT_NS
            and (step := _step(history, event, event is end))
            and step.text
        ):
            if told and told[-1].text == step.text:
                told.pop()  # what it says again and again is told once
            told.append(step)
    waiting = [each for event in own if (each := history.handling_of(event)) and each.reply is None]
    told = told[-MOST:]
    if waiting:
        first, call = waiting[0], waiting[0].call
        text = f"{request_text(call)}; it arrived, but was never answered"
        text += f"; {duplicate_text(first)}" if first.is_copy else ""
        text += f"; {len(waiting) - 1} later messages were not answered either" if len(waiting) > 1 else ""
        told.append(step_of(history, first.delivery, text, (call.source, server)))
    return sorted(told, key=lambda moment: moment.line)


def _step(history: RunHistory, event: Event, is_last: bool) -> ExplanationStep | None:
    call = history.call_of(event)
    if type(event) is SnapshotTaken:
        called = f"its service called snapshot({event.index}, ...)"
        return step_of(
            history,
            event,
            f"S{event.server}: {called}, and takes nothing from apply_ch until this call returns",
        )
    if type(event) is RpcSent and call and not call.handlings:
        return None  # a lost message led to nothing
    is_news = is_last and call is not None and type(event) is not RpcDelivered
    is_action = isinstance(event, ACTIONS) or (type(event) is Started and event.accepted)
    return step_of(history, event) if is_action or is_news else None
