"""Any event in words, whether it is a part of a call or not."""

import sys

from raftkit.explain.wording._calls import CallEvent, call_event_text, call_sentence
from raftkit.explain.wording._sentence import Sentence
from raftkit.explain.wording._steps import word_step
from raftkit.trace import Event, OperationCalled, OperationReturned, RpcFailed
from raftkit.trace.calls import Call, Handling

NO_CLERKS = sys.maxsize


def event_text(
    event: Event,
    call: Call | None,
    handling: Handling | None,
    *,
    is_past: bool = False,
    servers: int = NO_CLERKS,
) -> str:
    """Return an event as a whole line.

    Args:
        call: The call that the event belongs to, if any.
        handling: The run of a handler that it begins or ends, if any.
        is_past: Whether to say ``S1 applied``, and not ``S1 applies``.
        servers: How many servers there are, if the machines after them are those of clerks.
    """
    if call is not None and isinstance(event, CallEvent):
        text = call_event_text(event, call, handling, servers)
        # Only explanations, which are in the past, are put into Go's words later. A page cannot name Python's value.
        return f"{text}, so call() returns None" if is_past and type(event) is RpcFailed else text
    sentence = sentence_of(event, call)
    if isinstance(event, OperationCalled | OperationReturned):
        sentence = sentence._replace(who=_client(event, servers))
    return sentence.in_past if is_past else str(sentence)


def sentence_of(event: Event, call: Call | None) -> Sentence:
    """Return who does what at an event."""
    return call_sentence(event, call) if isinstance(event, CallEvent) else word_step(event).sentence


def brief_text(event: Event, servers: int = NO_CLERKS) -> str:
    """Return an event that is no part of a call in brief. Only a client's name is in it, not a server's."""
    brief = word_step(event).brief
    return (
        f"{_client(event, servers)} {brief}"
        if isinstance(event, OperationCalled | OperationReturned)
        else brief
    )


def _client(event: OperationCalled | OperationReturned, servers: int) -> str:
    return f"client {event.client}" if servers == NO_CLERKS else f"C{event.client}"
