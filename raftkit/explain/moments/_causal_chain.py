"""Of all that could have influenced a failure, the events that decided it.

These are the fate of one index (who accepted a command there, who acknowledged it and who applied it), the election of
one term (who stood with which log, who voted and who led), and the crashes of servers that had a part in either.
"""

from raftkit.explain._messages import duplicate_text, entry_text, own_log
from raftkit.explain.cause import FailureContext, at
from raftkit.explain.moments._servers import step_of
from raftkit.model import ExplanationStep
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.trace import (
    Applied,
    Event,
    Persisted,
    RpcDelivered,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    Started,
    StateRead,
)
from raftkit.trace.calls import Call, Handling
from raftkit.trace.causality import past, server_of

LONGEST = 200
"""Moments of a chain; of a longer one the beginning and the end are told."""


def causal_chain(context: FailureContext) -> list[ExplanationStep]:
    """Return what decided the failure, in the order in which it happened."""
    history, chain = context.history, _Chain(context)
    marks = past(history.events, (history.line(end) - 1 for end in context.ends))
    for event, is_marked in zip(history.events, marks, strict=True):
        if is_marked:
            chain.see(event)
    told, half = [chain.moments[line] for line in sorted(chain.moments)], LONGEST // 2
    if len(told) <= LONGEST:
        return told
    left_out = ExplanationStep(text=f"… {len(told) - 2 * half} more …")
    return [*told[:half], left_out, *told[-half:]]


class _Chain:
    def __init__(self, context: FailureContext) -> None:
        self.moments: dict[int, ExplanationStep] = {}  # by line
        self._history, self._index, self._term = context.history, context.index, context.term
        self._is_about_saving = has_trait(context.failure.kind, Trait.UNSAVED)
        self._ends = {id(end) for end in context.ends}
        self._told: set[object] = set()
        self._involved: set[int | None] = set()
        self._announced: dict[int, Call] = {}  # by server, the last request that said the index is committed
        self._crashes: dict[int, ServerCrashed] = {}

    def _say(
        self, event: Event, text: str = "", once: object = None, way: tuple[int, int] | None = None
    ) -> None:
        """Tell an event. Of those with the same ``once``, only the first is told, and those that show the failure."""
        if once is not None and once in self._told and id(event) not in self._ends:
            return
        self._told.add(once)
        self._involved.add(server_of(event))
        self.moments[self._history.line(event)] = step_of(self._history, event, text, way)

    def see(self, event: Event) -> None:
        """Take in the next event of the failure's past."""
        call, handling = self._history.call_of(event), self._history.handling_of(event)
        match event:
            case RpcSent() if call:
                self._sent(call)
            case RpcDelivered() if call:
                if self._index is not None and (call.leader_commit or 0) >= self._index:
                    self._announced[event.target] = call
            case _ if handling and handling.is_accepted:
                self._accepted(handling)
            case Started() if event.accepted and event.index == self._index:
                self._say(event)
            case Applied() if event.index == self._index or id(event) in self._ends:
                if id(event) in self._ends and event.server in self._announced:
                    self._say(self._announced[event.server].request)
                self._say(event)
            case StateRead() if event.leader and event.term == self._term:
                self._say(event, once=("led", event.server))
            case ServerCrashed() if event.server in self._involved:
                self._crashes[event.server] = event
                self._say(event, f"S{event.server} crashed; {self._last_save(event)}")
            case ServerCreated() if crash := self._crashes.pop(event.server, None):
                del self.moments[self._history.line(crash)]  # a crash and its restart are one moment
                self._say(
                    event,
                    f"S{event.server} restarted after its crash at {at(crash)}; {self._last_save(crash)}",
                )

    def _sent(self, call: Call) -> None:
        request, sender, index = call.request, f"S{call.source}", self._index
        if call.term is not None and call.term == self._term:
            if call.is_ballot:
                text = f"{sender} became a candidate in term {call.term}{own_log(call)}"
                self._say(request, text, ("stood", call.source))
            elif call.is_append:
                self._say(request, f"{sender} acted as leader of term {call.term}", ("led", call.source))
        if index is not None and call.is_append:
            if id(request) in self._ends and call.carries(index):
                self._tell_entry(call, index)
            if (call.leader_commit or 0) >= index and "committed" not in self._told:
                text = f"{sender}, leader of term {call.term}, says that index {index} is committed"
                self._say(request, text, "committed")

    def _tell_entry(self, call: Call, index: int) -> None:
        text = f"AppendEntries, term {call.term}: {entry_text(call, index)}"
        self._say(call.request, text, way=(call.source, call.target))

    def _accepted(self, handling: Handling) -> None:
        call, reply, index = handling.call, handling.last_event, self._index
        way, copy = (call.target, call.source), f"; {duplicate_text(handling)}" if handling.is_copy else ""
        if call.is_ballot and call.term == self._term:
            self._say(reply, f"granted the vote, term {call.term}{copy}", ("voted", *way), way)
        once = "acknowledged", call.target, call.term
        if index is not None and call.is_append and call.carries(index) and once not in self._told:
            is_unsaved = self._is_about_saving and not self._history.latest(
                Persisted, call.target, handling.delivery, reply
            )
            unsaved = ", but saved nothing before this answer" if is_unsaved else ""
            self._tell_entry(call, index)
            self._say(reply, f"acknowledged index {index}, term {call.term}{unsaved}{copy}", once, way)

    def _last_save(self, crash: ServerCrashed) -> str:
        save = self._history.latest(Persisted, crash.server, before=crash)
        return (
            f"its last save was at {at(save)} ({save.state_bytes} bytes)"
            if save
            else "it had never saved anything"
        )
