"""What facts want to know of the run so far, and whether its faults took effect: one that never did tests nothing."""

from collections.abc import Collection

from raftkit.model import Configuration, Quorum
from raftkit.model.injected_pauses import SLOWNESS
from raftkit.oracles.must_happen._sound_designs import (
    ElectionsAfterRestart,
    PreVotes,
    TermsOpened,
    Transfers,
    UnsentChanges,
)
from raftkit.oracles.shared.by_kind import TakesByKind
from raftkit.trace import (
    Applied,
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultBit,
    FaultEnded,
    MembersRead,
    OperationCalled,
    OperationReturned,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
    StateRead,
)
from raftkit.trace.calls import read_request


class RunState:
    """A group's connected servers, its leader, and its accepted and applied commands; shared by all facts."""

    def __init__(self, quorum: Quorum, voters: tuple[int, ...] | None = None) -> None:
        self.quorum = quorum
        self.members = Configuration(voters or quorum.members)
        """What the leader has reported last, in a test that changes members."""
        self.changes: dict[int, int] = {}
        """The term of each configuration entry that was sent, by index."""
        self.connected = set(quorum.members)
        self.leader: int | None = None
        self.leader_term = 0
        self.leaders: set[int | None] = set()
        """The servers that have been ``leader``."""
        self.accepted: dict[int, list[object]] = {}
        self.accepted_in: dict[int, int] = {}
        """How many commands were accepted, by term."""
        self.applied: dict[int, object] = {}
        self.appliers: dict[int, set[int]] = {}
        self.missed: dict[int, int] = {}
        self.leader_was_cut_off = False
        self.open_calls = 0
        self.filed_snapshots: dict[int, set[int]] = {}
        """For a server that has restarted with files, and has applied nothing yet: the ends of its older snapshots."""
        self._snapshots: dict[int, set[int]] = {}
        self._cuts: dict[int, frozenset[tuple[int, int]]] = {}
        self._heard: dict[int, set[int]] = {}
        self.self_made: set[tuple[int, int]] = set()  # the leaders without an election, each with its term
        self.openings = TermsOpened()
        self.pre_votes = PreVotes()
        self.transfers = Transfers()
        self.unsent_changes = UnsentChanges()
        self.elections = ElectionsAfterRestart()

    def note(self, event: Event) -> None:
        """Take in an event, after the facts have seen it."""
        self.leaders.add(self.leader)
        match event:  # most events are those of RPCs, and each case costs time
            case RpcDelivered():
                self._heard.setdefault(event.target, {event.target}).add(event.source)
            case RpcAnswered():
                self._heard.setdefault(event.source, {event.source}).add(event.target)
            case RpcSent():
                self._note_request(event)
            case RpcReplied():
                pass
            case Connected() | Disconnected() | FaultBegan() | FaultEnded():
                self._note_network(event)
            case _:
                self._note_servers(event)

    def _note_request(self, event: RpcSent) -> None:
        """Note a server that acts as leader before it has heard from a majority, and so was never elected."""
        if not self._has_heard_a_majority(event.source) and (leadership := read_request(event).leadership):
            is_probe = event.source == event.target and leadership[1] <= 0
            if not is_probe:
                self.self_made.add(leadership)

    def _note_servers(self, event: Event) -> None:
        match event:
            case StateRead() if event.leader and event.term >= self.leader_term:
                self.leader, self.leader_term = event.server, event.term
            case Started() if event.accepted:
                self._accept(event)
            case MembersRead() if event.server == self.leader and event.members.voters:
                self.members = event.members
            case ServerCreated() if event.has_files:
                self.filed_snapshots[event.server] = set(self._snapshots.get(event.server, ()))
            case SnapshotTaken() | SnapshotApplied():
                self._snapshots.setdefault(event.server, set()).add(event.index)
            case Applied():
                self.filed_snapshots.pop(event.server, None)
                self.applied.setdefault(event.index, event.command)
                self.appliers.setdefault(event.index, set()).add(event.server)
            case OperationCalled() | OperationReturned():
                self.open_calls += 1 if type(event) is OperationCalled else -1

    def _note_network(self, event: Connected | Disconnected | FaultBegan | FaultEnded) -> None:
        match event:
            case Disconnected():
                self.connected.discard(event.server)
                self._leave_behind(event.server)
            case FaultBegan() if event.links:
                self._cuts[event.fault] = frozenset(event.links)
                for server in self.quorum.members:
                    if not self.reaches_a_majority(server):
                        self._leave_behind(server)
            case FaultEnded():
                self._cuts.pop(event.fault, None)
            case Connected():
                self.connected.add(event.server)

    def reach(self, server: int, *, without: Collection[tuple[int, int]] = ()) -> set[int]:
        """With whom a server can exchange messages, itself included: both ways of a link must be open."""
        cut = frozenset(without).union(*self._cuts.values())
        others = self.connected if server in self.connected else ()
        return {server} | {
            other for other in others if (server, other) not in cut and (other, server) not in cut
        }

    def reaches_a_majority(self, server: int) -> bool:
        """Whether a server can exchange messages with so many that it could lead."""
        return self.members.is_majority(self.reach(server))

    def may_be_elected(self, server: int, term: int) -> bool:
        """Whether a server can know of a majority's votes, and did so before it first acted as the term's leader."""
        return self._has_heard_a_majority(server) and (server, term) not in self.self_made

    def _has_heard_a_majority(self, server: int) -> bool:
        return self.members.is_majority(self._heard.get(server, (server,)))

    def _leave_behind(self, server: int) -> None:
        self.missed.setdefault(server, max(self.applied, default=0))
        self.leader_was_cut_off = self.leader_was_cut_off or server == self.leader

    def _accept(self, event: Started) -> None:
        self.accepted.setdefault(event.index, []).append(event.command)
        self.accepted_in[event.term] = self.accepted_in.get(event.term, 0) + 1
        if event.term >= self.leader_term:
            self.leader, self.leader_term = event.server, event.term


class FaultEffects(TakesByKind):
    """Watches a run for faults that have no effect.

    A nemesis is a place in a suite: of the faults that it brings, one must take effect.

    Args:
        announced: Nemeses that ought to bring faults: by line in the suite, the kind of fault and its text.
        one_is_enough: Whether one that takes effect speaks for all, as in weather that chance has put together.
    """

    def __init__(self, announced: dict[int, tuple[str, str]], *, one_is_enough: bool = False) -> None:
        self._one_is_enough = one_is_enough
        self._waiting = dict(announced)
        self._bitten: set[int] = set()
        self._lines: dict[int, int] = {}
        super().__init__({FaultBegan: self._on_began, FaultBit: self._on_bit})

    def _on_began(self, event: FaultBegan) -> None:
        if event.kind != SLOWNESS:  # no test is about that
            self._lines[event.fault] = event.line
            if event.line not in self._bitten:
                self._waiting.setdefault(event.line, (event.kind, event.text))

    def _on_bit(self, event: FaultBit) -> None:
        line = self._lines[event.fault]
        self._bitten.add(line)
        self._waiting.pop(line, None)

    @property
    def toothless(self) -> list[tuple[int, str, str]]:
        """Those without the effect that a pass needs, by line: the line, the kind, and the text."""
        if self._one_is_enough and self._bitten:
            return []
        return sorted((line, kind, text) for line, (kind, text) in self._waiting.items())
