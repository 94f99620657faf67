"""The story of a server that stands still or broke: what it did last, and which messages it left unanswered."""

from raftkit.explain.moments._servers import step_of
from raftkit.explain.wording import duplicate_text, request_text
from raftkit.model import SECOND, ExplanationStep
from raftkit.trace import (
    Applied,
    Event,
    Logged,
    Raised,
    RpcAnswered,
    RpcFailed,
    RpcReplied,
    RpcSent,
    SnapshotTaken,
    Started,
)
from raftkit.trace.calls import Handling
from raftkit.trace.run_history import RunHistory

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
    told = _last_steps(history, own, end or own[-1])
    unanswered = [each for event in own if (each := history.handling_of(event)) and each.reply is None]
    if unanswered:
        told.append(_unanswered_step(history, unanswered))
    return sorted(told, key=lambda moment: moment.line)


def _last_steps(history: RunHistory, own: list[Event], end: Event) -> list[ExplanationStep]:
    """Return a server's last few steps from a second before ``end`` on. What it repeats is told once."""
    told: list[ExplanationStep] = []
    for event in own:
        if event.at_ns < end.at_ns - RECENT_NS or not _is_worth_telling(history, event, is_end=event is end):
            continue
        step = _step(history, event)
        if told and told[-1].text == step.text:
            told.pop()
        told.append(step)
    return told[-MOST:]


def _is_worth_telling(history: RunHistory, event: Event, *, is_end: bool) -> bool:
    """Whether an event is an action of a server, or else the very answer or failed call after which it stopped."""
    call = history.call_of(event)
    if type(event) is RpcSent and call and not call.handlings:
        return False  # a lost message led to nothing
    if type(event) is Started:
        return event.accepted
    ends_a_call = call is not None and isinstance(event, RpcAnswered | RpcFailed)
    return isinstance(event, ACTIONS) or (is_end and ends_a_call)


def _step(history: RunHistory, event: Event) -> ExplanationStep:
    """Return an event as a moment. For snapshot(), add what makes it a usual part of a deadlock."""
    if type(event) is not SnapshotTaken:
        return step_of(history, event)
    called = f"its service called snapshot({event.index}, ...)"
    text = f"S{event.server}: {called}, and reads nothing from apply_ch until this call returns"
    return step_of(history, event, text)


def _unanswered_step(history: RunHistory, unanswered: list[Handling]) -> ExplanationStep:
    """Tell the first request whose handler never returned, and how many more there were."""
    first, call = unanswered[0], unanswered[0].call
    text = f"{request_text(call)}; it arrived, but was never answered"
    if first.is_duplicate:
        text += f"; {duplicate_text(first)}"
    if len(unanswered) > 1:
        text += f"; {len(unanswered) - 1} later messages were not answered either"
    return step_of(history, first.delivery, text, (call.source, call.target))
