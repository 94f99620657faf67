"""What the tester of each edition does with a Raft, one row each. ``editions.py`` says which row a lab has.

The rows follow ``config.go`` and ``labrpc.go``, and from 2025 on ``server.go``, ``test.go`` and ``tester1``. Go's
driver gets a row with each new server, and reads its fields by their names. Where the steps of a test differ, its suite
says so under ``editions``.

All of the course's testers have this in common:

* ``applyCh`` has no buffer, and one goroutine reads it. That goroutine also calls ``Snapshot``, at every tenth index.
* In a test without snapshots, it reads only ``CommandValid``. In a test with snapshots, ``SnapshotValid`` goes first.
* A handler has two parameters, of which the second is a pointer, and no result. A call names it by its receiver's type.
"""

from dataclasses import dataclass, replace
from enum import Flag, StrEnum, auto


class ApplyFault(Flag):
    """A way in which a Raft misuses ``applyCh`` or the service's snapshots, without applying a wrong command."""

    NONE = 0
    OLD_COMMAND = auto()
    """It applies an index again, or its placeholder at index 0."""
    SKIPPED_LOG = auto()
    """After a restart, it goes on where it had been, instead of applying its log again."""
    OLD_SNAPSHOT = auto()
    """It takes the service back to an older snapshot, and applies the later commands again."""
    CHANGED_SNAPSHOT = auto()
    """It hands over other bytes than the service has made for that index, but the tester can decode them."""
    OWN_SAVED_FORM = auto()
    """It saves the service's snapshot inside a record of its own."""


class SnapshotForm(StrEnum):
    """The bytes that a tester passes to ``Snapshot``."""

    MESSAGE_PACK = "message_pack"  # the index and all commands
    GOB_COMMAND = "gob_command"  # only the last command
    GOB_LOG = "gob_log"  # the index, and then all commands as a []interface{}, with nil at index 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Tester:
    """How a tester calls a Raft, and what it accepts. The defaults are raftkit's, for all that is no Go lab.

    Attributes:
        is_of_course: Whether it has the traits that this module's docstring lists.
        reads_during_make: Whether it reads ``applyCh`` before ``Make`` has returned.
        restores_after_make: Whether it reads the saved snapshot only when ``Make`` has returned.
        asks_before_installing: Whether it calls ``CondInstallSnapshot``.
        calls_kill: Whether it ends a server by ``Kill``. The course's testers wait until that has returned.
        has_server_processes: Whether it runs each server in a process of its own.
        keeps_argument_type: Whether a handler gets the very type that was passed to ``Call``, so that the two must
            agree. Otherwise gob converts it to the handler's type.
        ignores_gob_errors: Whether a handler gets a zero value if gob cannot encode the arguments.
        has_atomic_save: Whether its Persister can save the state and the snapshot in one call.
        persister_keeps_nil: Whether its Persister returns nil before the first save. A copy is never nil.
        counts_bytes: Whether its tests limit the bytes in RPCs.
        allows_term_zero: Whether its tests accept a first leader in term 0.
        always_retries: Whether it offers every command again that is not committed within two seconds.
        wants_ints: Whether it fails on a command that is no int. No tester minds that no client has sent a command.
        lacks_tests: The tests that came later, although the edition asked for all that they need.
        misses: What it does not notice in a test without snapshots.
        misses_with_snapshots: What it does not notice in a test with them.
        allows: What raftkit allows by default, with a warning, because it breaks neither Raft nor the handout.
    """

    is_of_course: bool = False
    reads_during_make: bool = True
    restores_after_make: bool = False
    asks_before_installing: bool = True
    calls_kill: bool = True
    has_server_processes: bool = False
    keeps_argument_type: bool = False
    ignores_gob_errors: bool = False
    has_atomic_save: bool = True
    persister_keeps_nil: bool = False
    counts_bytes: bool = True
    allows_term_zero: bool = False
    always_retries: bool = False
    wants_ints: bool = False
    snapshot_form: SnapshotForm = SnapshotForm.MESSAGE_PACK
    lacks_tests: frozenset[str] = frozenset()
    misses: ApplyFault = ApplyFault.NONE
    misses_with_snapshots: ApplyFault = ApplyFault.NONE
    allows: ApplyFault = ApplyFault.NONE

    def is_laxer_than(self, other: "Tester") -> bool:
        """Whether a Raft can pass by default with a mistake that the other fails."""
        lacks_a_call = (other.calls_kill and not self.calls_kill) or (
            other.is_of_course and not self.is_of_course
        )
        return lacks_a_call or bool(self.allows & ~other.allows)


OWN_TESTER = Tester()
_NEW_IN_2023 = frozenset({"TestFollowerFailure2B", "TestLeaderFailure2B", "TestSnapshotInit2D"})

# Each row says what has changed since the row before.
TESTER_2016 = Tester(
    is_of_course=True,
    asks_before_installing=False,
    keeps_argument_type=True,
    ignores_gob_errors=True,
    has_atomic_save=False,
    persister_keeps_nil=True,
    counts_bytes=False,
    allows_term_zero=True,
    always_retries=True,
    wants_ints=True,
    lacks_tests=_NEW_IN_2023 | {"TestManyElections2A"},
    misses=ApplyFault.OLD_COMMAND | ApplyFault.SKIPPED_LOG,
    allows=ApplyFault.OLD_COMMAND | ApplyFault.SKIPPED_LOG | ApplyFault.OWN_SAVED_FORM,
)
TESTER_2018 = replace(TESTER_2016, has_atomic_save=True, always_retries=False)
TESTER_2020 = replace(
    TESTER_2018,
    counts_bytes=True,
    allows_term_zero=False,
    wants_ints=False,
)
TESTER_2021 = replace(
    TESTER_2020,
    reads_during_make=False,
    asks_before_installing=True,
    ignores_gob_errors=False,
    persister_keeps_nil=False,
    snapshot_form=SnapshotForm.GOB_COMMAND,
    lacks_tests=_NEW_IN_2023 | {"TestSnapshotAllCrash2D"},
    misses_with_snapshots=~ApplyFault.NONE,
)
TESTER_2022 = replace(
    TESTER_2021,
    snapshot_form=SnapshotForm.GOB_LOG,
    lacks_tests=_NEW_IN_2023,
    misses_with_snapshots=ApplyFault.OLD_SNAPSHOT | ApplyFault.CHANGED_SNAPSHOT,
    allows=ApplyFault.NONE,
)
TESTER_2023 = replace(TESTER_2022, asks_before_installing=False, lacks_tests=frozenset())
TESTER_2025 = replace(
    TESTER_2023,
    restores_after_make=True,
    misses=ApplyFault.OLD_COMMAND,  # it forgets at a restart what a server has applied
)
TESTER_2026 = replace(TESTER_2023, calls_kill=False, has_server_processes=True, keeps_argument_type=False)
