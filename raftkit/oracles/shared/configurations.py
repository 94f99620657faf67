"""Which configurations each server may be using, as far as the messages of a run prove it.

An index and a term determine an entry and the whole log before it (Raft §5.3). So all entries that were ever sent
form one tree, and a log is known by its last entry. A server's log ends at the last entry that it has acknowledged or
sent, or at one that it may have taken since. Its configuration is the last one on the way from there to the root. If
configurations are in force when they are applied, it may also be an earlier one that its service has not passed.

Each answer is a list of all that is possible, or None if an entry on the way was never sent.
"""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import pairwise
from typing import NamedTuple

from raftkit.model import Configuration, InForce
from raftkit.model.evidence import ChangeEntry, Count, Evidence
from raftkit.oracles.shared.by_kind import TakesByKind
from raftkit.oracles.shared.record import Record
from raftkit.trace import (
    Applied,
    ChangeAnswered,
    ChangeAsked,
    PartsDeclared,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
)
from raftkit.trace.messages import AppendRequest, configuration_in, number

_ALL = 1 << 62


class EntryId(NamedTuple):
    """An entry of any log."""

    log_index: int
    term: int


ROOT = EntryId(0, 0)
"""The place of the first configuration."""


@dataclass(slots=True)
class _Server:
    """What is known of one server.

    Attributes:
        ends: The entries at which its log may end.
        arriving: More of them, by the request that it has not answered yet.
        shown: The term in which it last showed an entry to be in its log, and that entry's index.
        newest_term: The latest term of a leader that has reached it, or that it has led.
        led: The latest term in which it has led, or was asked for a change.
        asked: The changes that it may have appended without sending them.
        applied: An index of the log that its service has reached since the last start.
        changed_ns: When the last of these changed.
    """

    ends: set[EntryId] = field(default_factory=lambda: {ROOT})
    arriving: dict[tuple[int, bool], set[EntryId]] = field(default_factory=dict)
    shown: tuple[int, int] = (0, 0)
    newest_term: int = 0
    led: int = 0
    asked: list[Configuration] = field(default_factory=list)
    applied: int = 0
    changed_ns: int = -1


