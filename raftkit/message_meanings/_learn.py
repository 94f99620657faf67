"""From the events of a learning run to the places of the paper's fields."""

from collections import defaultdict
from collections.abc import Collection, Iterable
from typing import Any

from raftkit.message_meanings._calls import SETTLED_NS, Call, Run
from raftkit.message_meanings._fields import Fields
from raftkit.message_meanings._kinds import split
from raftkit.trace import Event
from raftkit.trace.layouts import Layout, Layouts, Mark, MethodLayouts, Place, value_at
from raftkit.trace.messages import ENTRY_FIELDS, REPLY_FIELDS, REQUEST_FIELDS, MessageKind, kind_of

SLOWEST_APPLY_NS = 200_000_000
"""So long after it has committed an entry a leader may apply it."""


def learn(events: Iterable[Event]) -> dict[str, MethodLayouts]:
    """Return, by method, where messages say what their names do not tell, as far as that is certain."""
    run = Run(events)
    by_method: dict[str, list[Call]] = defaultdict(list)
    for call in run.calls:
        by_method[call.method].append(call)
    kinds = {(name, mark): calls for name in by_method for mark, calls in split(run, name, by_method[name])}
    found = _studies(_Appends, run, kinds, 0)
    first = min((study.first for study in found.values()), default=0)
    for study in (_Votes, _Installs):
        others = {kind: calls for kind, calls in kinds.items() if kind not in found}
        found |= _studies(study, run, others, first)
    methods: dict[str, MethodLayouts] = {}
    for (name, mark), learned in found.items():
        methods[name] = methods.get(name, MethodLayouts(())).joined(MethodLayouts(((mark, learned.layouts),)))
    return methods


_Kind = tuple[str, Mark | None]
"""A method, and the mark of a message if it carries several."""


def _studies(
    study: "type[_Study]", run: Run, kinds: dict[_Kind, list[Call]], first: int
) -> "dict[_Kind, _Study]":
    """The messages that are a certain one of Raft's: those whose names say so, or the only one that must be."""
    named = {
        kind: study(run, calls, first) for kind, calls in kinds.items() if kind_of(kind[0]) is study.kind
    }
    if named:
        return named
    others = {kind: study(run, calls, first) for kind, calls in kinds.items() if kind_of(kind[0]) is None}
    fitting = {kind: each for kind, each in others.items() if each.is_certain}
    return fitting if len(fitting) == 1 else {}


class _Study:
    """The messages of one method, taken for one of Raft's.

    Args:
        run: What raftkit knows.
        calls: Every call of the method.
        first: The index before the first entry: 0, or -1 where a log begins at 0 like a list.
    """

    kind: MessageKind

    def __init__(self, run: Run, calls: list[Call], first: int) -> None:
        self.run = run
        self.first = first
        self.request = Fields([(call, call.args) for call in calls], REQUEST_FIELDS[self.kind])
        answered = [(call, call.reply) for call in calls if call.replied >= 0]
        self.reply = Fields(answered, REPLY_FIELDS[self.kind])
        self.entry = Layout()
        self.request.learn("term", self.request.find(self._term))
        self.reply.learn("term", self.reply.find(self._reply_term))

    @property
    def layouts(self) -> Layouts:
        """What was learned."""
        return Layouts(self.kind, self.request.layout, self.reply.layout, self.entry)

    @property
    def is_certain(self) -> bool:
        """Whether the method must be that one of Raft's, whatever its name."""
        raise NotImplementedError

    def _term(self, call: Call) -> Collection[int] | None:
        """A request may leave just when its sender hears of a newer term: then it shows nothing."""
        state = self.run.after(call.source, call.sent)
        if state is None or (not state.leads and self.run.was_reached(call.source, call.sent, state.moment)):
            return None
        return {state.term}

    def _reply_term(self, call: Call) -> Collection[int] | None:
        """Some answer with the term in which the request has found them."""
        before = self.run.before(call.target, call.delivered)
        after = self.run.after(call.target, call.replied)
        return None if after is None or before is None else {before.term, after.term}

    def _terms_at(self, index: Any) -> Collection[int] | None:
        """The terms that an entry at an index of a message may have."""
        return self.run.terms.get(index - self.first) if type(index) is int else None


class _Votes(_Study):
    """RequestVote: of three servers, one vote beside its own makes a candidate the leader."""

    kind = MessageKind.REQUEST_VOTE

    def __init__(self, run: Run, calls: list[Call], first: int) -> None:
        super().__init__(run, calls, first)
        request = self.request
        request.learn("candidate_id", request.find(lambda call: {call.source}))
        request.learn("last_log_index", request.find(self._last_index))
        request.learn("last_log_term", request.find(self._last_term))
        self._heard: dict[tuple[int, Any], list[Call]] = defaultdict(list)
        """What candidates were answered, by candidate and term."""
        for call in calls:
            if call.answered >= 0:
                self._heard[call.source, request.say("term", call.args)].append(call)
        self.reply.learn_flag("vote_granted", self._granted)

    @property
    def is_certain(self) -> bool:
        """Whether candidates ask by it, and lead when one says yes."""
        return "term" in self.request.places and "vote_granted" in self.reply.places

    def _last_index(self, call: Call) -> Collection[int]:
        applied = self.run.applied(call.source, call.sent)
        return range(applied + self.first, self.run.last_index + self.first + 1)

    def _last_term(self, call: Call) -> Collection[int] | None:
        return self._terms_at(self.request.say("last_log_index", call.args))

    def _granted(self, call: Call) -> Collection[bool] | None:
        """The only answer that a winner had was a vote; who has not won was given none."""
        term = self.request.say("term", call.args)
        won = self.run.won.get((call.source, term))
        if won is not None:
            heard = [other for other in self._heard[call.source, term] if other.answered < won]
            return {True} if heard == [call] else None
        state = None if call.answered < 0 else self.run.after(call.source, call.answered, SETTLED_NS)
        return {False} if state is not None and state.term == term else None


