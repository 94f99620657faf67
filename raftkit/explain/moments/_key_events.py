"""The few events that tell a failure in short: the violation, the messages that it came from, and where it showed."""

from collections.abc import Iterable, Iterator, Sequence

from raftkit.explain.cause import Cause, FailureContext
from raftkit.model import MS, ExplanationStep
from raftkit.trace import Event, RpcDelivered, TestEnded
from raftkit.trace.causality import server_of
from raftkit.trace.run_history import RunHistory

MOST = 8
"""More cannot be taken in at a glance."""
ENOUGH = 6
"""Where the violation is known, the story adds no more."""
REACTION_NS = 100 * MS
"""Within this time a server acts on a message."""


def key_lines(context: FailureContext, cause: Cause, moments: Sequence[ExplanationStep]) -> tuple[int, ...]:
    """Choose the events: those of the cause first, then those that show the failure, then the end of the story.

    If the violation is known, the story adds only a few events, and only of the server that took that step.
    """
    history, step = context.history, cause.step
    essential = _essential_events(context, cause)
    lines = dict.fromkeys(history.line(event) for event in essential if type(event) is not TestEnded)
    for line in (moment.line for moment in reversed(moments) if moment.line):
        server = server_of(history.events[line - 1])
        if step is None or (len(lines) < ENOUGH and server == server_of(step)):
            lines[line] = None
    chosen = list(lines)[:MOST] or map(
        history.line, essential
    )  # the end of the test, if there is nothing else
    return tuple(sorted(chosen))


def _essential_events(context: FailureContext, cause: Cause) -> list[Event]:
    """Return the cause's events. Unless it is about a rule of its own, add what led to it and where the check fired."""
    history = context.history
    events = list(with_requests(history, cause.events))
    stands_alone = bool(events) and cause.rule is not None
    if not stands_alone:
        if cause.step:
            events += _prompt(history, cause.step)
        events += with_requests(history, context.ends[-1:])
    return events


def with_requests(history: RunHistory, events: Iterable[Event]) -> Iterator[Event]:
    """Yield events, and the request for each delivery, reply or answer among them."""
    for event in events:
        yield event
        if call := history.call_of(event):
            yield call.request


def _prompt(history: RunHistory, step: Event) -> list[Event]:
    """Return the request that reached a server just before a step, which it may have acted on. A reply has its own."""
    server = server_of(step)
    if server is None or history.handling_of(step) is not None:
        return []
    delivery = history.latest(RpcDelivered, server, before=step)
    if delivery is None or step.at_ns - delivery.at_ns > REACTION_NS:
        return []
    call = history.call_of(delivery)
    return [call.request] if call else []
