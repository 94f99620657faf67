"""Facts: what must have happened for a pass to count.

A test of crash recovery in which no server crashed proves nothing. Each fact is a question to the trace
that is answered yes at the first event that shows it. Facts read what every implementation shows,
whatever its messages are called: which server says that it leads, which has heard from which, what is
applied, which faults struck.
"""

from collections.abc import Callable, Container

from raftkit.model import Quorum
from raftkit.oracles.must_happen._run_state import RunState
from raftkit.oracles.shared.by_kind import TakesByKind
from raftkit.trace import (
    Applied,
    ChangeAnswered,
    ChangeAsked,
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultEnded,
    MembersRead,
    OperationCalled,
    OperationReturned,
    ReadBegan,
    ReadEnded,
    RpcAnswered,
    RpcDelayed,
    RpcDelivered,
    RpcDropped,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
    StateRead,
)
from raftkit.trace.messages import configuration_in, parse_append_request

Fact = Callable[[Event, RunState], bool]


def leader_elected(event: Event, history: RunState) -> bool:
    """a server said that it leads, and had heard from a majority before it did

    a server said that it leads, after it had heard from a majority
    """
    return type(event) is StateRead and event.leader and history.may_be_elected(event.server, event.term)


def leader_replaced(event: Event, history: RunState) -> bool:
    """a server led a later term than the leader that was cut off

    after a leader was cut off, a server led in a later term
    """
    return (
        type(event) is StateRead
        and event.leader
        and history.leader_was_cut_off
        and event.term > history.leader_term
    )


def leader_cut_off(event: Event, history: RunState) -> bool:
    """a leader was cut off from all others, or crashed, while it led

    a leader was cut off from all other servers, or it crashed
    """
    if type(event) is FaultBegan:
        return history.leader is not None and _is_cut_off(event, history, history.leader)
    return type(event) in (Disconnected, ServerCrashed) and event.server == history.leader  # type: ignore[attr-defined]


def leader_cut_from_majority(event: Event, history: RunState) -> bool:
    """a leader was left without a majority of the servers

    a leader could no longer reach a majority of the servers
    """
    leader = history.leader
    if leader is None:
        return False
    if type(event) is FaultBegan:
        return bool(event.links) and not history.members.is_majority(
            history.reach(leader, without=event.links)
        )
    left = history.reach(leader) - {event.server} if type(event) is Disconnected else {leader}
    return type(event) is Disconnected and (leader not in left or not history.members.is_majority(left))


def leader_crashed(event: Event, history: RunState) -> bool:
    """a leader crashed"""
    return type(event) is ServerCrashed and event.server == history.leader


def server_cut_off(event: Event, history: RunState) -> bool:
    """a server was cut off from all others, or crashed

    a server was cut off from all other servers, or it crashed
    """
    if type(event) is FaultBegan:
        return any(_is_cut_off(event, history, server) for server in history.quorum.members)
    return type(event) in (Disconnected, ServerCrashed)


def _is_cut_off(event: FaultBegan, history: RunState, server: int) -> bool:
    """Whether a fault takes from a server the last one that it could talk to."""
    return len(history.reach(server)) > 1 and len(history.reach(server, without=event.links)) == 1


def applied_everywhere(event: Event, history: RunState) -> bool:
    """all servers applied a command"""
    if type(event) is not Applied:
        return False
    return (history.appliers.get(event.index, set()) | {event.server}).issuperset(history.members.servers)


def caught_up(event: Event, history: RunState) -> bool:
    """a server that had been cut off applied what was committed without it

    a server was cut off, and later applied the entries that were committed in the meantime
    """
    return (
        type(event) is Applied
        and event.server in history.connected
        and event.index in history.applied
        and event.index > history.missed.get(event.server, 1 << 62)
        and history.reaches_a_majority(event.server)
    )


def term_opened(event: Event, history: RunState) -> bool:
    """a leader began its term with an entry of its own, not of a client

    the first entry that a new leader added to its log was its own entry, not a client's command
    """
    return type(event) is RpcSent and history.openings.shows(event, history.accepted, history.accepted_in)


def vote_refused_beforehand(event: Event, history: RunState) -> bool:
    """a server asked for votes before it became a candidate (PreVote), and did not get enough

    a server asked for votes before it became a candidate (PreVote), and did not get enough votes
    """
    return history.pre_votes.shows(event)


