"""The few events that tell a failure in short: the wrong step, the messages that it came from, and where it showed."""

from collections.abc import Iterable, Iterator, Sequence

from raftkit.explain.cause import Cause, FailureContext
from raftkit.explain.history import RunHistory
from raftkit.model import MS, ExplanationStep
from raftkit.trace import Event, RpcDelivered, TestEnded
from raftkit.trace.causality import server_of

MOST = 8
"""More cannot be taken in at a glance."""
ENOUGH = 6
"""Where the wrong step is known, the story adds no more."""
REACTION_NS = 100 * MS
"""Within this time a server acts on a message."""


def key_lines(context: FailureContext, cause: Cause, moments: Sequence[ExplanationStep]) -> tuple[int, ...]:
    """Choose the events: those of the cause first, then those that show the failure, then the end of the story."""
    history, step = context.history, cause.step
    chosen = list(with_requests(history, cause.events))
    if cause.rule is None or not chosen:
        chosen += [*(_prompt(history, step) if step else ()), *with_requests(history, context.ends[-1:])]
    story = [history.events[moment.line - 1] for moment in reversed(moments) if moment.line]
    lines = dict.fromkeys(history.line(event) for event in chosen if type(event) is not TestEnded)
    for event in story:
        if step is None or (len(lines) < ENOUGH and server_of(event) == server_of(step)):
            lines[history.line(event)] = None
    return tuple(sorted(list(lines)[:MOST] or map(history.line, chosen)))


def with_requests(history: RunHistory, events: Iterable[Event]) -> Iterator[Event]:
    """Yield events, and the request for each delivery, reply or answer among them."""
    for event in events:
        yield event
        if call := history.call_of(event):
            yield call.request


def _prompt(history: RunHistory, step: Event) -> Iterator[Event]:
    """The request on which a server may have acted, if its step is no reply."""
    server = server_of(step)
    if server is not None and history.handling_of(step) is None:
        delivery = history.latest(RpcDelivered, server, before=step)
        if delivery and step.at_ns - delivery.at_ns <= REACTION_NS and (call := history.call_of(delivery)):
            yield call.request
