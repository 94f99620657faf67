"""What a check saw besides servers, term and index, and what the trace does not show: data for explanations."""

from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple

from raftkit.model._explanation import ThreadPlace

# What a server promises by a message, and so must still know after a restart (Raft §5.1, Figure 2).


class PromiseKind(StrEnum):
    """The three things that a server saves."""

    TERM = "term"
    VOTE = "vote"
    ENTRY = "entry"


@dataclass(frozen=True, slots=True, kw_only=True)
class Promise:
    """A server has said yes in a term.

    Attributes:
        term: That of the message. For an entry, it is the entry's own term.
        candidate: Who got the vote.
        index: Where the entry is, as messages count.
        is_plainly_unsaved: Whether the server's last save is older than that term or entry, and so cannot have it.
        line: Where the trace has the message, if the run fails only later. The clone needs the disk of that line.
    """

    kind: PromiseKind
    server: int
    term: int
    candidate: int | None = None
    index: int = 0
    is_plainly_unsaved: bool = False
    line: int = 0


@dataclass(frozen=True, slots=True)
class GrownEntries:
    """A list in a leader's request to ``target``: it had ``sent`` items when it was sent, and has ``now`` items."""

    target: int
    sent: int
    now: int


@dataclass(frozen=True, slots=True)
class LateIndex:
    """An index that a server skipped came ``delay_ns`` after the failure; None if it did not come."""

    delay_ns: int | None


@dataclass(frozen=True, slots=True)
class IdleServers:
    """No thread wakes up before ``until_ns``; None if no thread has a timer."""

    until_ns: int | None


@dataclass(frozen=True, slots=True)
class EndedThreads:
    """Functions that run in a thread of every server except this one."""

    server: int
    functions: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class SecondVote:
    """A server voted at ``first_ns``, and a clone of it then voted for a rival, perhaps only after a restart."""

    first_ns: int
    after_restart: bool


@dataclass(frozen=True, slots=True)
class RaisedException:
    """An exception of the implementation's. Its texts are untrusted.

    Attributes:
        values: The numbers and sizes in the expression that raised: ``0 items in self.log, index = 12``.
    """

    message: str = ""
    values: str = ""


@dataclass(frozen=True, slots=True)
class ChangeEntry:
    """A configuration's entry, and the ``call`` that first sent it. The first configuration has index 0 and no call."""

    index: int
    term: int
    call: int | None


@dataclass(frozen=True, slots=True)
class Count:
    """The servers that a candidate or leader could count, and all voters of the configurations that it may use."""

    counted: tuple[int, ...]
    voters: tuple[int, ...]


@dataclass(frozen=True, slots=True)
class CallProgress:
    """How far the calls of clerks had got when a lab's own test reached its time limit.

    Attributes:
        total_ns: How long the calls that have returned took together.
        settled_ns: When the last stuck call began, or the tester last changed the network if that was later.
        stuck_since_ns: When each stuck call began.
    """

    returned: int
    total_ns: int
    last_return_ns: int
    settled_ns: int
    stuck_since_ns: tuple[int, ...]


@dataclass(frozen=True, slots=True)
class Flood:
    """In a lab's own test, the servers have sent RPCs without pause from ``began_ns`` until ``last_ns`` at least.

    Attributes:
        rpcs_before: How many RPCs the test had made at the first of these moments; ``rpcs`` is for the second.
    """

    began_ns: int
    last_ns: int
    rpcs_before: int
    rpcs: int


@dataclass(frozen=True, slots=True)
class SaveCrash:
    """A crash right after a save.

    Attributes:
        site: The lines of the save, as in ``raft.go:31/raft.go:88``; empty if they are unknown.
        has_old_request: Whether an earlier InstallSnapshot to the server was still on its way.
    """

    server: int
    at_ns: int
    site: str
    has_old_request: bool


CRASHES_CUT_SHORT = "the time for crashes has ended: some kinds of save may have had none"


@dataclass(frozen=True, slots=True, kw_only=True)
class Evidence:
    """What a failure rests on; most failures have only one of these fields.

    Attributes:
        lock_left_ns: When a thread ended without releasing its lock.
        compared_terms: The terms in the condition of a suite's check.
        no_acceptor: Whether that condition is about a command that no server accepted.
        missing_commands: Commands that a suite misses in the log, listed as the failure shows them.
        unreturned_call: The first call of the tester that has not returned.
        locked_out_at: The line at which a lab's own test waits for a lock at its time limit: ``raft/raft.go:88``.
        lacks_snapshots: Whether the implementation, or its adapter, has no method that takes a snapshot.
        was_killed: Whether the process was ended by SIGKILL, or by another signal that asks for its end.
        changes: The last configuration in a server's log; then the one before it, or the one that it uses instead.
        is_change_replaced: Whether the one that it uses instead is not in its log any more.
        operations: The numbers of the clerks' calls that it is about; the first is impossible, or has not returned.
        threads: Where the threads of a service were, when a call had not returned.
        difference: Where the two values in a tester's complaint differ, if its summary has only their ends.
        pause_site: In a repeat with a ``LastPause``, the lines of that pause: ``raft.go:31/raft.go:88``.
        crashes: Those that ``crash_at_each_operation`` has made after saves.
        checked_until_ns: For a violation in a test of the lab, up to when the invariants have read the run.
        double_vote_ns: When a candidate voted for another, if a clone of it has confirmed that only after the run.
        rule_broken_ns: When an oracle objected, if that has failed a test of the course. The test went on.
        promise: What an oracle misses in a server's saves.
    """

    exception: RaisedException | None = None
    grown_entries: GrownEntries | None = None
    late_index: LateIndex | None = None
    second_vote: SecondVote | None = None
    idle_servers: IdleServers | None = None
    ended_threads: EndedThreads | None = None
    lock_left_ns: int | None = None
    compared_terms: tuple[int, ...] = ()
    no_acceptor: bool = False
    missing_commands: str = ""
    unreturned_call: str = ""
    lacks_snapshots: bool = False
    was_killed: bool = False
    changes: tuple[ChangeEntry, ...] = ()
    is_change_replaced: bool = False
    count: Count | None = None
    operations: tuple[int, ...] = ()
    threads: tuple[ThreadPlace, ...] = ()
    progress: CallProgress | None = None
    flood: Flood | None = None
    difference: str = ""
    pause_site: str = ""
    crashes: tuple[SaveCrash, ...] = ()
    rule_broken_ns: int | None = None
    double_vote_ns: int | None = None
    checked_until_ns: int | None = None
    locked_out_at: str = ""
    promise: Promise | None = None


NO_EVIDENCE = Evidence()


class FirstTimeouts(NamedTuple):
    """How long each server has waited before its first election; empty if one has never begun any.

    Attributes:
        are_certain: False if no election was recognised, so that an unknown request was taken for one.
    """

    times_ns: list[int]
    are_certain: bool = False