def leadership_transferred(event: Event, history: RunState) -> bool:
    """a server became a candidate at once, because its leader told it to (leadership transfer)

    a leader told another server to become a candidate, and that server did so immediately (leadership transfer)
    """
    return history.transfers.shows(event, history.leader)


def election_had_reason(event: Event, history: RunState) -> bool:
    """after a restart, a server got no messages and became a candidate; or a leader transferred its leadership

    a server became a candidate for one of two reasons: it got no messages after a restart, or a leader transferred
    its leadership to this server
    """
    return history.elections.shows(event, history.leader)


def commands_in_flight(event: Event, history: RunState) -> bool:
    """a leader accepted a command before the one before it was applied

    a leader accepted a command when the previous command was not yet applied
    """
    return (
        type(event) is Started
        and event.accepted
        and event.index - 1 in history.accepted
        and event.index - 1 not in history.applied
    )


def entry_overwritten(event: Event, history: RunState) -> bool:
    """a leader had accepted a command at an index, and another command was applied there

    a leader accepted a command at an index, but another command was applied at this index
    """
    if type(event) is not Applied:
        return False
    return any(command != event.command for command in history.accepted.get(event.index, ()))


def read_allowed(event: Event, history: RunState) -> bool:
    """read_index() returned an index"""
    return type(event) is ReadEnded and event.index is not None


def read_at_old_leader(event: Event, history: RunState) -> bool:
    """a read began at a replaced leader, which had not applied the latest command"""
    return _misses_a_command(event, history, history.leaders - {history.leader})


def read_at_new_leader(event: Event, history: RunState) -> bool:
    """a read began at the latest leader, before it had applied the latest command"""
    return _misses_a_command(event, history, {history.leader})


def _misses_a_command(event: Event, history: RunState, servers: Container[int | None]) -> bool:
    if type(event) is not ReadBegan or event.server not in servers or not history.applied:
        return False
    return event.server not in history.appliers[max(history.applied)]


def messages_lost(event: Event, history: RunState) -> bool:
    """the unreliable network lost a request or a reply"""
    return type(event) is RpcDropped and event.why == "unreliable network"


def replies_reordered(event: Event, history: RunState) -> bool:
    """a reply was held back long enough to be overtaken

    because of `long_reordering`, a reply came so late that replies to later requests could arrive before it
    """
    return type(event) is RpcDelayed and not event.why


def restarted_with_state(event: Event, history: RunState) -> bool:
    """a server restarted from Raft state that it had saved"""
    return type(event) is ServerCreated and event.incarnation > 1 and event.state_bytes > 0


def restarted_with_snapshot(event: Event, history: RunState) -> bool:
    """a server restarted from a snapshot that it had saved"""
    if type(event) is SnapshotApplied:
        return event.index in history.filed_snapshots.get(event.server, ())
    return type(event) is ServerCreated and event.incarnation > 1 and event.snapshot_bytes > 0


def snapshot_taken(event: Event, history: RunState) -> bool:
    """a service made a snapshot and handed it to its Raft

    a service made a snapshot and gave it to its Raft
    """
    return type(event) is SnapshotTaken


def snapshot_installed(event: Event, history: RunState) -> bool:
    """a service got a snapshot from its Raft instead of entries

    a service got a snapshot from its Raft, instead of the entries that the snapshot covers
    """
    return type(event) is SnapshotApplied and event.index > 0


def write_acknowledged(event: Event, history: RunState) -> bool:
    """a clerk learned that its write had taken effect"""
    return type(event) is OperationReturned and event.outcome == "ok" and event.result in (None, "OK")


def crashed_during_call(event: Event, history: RunState) -> bool:
    """a server crashed while a clerk waited for the end of its call"""
    return type(event) is ServerCrashed and history.open_calls > 0


def members_changed(event: Event, history: RunState) -> bool:
    """a server said that it uses other members than before"""
    return type(event) is MembersRead and event.is_new and bool(event.members.voters)


def change_refused(event: Event, history: RunState) -> bool:
    """a server refused a change of members"""
    return type(event) is ChangeAnswered and not event.accepted