class _Appends(_Study):
    """AppendEntries: what it carries are commands that the tester has handed to a leader."""

    kind = MessageKind.APPEND_ENTRIES

    def __init__(self, run: Run, calls: list[Call], first: int) -> None:
        super().__init__(run, calls, first)
        self._command: Place | None = None
        self._learn_entries(calls)
        request = self.request
        if "prev_log_index" in request.places:
            self.first = min(0, *(request.say("prev_log_index", call.args) for call in calls))
        else:
            found: dict[Place, int] = {}
            for self.first in (0, -1):
                found |= dict.fromkeys(request.find(self._prev_index), self.first)
            request.learn("prev_log_index", list(found))
            self.first = next(iter(found.values()), 0)
        request.learn("prev_log_term", request.find(self._prev_term))
        request.learn("leader_commit", request.find(self._commit))
        self._given = [
            (call.delivered, call.target, self._last_index(call)) for call in calls if call.delivered >= 0
        ]
        self.reply.learn_flag("success", self._success)

    @property
    def is_certain(self) -> bool:
        """Whether it brings entries."""
        return self._command is not None

    def _learn_entries(self, calls: list[Call]) -> None:
        request, found = self.request, {}
        known = request.places.get("entries")
        for place in [known] if known else request.lists():
            entries = [entry for call in calls for entry in value_at(call.args, place) or ()]
            fields = Fields([(entry, entry) for entry in entries], ENTRY_FIELDS)
            fields.learn("command", fields.find(lambda _: self.run.entries))
            if "command" in fields.places:
                found[place] = fields
        if len(found) != 1:
            return
        ((place, fields),) = found.items()
        request.learn("entries", [place])
        self._command = fields.places["command"]
        fields.learn("term", fields.find(lambda entry: {term for _, term in self._places_of(entry)}))
        self.entry = fields.layout

    def _places_of(self, entry: Any) -> Collection[tuple[int, int]]:
        """Index and term that an entry may have had, by its command."""
        command = None if self._command is None else value_at(entry, self._command)
        return self.run.entries.get(command, ()) if type(command) is int else ()

    def _prev_index(self, call: Call) -> Collection[int]:
        entries = self.request.say("entries", call.args)
        if not entries:
            return range(self.first, self.run.last_index + self.first + 1)
        return {index - 1 + self.first for index, _ in self._places_of(entries[0])}

    def _last_index(self, call: Call) -> int:
        """The service's index of the last entry that a message brings; 0 for none."""
        entries = self.request.say("entries", call.args)
        return max((index for index, _ in self._places_of(entries[-1])), default=0) if entries else 0

    def _prev_term(self, call: Call) -> Collection[int] | None:
        return self._terms_at(self.request.say("prev_log_index", call.args))

    def _commit(self, call: Call) -> Collection[int]:
        applied = self.run.applied(call.source, call.sent)
        soon = self.run.applied(call.source, call.sent, SLOWEST_APPLY_NS)
        return range(applied + self.first, soon + self.first + 1)

    def _success(self, call: Call) -> Collection[bool] | None:
        """Who has applied what comes before takes the rest of its leader; who never had it cannot."""
        before = self.run.before(call.target, call.delivered)
        term, prev = (self.request.say(name, call.args) for name in ("term", "prev_log_index"))
        if before is None or type(term) is not int or type(prev) is not int:
            return None
        index = prev - self.first
        had = (last for when, server, last in self._given if server == call.target and when < call.delivered)
        if term < before.term or index > max(self.run.started(call.target, call.delivered), *had, 0):
            return {False}
        return {True} if self.run.applied(call.target, call.delivered) >= index else None


class _Installs(_Study):
    """InstallSnapshot: it goes as far as the latest snapshot that its sender has."""

    kind = MessageKind.INSTALL_SNAPSHOT

    def __init__(self, run: Run, calls: list[Call], first: int) -> None:
        super().__init__(run, calls, first)
        request = self.request
        request.learn("last_included_index", request.find(self._included))
        request.learn("last_included_term", request.find(self._included_term))

    @property
    def is_certain(self) -> bool:
        """Whether it always says how far a snapshot goes."""
        return "last_included_index" in self.request.places

    def _included(self, call: Call) -> Collection[int]:
        return {self.run.compacted(call.source, call.sent) + self.first}

    def _included_term(self, call: Call) -> Collection[int] | None:
        return self._terms_at(self.request.say("last_included_index", call.args))
