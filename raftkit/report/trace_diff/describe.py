"""What an event is, in a sentence: ``S2 grants its vote for term 4 to S1``.

An event is described with what came before it: its call, and whether its server is a candidate or a leader already.
"""

from collections import deque

from raftkit.explain.wording import Sentence, sentence_of
from raftkit.trace import Event, RpcAnswered, RpcFailed, RpcSent
from raftkit.trace.calls import Call, CallReader, read_request
from raftkit.trace.servers import Servers, ShownRole

CALLS_KEPT = 50
"""How many ended calls are remembered, because the events just before a difference are shown, too."""


class TraceContext:
    """What the events so far tell about servers and calls."""

    def __init__(self) -> None:
        self.servers = Servers()
        self._reader = CallReader()
        self._ended: deque[Call] = deque(maxlen=CALLS_KEPT)

    def note(self, event: Event) -> int | None:
        """Take in an event; return the server that it shows in a new role or term."""
        call = self._reader.read(event)
        if call is not None and isinstance(event, RpcAnswered | RpcFailed):
            self._ended.append(call)
        return self.servers.read(event, call, self._reader.handling)

    def call_of(self, event: Event) -> Call | None:
        """Return the call of an event, which may lie a little behind or ahead of those that were noted."""
        if type(event) is RpcSent:
            return read_request(event)
        number = getattr(event, "call", -1)
        ended = (call for call in self._ended if call.request.call == number)
        return self._reader.calls.get(number) or next(ended, None)


def describe_event(event: Event, known: TraceContext) -> Sentence:
    """Describe an event, given the events before it. The first request in a new role says that role."""
    call = known.call_of(event)
    if type(event) is RpcSent and call is not None and call.term is not None:
        state, who = known.servers[call.source], f"S{call.source}"
        is_current = call.term >= (state.term or 0)
        if is_current and call.is_from_leader and not state.is_in(ShownRole.LEADER, call.term):
            return Sentence(who, "lead", f"term {call.term}")
        if call.is_vote_request and not call.is_pre_vote and call.term > state.stood_in:
            return Sentence(who, "become", f"a candidate in term {call.term}")
    return sentence_of(event, call)
