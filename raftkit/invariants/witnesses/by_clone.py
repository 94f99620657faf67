"""Asks a clone of a server about the save that follows a step. ``trace/clones.py`` has the questions."""

from collections import Counter
from functools import cached_property

from raftkit.invariants.violation import SaveTrial, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import seconds
from raftkit.model.evidence import Promise, PromiseKind
from raftkit.trace import Event, Persisted, RpcReplied, ServerCrashed, ServerCreated
from raftkit.trace.calls import Handling
from raftkit.trace.clones import SILENCE, Clones, CloneTrial, Testimony
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import is_piece_of_snapshot

MOST_CLONES = 8
"""For one kind of step in one run. A clone takes about 40 ms."""


class CloneWitness:
    """Starts clones of the servers of one run, and remembers what they have said."""

    def __init__(self, trace: RunHistory, clones: Clones | None, *, empty_index: int) -> None:
        self._trace = trace
        self._clones = clones
        self._empty_index = empty_index
        self._said: dict[tuple[Promise, int], Testimony] = {}
        self._started = Counter[ViolationKind]()
        self._cleared: set[object] = set()

    @cached_property
    def _trial(self) -> CloneTrial | None:
        first_ballot = next((call.request for call in self._trace.calls if call.is_ballot), None)
        if self._clones is None or first_ballot is None or self._trace.has_files:
            return None
        names = self._trace.reader.elections.names
        return CloneTrial(self._clones, first_ballot, self._trace.quorum.members, names, self._empty_index)

    def _ask(self, kind: ViolationKind, promise: Promise, line: int) -> Testimony:
        if (
            self._trial is not None
            and self._trace.all(Persisted)
            and (promise, line) not in self._said
            and self._started[kind] < MOST_CLONES
        ):
            self._started[kind] += 1
            self._said[promise, line] = self._trial.testimony(promise, line)
        return self._said.get((promise, line), SILENCE)

    def of_save(self, violation: Violation, trial: SaveTrial, *, only_unsafe: bool = False) -> str:
        """Say how a disk lacks what was promised. A clone that keeps a promise clears all steps of the same code."""
        promise = trial.promise
        if self.has_cleared(violation, trial):
            return ""
        testimony = self._ask(violation.kind, promise, trial.line)
        if testimony.is_kept:
            self._cleared.add(_code_of(violation, promise))
        elif testimony.is_kept is None and promise.is_plainly_unsaved:
            if only_unsafe and promise.kind is PromiseKind.VOTE:
                return ""  # a server that abstains after a restart need not save its vote
            return f"S{promise.server} persisted nothing between receiving this change and sending its own message"
        return testimony.text

    @cached_property
    def grants_free_vote(self) -> bool:
        """Whether a clone of a new server votes in a term in which it is already."""
        first = self._trace.all(ServerCreated)[0]
        return self._trial is not None and self._trial.grants_free_vote(first.server, self._trace.line(first))

    def has_cleared(self, violation: Violation, trial: SaveTrial) -> bool:
        """Whether a clone has kept its promise after a step of the same code."""
        return _code_of(violation, trial.promise) in self._cleared

    def of_log(self, violation: Violation) -> str:
        """Say how the first save after a step lacks an entry that its server has acknowledged.

        The last save before the step must not lack one already. Otherwise the clone would show some other mistake.
        """
        server, line = violation.at.server, violation.step.place.line
        later_line = self._line_when_saved_and_answered(server, line)
        promise = self._owed_entry(server, later_line)
        if promise is None:
            return ""
        text = self._ask(violation.kind, promise, later_line).text
        earlier_line = violation.at.line
        earlier_promise = self._owed_entry(server, earlier_line)
        if not text or (
            earlier_promise and not self._ask(violation.kind, earlier_promise, earlier_line).is_kept
        ):
            return ""
        at_ns = self._trace.events[later_line - 1].at_ns
        return f"at t={seconds(at_ns)}, {text}, which S{server} had acknowledged"

    def _line_when_saved_and_answered(self, server: int, line: int) -> int:
        """Return where a server has next replied to a leader, and has saved. It may cut, save, append and save."""
        saved_line = answered_line = 0
        for event in self._trace.of(server):
            if (own_line := self._trace.line(event)) < line:
                continue
            if type(event) is ServerCrashed:
                break
            if type(event) is Persisted:
                saved_line = saved_line or own_line
            elif self._is_reply_to_leader(event):
                answered_line = answered_line or own_line
            if saved_line and answered_line:
                break
        return max(line, saved_line, answered_line)

    def _is_reply_to_leader(self, event: Event) -> bool:
        call = self._trace.call_of(event)
        return type(event) is RpcReplied and call is not None and call.is_from_leader

    def _owed_entry(self, server: int, line: int) -> Promise | None:
        """Return the last entry that a server has acknowledged to its latest leader, who can never take it back."""
        requests = [
            handling
            for handling in self._trace.handled_by(server)
            if self._trace.line(handling.delivery) <= line
            and (handling.call.is_from_leader or handling.call.may_bring_data)
        ]
        terms = {handling.call.term for handling in requests}
        if not terms or None in terms:
            return None
        latest_term = max(filter(None, terms), default=0)
        entries = [
            entry
            for handling in requests
            if handling.call.term == latest_term
            and handling.reply is not None
            and self._trace.line(handling.reply) <= line
            and (entry := _acknowledged_entry(handling))
        ]
        if not entries:
            return None
        index, term = max(entries)
        return Promise(kind=PromiseKind.ENTRY, server=server, term=term, index=index)


def _code_of(violation: Violation, promise: Promise) -> object:
    return violation.step.place.stack, promise.kind, promise.is_plainly_unsaved


def _acknowledged_entry(handling: Handling) -> tuple[int, int] | None:
    """Return index and term of the last entry that a reply answers for. A heartbeat's reply may mean nothing."""
    call = handling.call
    if call.is_snapshot:
        is_taken = handling.reply_term == call.term and handling.success is not False
        if not is_taken or call.last_index is None or call.snapshot_term is None:
            return None
        return None if is_piece_of_snapshot(call.request.args) else (call.last_index, call.snapshot_term)
    entry = call.entries().get(handling.acknowledged_index) if handling.is_accepted else None
    return None if entry is None else (handling.acknowledged_index, entry.term)