def change_not_sent(event: Event, history: RunState) -> bool:
    """a leader was asked for a change while none was open, and sent no entry for it within 200 ms

    a leader was asked for a change of members while no change was open, and sent no entry for it within 200 ms: it
    refused the change, or waited for a server
    """
    return history.unsent_changes.shows(event, history.accepted)


def change_overwritten(event: Event, history: RunState) -> bool:
    """a leader sent a configuration, and a later leader sent another entry at its index"""
    append = parse_append_request(event.args) if type(event) is RpcSent else None
    entries = (
        enumerate(zip(append.terms, append.commands, strict=True), append.prev_index + 1) if append else ()
    )
    for index, (term, command) in entries:
        if history.changes.get(index, term) < term:
            return True
        if configuration_in(command) is not None:
            history.changes[index] = term
    return False


FACTS: dict[str, Fact] = {
    "leader_elected": leader_elected,
    "leader_replaced": leader_replaced,
    "leader_cut_off": leader_cut_off,
    "leader_cut_from_majority": leader_cut_from_majority,
    "leader_crashed": leader_crashed,
    "server_cut_off": server_cut_off,
    "applied_everywhere": applied_everywhere,
    "caught_up": caught_up,
    "term_opened": term_opened,
    "vote_refused_beforehand": vote_refused_beforehand,
    "leadership_transferred": leadership_transferred,
    "election_had_reason": election_had_reason,
    "commands_in_flight": commands_in_flight,
    "entry_overwritten": entry_overwritten,
    "read_allowed": read_allowed,
    "read_at_old_leader": read_at_old_leader,
    "read_at_new_leader": read_at_new_leader,
    "messages_lost": messages_lost,
    "replies_reordered": replies_reordered,
    "restarted_with_state": restarted_with_state,
    "restarted_with_snapshot": restarted_with_snapshot,
    "snapshot_taken": snapshot_taken,
    "snapshot_installed": snapshot_installed,
    "write_acknowledged": write_acknowledged,
    "crashed_during_call": crashed_during_call,
    "members_changed": members_changed,
    "change_refused": change_refused,
    "change_not_sent": change_not_sent,
    "change_overwritten": change_overwritten,
}
"""Every fact by the name that a suite's ``must_happen`` uses. Its docstring completes a sentence in traces; a second
paragraph is for the reference."""


class RequiredEvents(TakesByKind):
    """Watches a run for the facts that a test must show.

    Attributes:
        missing: Those that have not happened yet, in the suite's order.
        on_done: Called when none is missing: no event means anything to it any more.
    """

    _KINDS = (
        ReadBegan, ReadEnded,
        StateRead, Started, Applied, Connected, Disconnected, FaultBegan, FaultEnded, ServerCreated,
        ServerCrashed, SnapshotTaken, SnapshotApplied, RpcSent, RpcDelivered, RpcReplied, RpcAnswered, RpcDelayed,
        RpcDropped, OperationCalled, OperationReturned,
        MembersRead, ChangeAsked, ChangeAnswered,
    )  # fmt: skip

    def __init__(self, names: tuple[str, ...], quorum: Quorum, voters: tuple[int, ...] | None = None) -> None:
        self.missing = list(names)
        self._history = RunState(quorum, voters)
        super().__init__(dict.fromkeys(self._KINDS, self._on_event))

    def _on_event(self, event: Event) -> None:
        self.missing = [name for name in self.missing if not FACTS[name](event, self._history)]
        if self.missing:
            self._history.note(event)
        else:
            self.on_done()

    @property
    def unelected_leader(self) -> tuple[int, int] | None:
        """The server and the term of the run's only unelected leader, if nothing but an election is missing."""
        leaders = self._history.self_made
        return next(iter(leaders)) if len(leaders) == 1 and self.missing == ["leader_elected"] else None


def describe_fact(name: str) -> str:
    """What a fact says, as the end of a sentence. It stands in traces, so it stays as it is."""
    return (FACTS[name].__doc__ or name).partition("\n")[0]


def explain_fact(name: str) -> str:
    """The same for readers of the reference: the second paragraph, where the first is hard to read."""
    first, _, second = (FACTS[name].__doc__ or name).partition("\n\n")
    return " ".join((second or first).split())
