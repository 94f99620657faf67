"""Of all that could have influenced a failure, the events that decided it.

These are the fate of one index (who accepted a command there, who acknowledged it and who applied it), the election of
one term (who was a candidate with which log, who voted and who led), and the crashes of servers that had a part
in either.

An event on another server counts only if messages connect it to the failure, and one before a crash only if it
affected the saved state. The *key* events tell the failure in short: the violation, the messages that it came from, and
where it showed.
"""

from collections.abc import Iterable, Iterator, Sequence

from raftkit.explain.cause import Cause, FailureContext, at
from raftkit.explain.from_trace.votes import first_claims
from raftkit.explain.moments._servers import step_of
from raftkit.explain.value_text import entry_text
from raftkit.explain.wording import candidate_log_text, duplicate_text
from raftkit.model import MS, ExplanationStep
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
    TestEnded,
)
from raftkit.trace.calls import Call, Handling
from raftkit.trace.causality import past, server_of
from raftkit.trace.history import RunHistory

LONGEST = 200
"""Moments of a chain; of a longer one the beginning and the end are told."""
MOST = 8
"""More cannot be taken in at a glance."""
ENOUGH = 6
"""Where the violation is known, the story adds no more."""
REACTION_NS = 100 * MS
"""Within this time a server acts on a message."""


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
    """Is shown the events of a failure's past in their order, and keeps those that are worth telling.

    Attributes:
        moments: These events with their texts, by line.
    """

    def __init__(self, context: FailureContext) -> None:
        self.moments: dict[int, ExplanationStep] = {}
        self._history, self._index, self._term = context.history, context.index, context.term
        self._is_about_saving = has_trait(context.failure.kind, Trait.UNSAVED)
        self._ends = {id(end) for end in context.ends}
        self._told_facts: set[object] = set()
        self._involved: set[int | None] = set()  # the servers that have a moment so far
        self._announced: dict[int, Call] = {}  # by server, the last request that said the index is committed
        self._crashes: dict[int, ServerCrashed] = {}  # by server, until it restarts

    def see(self, event: Event) -> None:
        """Take in the next event of the failure's past."""
        if call := self._history.call_of(event):
            self._see_message(event, call)
        elif isinstance(event, ServerCrashed | ServerCreated):
            self._see_crash_or_start(event)
        elif type(event) is Applied:
            self._see_applied(event)
        elif type(event) is Started and event.accepted and event.index == self._index:
            self._say(event)
        elif type(event) is StateRead and event.leader and event.term == self._term:
            self._say(event, fact=("led", event.server))

    def _say(
        self, event: Event, text: str = "", fact: object = None, way: tuple[int, int] | None = None
    ) -> None:
        """Tell an event. Of those that show one ``fact``, only the first is told, and those that show the failure."""
        is_old_news = fact is not None and fact in self._told_facts
        if is_old_news and not self._shows_failure(event):
            return
        self._told_facts.add(fact)
        self._involved.add(server_of(event))
        self.moments[self._history.line(event)] = step_of(self._history, event, text, way)

    def _shows_failure(self, event: Event) -> bool:
        return id(event) in self._ends

    def _see_applied(self, event: Applied) -> None:
        """Tell who applied the index. Where that is the failure, also tell which request called it committed."""
        if self._shows_failure(event) and event.server in self._announced:
            self._say(self._announced[event.server].request)
        if self._shows_failure(event) or event.index == self._index:
            self._say(event)

    def _see_crash_or_start(self, event: ServerCrashed | ServerCreated) -> None:
        """Tell the crash of a server that has had a part so far. A crash and its restart become one moment."""
        if isinstance(event, ServerCrashed):
            if event.server in self._involved:
                self._crashes[event.server] = event
                self._say(event, f"S{event.server} crashed; {self._last_save_text(event)}")
        elif crash := self._crashes.pop(event.server, None):
            del self.moments[self._history.line(crash)]
            text = f"S{event.server} restarted after its crash at {at(crash)}; {self._last_save_text(crash)}"
            self._say(event, text)

    def _see_message(self, event: Event, call: Call) -> None:
        """Take in a request that is sent or arrives, or a reply that says yes. Refusals decide nothing."""
        if type(event) is RpcSent:
            self._see_request_in_term(call)
            self._see_request_about_index(call)
        elif type(event) is RpcDelivered:
            if self._index is not None and (call.leader_commit or 0) >= self._index:
                self._announced[event.target] = call
        elif (handling := self._history.handling_of(event)) and handling.is_accepted:
            self._see_vote(handling)
            self._see_acknowledgement(handling)

    def _see_request_in_term(self, call: Call) -> None:
        """Tell once for each server that it was a candidate, and that it led, in the term of the story."""
        if self._term is None or call.term != self._term:
            return
        if call.is_ballot:
            text = f"S{call.source} became a candidate in term {call.term}{candidate_log_text(call)}"
            self._say(call.request, text, ("candidate", call.source))
        elif call.is_append:
            self._say(
                call.request, f"S{call.source} acted as leader of term {call.term}", ("led", call.source)
            )

    def _see_request_about_index(self, call: Call) -> None:
        """Tell the first request that calls the index committed, and one with its entry at which the failure shows."""
        index = self._index
        if index is None or not call.is_append:
            return
        if self._shows_failure(call.request) and call.carries(index):
            self._tell_entry(call, index)
        if (call.leader_commit or 0) >= index and "committed" not in self._told_facts:
            text = f"S{call.source}, leader of term {call.term}, says that index {index} is committed"
            self._say(call.request, text, "committed")

    def _see_vote(self, handling: Handling) -> None:
        """Tell a granted vote of the term that the story follows, once for each voter and candidate."""
        call = handling.call
        if call.is_ballot and call.term == self._term:
            way, text = (
                (call.target, call.source),
                f"granted the vote, term {call.term}{_duplicate_note(handling)}{self._lateness_text(handling)}",
            )
            self._say(handling.last_event, text, ("voted", *way), way)

    def _lateness_text(self, vote: Handling) -> str:
        """Say so if a vote cannot have counted, because its candidate led before it had got the reply."""
        call = vote.call
        claim = first_claims(self._history, call.term or 0).get(call.source)
        if claim is None or (call.answer and self._history.is_before(call.answer, claim)):
            return ""
        return f"; it had not arrived when S{call.source} became the leader"

    def _see_acknowledgement(self, handling: Handling) -> None:
        """Tell for each follower and term the first accepted request with the entry at the index, and its reply."""
        call, reply, index = handling.call, handling.last_event, self._index
        fact = "acknowledged", call.target, call.term
        if index is None or not (call.is_append and call.carries(index)) or fact in self._told_facts:
            return
        text = f"acknowledged index {index}, term {call.term}"
        if self._is_about_saving and not self._history.latest(
            Persisted, call.target, handling.delivery, reply
        ):
            text += ", but persisted nothing before this reply"
        self._tell_entry(call, index)
        self._say(reply, text + _duplicate_note(handling), fact, (call.target, call.source))

    def _tell_entry(self, call: Call, index: int) -> None:
        text = f"AppendEntries, term {call.term}: {entry_text(call, index)}"
        self._say(call.request, text, way=(call.source, call.target))

    def _last_save_text(self, crash: ServerCrashed) -> str:
        save = self._history.latest(Persisted, crash.server, before=crash)
        if save is None:
            return "it had never persisted anything"
        return f"its last save was at {at(save)} ({save.state_bytes} bytes)"


def _duplicate_note(handling: Handling) -> str:
    """Return the note that a reply is to a duplicate or to a late request; empty if it is not."""
    return f"; {duplicate_text(handling)}" if handling.is_duplicate else ""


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
