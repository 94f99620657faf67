"""In which term a server proves itself to be, by what it says and does.

A request may have been made long before it is sent, and a refusal may echo the term of its request. Neither is taken
for more than it says.
"""

import msgspec

from raftkit.trace._events import Event, RpcReplied, RpcSent, Started, StateRead
from raftkit.trace.calls import Call, Handling
from raftkit.trace.messages import message_name


class TermEvidence(msgspec.Struct, frozen=True, gc=False):
    """A server was in a term.

    Attributes:
        by: The event that shows it.
        words: What it did, to be completed from the event.
        is_promise: Whether others build on it: a vote, an acknowledgement, or that it leads.
    """

    server: int
    term: int
    by: Event
    words: str
    is_promise: bool = False

    @property
    def action(self) -> str:
        """By what it showed that, in words: ``became a candidate``."""
        message = message_name(self.by.method) if isinstance(self.by, RpcSent | RpcReplied) else ""
        return self.words.format(self.by, message=message)


def term_shown(event: Event, call: Call | None, handling: Handling | None) -> TermEvidence | None:
    """Return what an event proves about a server's term. ``call`` and ``handling`` are those of the event."""
    if type(event) is RpcSent:
        return None if call is None else _by_request(event, call)
    if type(event) is RpcReplied:
        return None if handling is None else _by_reply(event, handling)
    if type(event) is StateRead:
        words = "answered get_state() as leader" if event.leader else "answered get_state()"
        return TermEvidence(event.server, event.term, event, words)
    if type(event) is Started and event.accepted:
        return TermEvidence(event.server, event.term, event, "accepted a command")
    return None


def _by_request(event: RpcSent, call: Call) -> TermEvidence | None:
    if call.leadership is not None:
        return TermEvidence(call.source, call.leadership[1], event, "sent {message} as leader", True)
    if call.ballot is not None:
        return TermEvidence(call.source, call.ballot.term, event, "became a candidate")
    return None


def _by_reply(event: RpcReplied, handling: Handling) -> TermEvidence | None:
    call, term = handling.call, handling.reply_term
    if term is None or call.term is None or not (call.leadership or call.ballot):
        return None  # a PreVote or a probe shows nothing, nor does its reply
    if term > call.term:  # the caller reads a higher term as a refusal, whatever else the reply says
        return TermEvidence(call.target, term, event, "answered an older {message}")
    if term < call.term:
        # Some Rafts fill in the reply before they adopt the request's term. They were in the reply's term then.
        # But 0 may be a field that was never set, and some refusals carry the term of a log entry.
        is_own_term = term > 0 and (call.is_snapshot or handling.is_accepted)
        return TermEvidence(call.target, term, event, "answered {message}") if is_own_term else None
    if not handling.is_accepted:
        return None
    words = "voted for server {0.source}" if call.ballot else "accepted server {0.source} as leader"
    return TermEvidence(call.target, term, event, words, True)
