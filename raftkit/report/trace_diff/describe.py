"""What an event is, in a sentence: ``S2 grants its vote for term 4 to S1``.

An RPC is described with what came before it: its caller and target, and whether there is a candidate or
a leader already.
"""

from collections import deque
from typing import Any

from raftkit.explain.value_text import format_value
from raftkit.report.log_view.event_texts import Sentence, event_texts
from raftkit.report.log_view.roles import CANDIDATE, LEADER, Roles, TermAndRole
from raftkit.report.log_view.rpc_texts import (
    APPEND,
    SNAPSHOT,
    VOTE,
    duplicate_text,
    number,
    plain_fields,
    plain_name,
)
from raftkit.support.text import sanitize_line
from raftkit.trace import (
    Event,
    RpcAnswered,
    RpcDelayed,
    RpcDelivered,
    RpcDropped,
    RpcDuplicated,
    RpcFailed,
    RpcReplied,
    RpcSent,
    ServerCrashed,
)
from raftkit.trace.causality import remember
from raftkit.trace.messages import entry_range

NETWORK = "the network"
CALLS_KEPT = 50
"""How many ended calls are remembered, because the events just before a difference are shown, too."""


class TraceContext:
    """What the events so far tell about roles and calls under way."""

    def __init__(self) -> None:
        self.states: dict[int, TermAndRole] = {}
        self.calls: dict[int, RpcSent] = {}
        self.duplicated: dict[int, RpcDuplicated] = {}
        self._roles = Roles()
        self._done: deque[int] = deque()

    def note(self, event: Event) -> None:
        """Take in an event."""
        if change := self._roles.note(event):
            server, self.states[server] = change
        if type(event) is ServerCrashed:
            self.states.pop(event.server, None)
        elif type(event) is RpcSent:
            self.calls[event.call] = event
        elif type(event) is RpcDuplicated:
            remember(self.duplicated, event.call, event)
        elif isinstance(event, RpcAnswered | RpcFailed):
            self._done.append(event.call)
            if len(self._done) > CALLS_KEPT:
                self.calls.pop(self._done.popleft(), None)


def describe_event(event: Event, known: TraceContext) -> Sentence:
    """Describe an event, given the events before it."""
    match event:
        case RpcSent():
            return _sent(event, known)
        case RpcDelivered(copy=True) | RpcReplied(copy=True):
            original = known.duplicated.get(event.call)
            what = _call_text(event)
            what = f"a {duplicate_text(what, original.at_ns)}" if original else f"a late {what}"
            if type(event) is RpcReplied:
                return Sentence(f"S{event.target}", "answer", f"{what} with {format_value(event.reply)}")
            return Sentence(NETWORK, "deliver", what)
        case RpcReplied():
            return _replied(event, known)
        case RpcDelivered():
            return Sentence(NETWORK, "deliver", _call_text(event))
        case RpcDropped():
            return Sentence(NETWORK, "lose", f"the {sanitize_line(event.lost)} of {_call_text(event)}")
        case RpcDelayed():
            call = known.calls.get(event.call)
            held = "the request of" if event.held == "request" else "the reply to"
            return Sentence(NETWORK, "hold back", f"{held} {_call_text(call)}" if call else "a message")
        case RpcDuplicated():
            return Sentence(NETWORK, "duplicate", f"the request of {_call_text(event)}")
        case RpcAnswered():
            return Sentence(NETWORK, "deliver", f"the reply to {_call_text(event)}")
        case RpcFailed():
            return Sentence(
                NETWORK, "report", f"the failure of {_call_text(event)} ({sanitize_line(event.why)})"
            )
    texts = event_texts(event)
    assert texts is not None, f"{type(event).__name__} has no text"
    return texts[1]


def _call_text(event: Any) -> str:
    return f"{sanitize_line(event.method)} from S{event.source} to S{event.target}"


def _sent(event: RpcSent, known: TraceContext) -> Sentence:
    kind, fields = plain_name(event.method), plain_fields(event.args)
    term, who, whom = number(fields, "term"), f"S{event.source}", f"S{event.target}"
    if term is None or kind not in (VOTE, APPEND, SNAPSHOT):
        return Sentence(who, "call", f"{sanitize_line(event.method)} of {whom}: {format_value(event.args)}")
    before = known.states.get(event.source, TermAndRole())
    if kind == VOTE:
        if before != TermAndRole(term, CANDIDATE):
            return Sentence(who, "become", f"a candidate in term {term}")
        return Sentence(who, "ask", f"{whom} for its vote in term {term}")
    if before != TermAndRole(term, LEADER):
        return Sentence(who, "lead", f"term {term}")
    return Sentence(who, "send", f"{whom} {_load(event)}")


def _load(event: RpcSent) -> str:
    """What a leader's message brings: ``entries 8 to 9 in term 4``."""
    kind, fields = plain_name(event.method), plain_fields(event.args)
    term = number(fields, "term")
    if kind == SNAPSHOT:
        return f"a snapshot up to {number(fields, 'lastincludedindex', 'snapshotindex')} of term {term}"
    first, last = entry_range(event) or (0, -1)
    if last < first:
        return f"a heartbeat of term {term}"
    return f"entry {first} in term {term}" if first == last else f"entries {first} to {last} in term {term}"


def _replied(event: RpcReplied, known: TraceContext) -> Sentence:
    kind, fields = plain_name(event.method), plain_fields(event.reply)
    who, caller = f"S{event.target}", f"S{event.source}"
    call = known.calls.get(event.call)
    answer = fields.get("votegranted", fields.get("granted", fields.get("success")))
    if call is None or type(answer) is not bool or kind not in (VOTE, APPEND):
        what = f"{sanitize_line(event.method)} of {caller} with {format_value(event.reply)}"
        return Sentence(who, "answer", what)
    if kind == VOTE:
        what = f"its vote for term {number(plain_fields(call.args), 'term')} to {caller}"
        return Sentence(who, "grant" if answer else "refuse", what)
    return Sentence(who, "accept" if answer else "refuse", f"{_load(call)} from {caller}")