class Configurations(TakesByKind):
    """Takes each event of a test that changes members, after the record and before any oracle.

    Attributes:
        members: The configuration in each entry that has one.
        committed: The highest index that messages show to be committed.
        news: The configuration entries that the latest request was the first to send.
    """

    def __init__(self, record: Record, first: Configuration) -> None:
        self._record = record
        self.in_force = InForce.APPENDED
        self.members = {ROOT: first}
        self.committed = 0
        self.news: list[EntryId] = []
        self._parents: dict[EntryId, EntryId] = {}
        self._latest: dict[EntryId, EntryId] = {}
        self._calls: dict[EntryId, int] = {}  # the request that first had a configuration entry
        self._places: dict[object, int] = {}  # the lowest index at which a command was sent
        # How far its leader had applied when it first sent an entry.
        self._applied_before: dict[EntryId, int] = {}
        self._leader_ends: dict[int, EntryId] = {}  # by term
        self._snapshots: dict[int, EntryId | None] = {}  # by call
        # By candidate and term: its last entry, and how far it had applied.
        self._ballots: dict[tuple[int, int], tuple[EntryId, int]] = {}
        self._servers: dict[int, _Server] = defaultdict(_Server)
        self._has_strange_entries = False
        self._begun = 0  # requests for a change that were not refused
        super().__init__(
            {
                PartsDeclared: self._on_declared,
                RpcSent: self._on_sent,
                RpcDelivered: self._on_delivered,
                RpcReplied: self._on_replied,
                ChangeAsked: self._on_asked,
                ChangeAnswered: self._on_answered,
                Applied: self._on_applied,
                ServerCrashed: self._on_crashed,
            }
        )

    @property
    def given(self) -> int:
        """The last index that the first voters have from the start."""
        return max(self._record.numbering.given, 0)

    @property
    def is_blind(self) -> bool:
        """Whether configurations may travel in a form that cannot be read. Then nothing is known."""
        return self._has_strange_entries or (self._begun > 0 and len(self.members) == 1)

    # -- the tree ----------------------------------------------------------------

    def latest(self, end: EntryId) -> EntryId | None:
        """Return the last configuration entry of the log that ends at an entry."""
        path: list[EntryId] = []
        entry: EntryId | None = end
        while entry is not None and entry not in self._latest and entry not in self.members:
            path.append(entry)
            entry = ROOT if entry.log_index <= self.given else self._parents.get(entry)
        if entry is None or self.is_blind:
            return None
        found = self._latest.get(entry, entry)
        self._latest.update(dict.fromkeys(path, found))
        return found

    def previous(self, change: EntryId) -> EntryId | None:
        """Return the configuration entry before another."""
        return ROOT if change == ROOT else self.latest(self._parents[change])

    def back_to(self, end: EntryId, index: int) -> list[EntryId] | None:
        """Return the configuration entries of a log, from the last one back to the one that holds at an index."""
        changes = [self.latest(end)]
        while (change := changes[-1]) is not None and change.log_index > index:
            changes.append(self.previous(change))
        return None if change is None else [each for each in changes if each is not None]

    def term_at(self, end: EntryId, index: int) -> int | None:
        """Return the term at an index of the log that ends at an entry."""
        entry: EntryId | None = end
        while entry is not None and entry.log_index > index:
            entry = self._parents.get(entry)
        return None if entry is None else entry.term

    def evidence(self, change: EntryId) -> ChangeEntry:
        """Return a configuration entry as explanations read it."""
        return ChangeEntry(change.log_index, change.term, self._calls.get(change))

    def describe(self, change: EntryId) -> str:
        """``voters 0 1 2 (index 4 of term 1)``."""
        place = (
            f"index {change.log_index} of term {change.term}" if change != ROOT else "the first configuration"
        )
        return f"{self.members[change]} ({place})"

    # -- questions ---------------------------------------------------------------

    def of_server(self, server: int, since_ns: int = _ALL) -> list[EntryId] | None:
        """Return the entries that may be in force at a server, the latest first; None if it changed after a moment."""
        state = self._servers[server]
        may_have_unsent_change, has_just_changed = bool(state.asked), state.changed_ns >= since_ns
        if may_have_unsent_change or has_just_changed or (found := self._sent_changes(state)) is None:
            return None
        if state.led and any(self.members[change].old_voters for change in found):
            return None  # a leader ends a joint configuration by itself
        if self.in_force is InForce.APPLIED and not state.led:
            found = {change for change in found if change.log_index <= self.committed} or found
        return sorted(found, reverse=True)

    def of_candidate(self, server: int, term: int) -> list[Configuration] | None:
        """Return the configurations by which a server may have won a term."""
        end, applied = self._ballots.get((server, term), (None, 0))
        changes = self.of_server(server) if end is None else self.back_to(end, self._passed(applied))
        return None if changes is None else [self.members[change] for change in changes]

    def of_commit(
        self, term: int, index: int, holders: Callable[[int], list[int]]
    ) -> list[Configuration] | None:
        """Return the configurations by which a term's leader may have committed an index; it shows that only later.

        Args:
            holders: The servers that have an index, as far as that leader can know.
        """
        reign, end = self._record.reigns[term], self._leader_ends.get(term)
        if end is None or index not in reign.terms:
            return None
        applied = self._applied_before.get(EntryId(index, reign.terms[index]), 0)
        changes = self.back_to(end, min(index, self._passed(applied)))
        if changes is None or (before := self.previous(changes[-1])) is None:
            return None
        changes.reverse()
        found = [self.members[changes[0]]]
        if self._may_have_used(before, changes, term, index):
            found.append(self.members[before])
        for needed, members in self._later_configurations(changes, reign.leader):
            is_committable = any(each.is_majority(holders(needed.log_index)) for each in found)
            if needed.term == term and not is_committable:
                break
            if all(each.voter_sets != members.voter_sets for each in found):
                found.append(members)
        return found

    def _may_have_used(self, before: EntryId, changes: list[EntryId], term: int, index: int) -> bool:
        """Whether the leader of a term may have committed an index by the configuration before ``changes[0]``."""
        reign, first = self._record.reigns[term], changes[0]
        # A single voter commits an entry while it appends it, so perhaps just before a change comes into force.
        changes_at_once = self.in_force is InForce.APPLIED or index == first.log_index
        if changes_at_once and self.members[before].is_majority([reign.leader]):
            return True
        # A later leader may not have applied the change that the entry's leader had. It may lag by one change,
        # so only if its log had no further one.
        _, applied_as_candidate = self._ballots.get((reign.leader, term), (None, 0))
        is_inherited = reign.terms[index] < term
        had_not_applied_it = self._passed(applied_as_candidate) < first.log_index
        return is_inherited and had_not_applied_it and all(each.term == term for each in changes[1:])

    def _later_configurations(
        self, changes: list[EntryId], leader: int
    ) -> list[tuple[EntryId, Configuration]]:
        """Return the configurations after ``changes[0]``, each with the entry that must be committed before it counts.

        That is its own entry if configurations are in force when they are applied. Otherwise it is the one before it
        (thesis §4.1), and the leader may also use one that it has not sent yet.
        """
        if self.in_force is not InForce.APPENDED:
            return [(change, self.members[change]) for change in changes[1:]]
        sent = [(earlier, self.members[change]) for earlier, change in pairwise(changes)]
        end_of_joint = Configuration(self.members[changes[-1]].voters)
        return sent + [(changes[-1], members) for members in (*self._servers[leader].asked, end_of_joint)]

    def last_term(self, server: int) -> int:
        """Return the lowest term that the last entry of a server's log may have."""
        return min(end.term for end in self._servers[server].ends)

    def may_be_alone(self, server: int) -> bool:
        """Whether a server may be the only voter, which leads and commits without any message."""
        state = self._servers[server]
        if (changes := self._sent_changes(state)) is None:
            return True
        return any(
            each.voters == (server,) for each in (*map(self.members.__getitem__, changes), *state.asked)
        )

    def was_ever_alone(self, server: int) -> bool:
        """Whether a server may have led some term without any message."""
        return any(
            each.voters == (server,) for each in (*self.members.values(), *self._servers[server].asked)
        )

    def index_of(self, command: object) -> int:
        """Return the lowest index at which a command was sent; 0 if it never was."""
        return self._places.get(command, 0) if type(command) in (int, str) else 0

    def _sent_changes(self, state: _Server) -> set[EntryId] | None:
        """Among the entries that were sent, those that may be in force at a server."""
        found: set[EntryId] = set()
        for end in state.ends.union(*state.arriving.values()):
            if (changes := self.back_to(end, self._passed(state.applied))) is None:
                return None
            found.update(changes)
        return found

    def _passed(self, applied: int) -> int:
        """Up to which index of its log a server has surely put configurations in force."""
        return applied if self.in_force is InForce.APPLIED else _ALL

    # -- events ------------------------------------------------------------------

    def _on_declared(self, event: PartsDeclared) -> None:
        self.in_force = event.parts.in_force

    def _on_sent(self, event: RpcSent) -> None:
        call, state = self._record.calls[event.call], self._servers[event.source]
        self.news = []
        self.committed = max(self.committed, call.leader_commit or 0, call.snapshot_index or 0)
        if call.leadership is not None:
            state.led = max(state.led, call.leadership[1])
            state.newest_term = max(state.newest_term, state.led)
        news = self._record.news
        if call.ballot is not None:
            if end := entry_named(event.args, "last_log_index", "last_log_term"):
                self._ballots.setdefault((event.source, call.ballot.term), (end, state.applied))
        elif call.is_snapshot:
            self._snapshots[event.call] = entry_named(event.args, "included_index", "included_term")
        elif news is not None:
            if news.terms:
                self._add_entries(news, event, state)
        elif call.is_append or call.may_bring_data:
            self._has_strange_entries = True

    def _add_entries(self, append: AppendRequest, event: RpcSent, leader: _Server) -> None:
        """Add the new entries of a request to the tree, and note those that are configurations."""
        entry = EntryId(append.prev_index, append.prev_term)
        for term, command in zip(append.terms, append.commands, strict=True):
            parent, entry = entry, EntryId(entry.log_index + 1, term)
            if entry in self._parents:
                continue
            self._parents[entry] = parent
            self._applied_before[entry] = leader.applied if term == append.term else 0
            if entry.log_index > self.given and (members := configuration_in(command)) is not None:
                self.members[entry], self._calls[entry] = members, event.call
                self.news.append(entry)
                # An earlier leader began this change, so it knew the one before to be committed, and told no server.
                if term < append.term and (before := self.previous(entry)):
                    self.committed = max(self.committed, before.log_index)
                if members in leader.asked:
                    del leader.asked[: leader.asked.index(members) + 1]
            elif type(command) in (int, str):
                self._places[command] = min(entry.log_index, self._places.get(command, _ALL))
        self._leader_ends[append.term] = max(entry, self._leader_ends.get(append.term, ROOT))
        self._show(leader, append.term, entry, event.at_ns)

    def _show(self, state: _Server, term: int, entry: EntryId, at_ns: int) -> None:
        """A server shows in a term that its log has an entry. Entries behind it may stay, unless they are older."""
        if term < state.newest_term:  # a later leader may have replaced it since
            state.ends.add(entry)
        elif (term, entry.log_index) > state.shown:
            state.shown, state.changed_ns = (term, entry.log_index), at_ns
            behind = {end for end in state.ends if end.log_index > entry.log_index and end.term >= entry.term}
            state.ends = {entry, *behind}
            if entry.term > state.led:
                state.asked.clear()

    def _on_delivered(self, event: RpcDelivered) -> None:
        """Note where a server's log may end while it handles a leader's request."""
        call, state = self._record.calls.get(event.call), self._servers[event.target]
        if call is None or call.leadership is None:
            return
        if (term := call.leadership[1]) > state.newest_term:
            # Some Rafts delete a conflicting entry when they refuse a request. Only the last change can be open.
            state.newest_term = term
            state.ends |= {self._parents.get(self.latest(end) or end, end) for end in state.ends}
        if call.is_snapshot:  # its reply does not say whether it is installed
            state.ends.add(self._snapshots[event.call] or EntryId(_ALL, _ALL))
        elif call.append is not None and (call.append.terms or call.snapshot_index is not None):
            # It may take any number of the entries. Only the ends and the changes among them make a difference.
            entries = _entries_of(call.append)
            state.arriving[event.call, event.copy] = {
                entries[0],
                entries[-1],
                *(self.members.keys() & entries),
            }

    def _on_replied(self, event: RpcReplied) -> None:
        """After a refusal the log ends where it did, after a full success at the last entry, and else anywhere."""
        handling, state = self._record.reader.handling, self._servers[event.target]
        ends = state.arriving.pop((event.call, event.copy), None)
        if ends is None or (handling is not None and handling.is_accepted is False):
            return
        append = handling.call.append if handling is not None else None
        if handling and append and append.terms and handling.acknowledged_index == append.last_index:
            self._show(state, append.term, _entries_of(append)[-1], event.at_ns)
        else:
            state.ends |= ends

    def _on_asked(self, event: ChangeAsked) -> None:
        state = self._servers[event.server]
        state.led = max(state.led, event.term)
        state.asked.append(event.members)
        self._begun += 1
        is_only_voter = self.members[ROOT].voters == (event.server,)
        if is_only_voter:  # it leads without a message, and perhaps without a command
            self._record.note_election(event.term)

    def _on_answered(self, event: ChangeAnswered) -> None:
        asked = self._servers[event.server].asked
        if not event.accepted:
            self._begun -= 1
            if event.members in asked:
                asked.remove(event.members)

    def _on_applied(self, event: Applied) -> None:
        state = self._servers[event.server]
        if (index := self.index_of(event.command)) > state.applied:
            state.applied, state.changed_ns = index, event.at_ns

    def _on_crashed(self, event: ServerCrashed) -> None:
        if event.is_wiped:
            self._servers[event.server] = _Server(changed_ns=event.at_ns)
        state = self._servers[event.server]
        state.ends = state.ends.union(*state.arriving.values())
        state.arriving, state.applied = {}, 0
        if state.led and state.shown[0] == state.led:  # a leader may send entries before it has saved them
            state.ends |= {self._parents[change] for change in self.members if change.term == state.led}


def majority_of(configurations: list[Configuration]) -> str:
    """``a majority of its configuration (voters 0 1 2)``."""
    return f"a majority of its configuration ({'; or '.join(dict.fromkeys(map(str, configurations)))})"


def count_evidence(counted: list[int], configurations: list[Configuration]) -> Evidence:
    """Return the evidence for servers that are a majority of none of some configurations."""
    voters = {voter for each in configurations for voter in (*each.voters, *each.old_voters)}
    return Evidence(count=Count(tuple(sorted(counted)), tuple(sorted(voters))))


def entry_named(message: object, index_field: str, term_field: str) -> EntryId | None:
    """Return the entry that two fields of a message name."""
    index, term = number(message, index_field), number(message, term_field)
    return None if index is None or term is None else EntryId(index, term)


def _entries_of(append: AppendRequest) -> list[EntryId]:
    """The entry before those of a request, and these."""
    return [EntryId(*each) for each in enumerate((append.prev_term, *append.terms), append.prev_index)]
