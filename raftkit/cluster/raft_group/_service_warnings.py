"""The warnings of a service about a Raft that misuses the apply channel or snapshots, but may still pass."""

from dataclasses import dataclass

_NOT_CHECKED = "the tester of this lab's edition does not check this"


@dataclass(frozen=True, slots=True, kw_only=True)
class ServiceWarning:
    """The texts of a ``BehaviourWarning``. The service adds the time and the server."""

    kind: str
    summary: str
    expected: str
    observed: str = _NOT_CHECKED
    advice: str


def older_snapshot_saved(server: int, old_index: int, new_index: int) -> ServiceWarning:
    """It does harm only if the server restarts before it saves the next snapshot."""
    return ServiceWarning(
        kind="OlderSnapshotSaved",
        summary="a server replaces its saved snapshot with an older one",
        expected="a server keeps the snapshot with the higher index (Raft §7, Figure 13)",
        observed=f"server {server} replaced a snapshot up to index {old_index} with a "
        f"snapshot up to index {new_index}",
        advice="hold the lock from the comparison of the two snapshots' indexes until the save",
    )


def snapshot_in_own_form(server: int) -> ServiceWarning:
    """See ``ApplyFault.OWN_SAVED_FORM``."""
    return ServiceWarning(
        kind="SnapshotSavedInOwnForm",
        summary=f"server {server} saves a snapshot in a form of its own, which its service cannot read",
        expected="after a restart, the persister returns the same bytes that the service passed to Snapshot",
        advice="save the snapshot's bytes unchanged, and its index and term with the Raft state",
    )


def own_command(server: int, index: int) -> ServiceWarning:
    """Raft allows such a command, for example the no-op of a new leader (§8)."""
    return ServiceWarning(
        kind="OwnCommandApplied",
        summary=f"server {server} applies a command that no client sent, at index {index}",
        expected="only commands that were passed to Start: some of the course's tests count on their indexes",
        advice="add no entry of your own to the log, such as a no-op",
    )


def old_command(server: int, index: int, last_applied: int) -> ServiceWarning:
    """See ``ApplyFault.OLD_COMMAND``."""
    return ServiceWarning(
        kind="OldCommandApplied",
        summary=f"server {server} applies index {index} after index {last_applied}",
        expected=_next_index(last_applied),
        advice="apply commands and snapshots in one goroutine, or let your service ignore old commands",
    )


def skipped_log(server: int, index: int, last_applied: int) -> ServiceWarning:
    """See ``ApplyFault.SKIPPED_LOG``."""
    return ServiceWarning(
        kind="LogNotAppliedAgain",
        summary=f"after a restart, server {server} begins to apply at index {index}, not {last_applied + 1}",
        expected=_next_index(last_applied),
        observed="the tester of this lab's edition remembers what a server had applied before its crash",
        advice="do not save lastApplied: a service that keeps its state in memory needs all commands again",
    )


def old_snapshot(server: int, index: int, last_applied: int) -> ServiceWarning:
    """See ``ApplyFault.OLD_SNAPSHOT``."""
    return ServiceWarning(
        kind="OldSnapshotApplied",
        summary=f"server {server} applies a snapshot up to index {index} after index {last_applied}",
        expected="a snapshot never takes the service back (Raft §7)",
        advice="drop a snapshot whose index is not above lastApplied",
    )


def changed_snapshot(server: int) -> ServiceWarning:
    """See ``ApplyFault.CHANGED_SNAPSHOT``."""
    return ServiceWarning(
        kind="ChangedSnapshotApplied",
        summary=f"server {server} changes the bytes of its service's snapshots",
        expected="the bytes that were passed to Snapshot for this index, unchanged",
        advice="save and send a snapshot's index and term beside its bytes",
    )


def _next_index(last_applied: int) -> str:
    return f"index {last_applied + 1} comes next (Raft §5.3)"
