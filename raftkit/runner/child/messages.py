"""What a runner child and its parent say to each other, in frames of ``raftkit.support.processes``.

They have a pipe of their own, so that nothing an implementation prints can be taken for one.
"""

import signal

import msgspec

from raftkit.errors import Refusal
from raftkit.model import CHECK_NOT_STARTED, DroppedViolation, Failure, Result
from raftkit.runner.request import LogEvent, RunRequest
from raftkit.support.processes.own_work import Activity

# --- parent to child ---


class CheckCommand(msgspec.Struct, frozen=True, tag="check"):
    """Load this implementation and look at its shape; the two flags are those of a RunMode."""

    implementation: str
    isolate: bool = False
    replace_persister: bool = False


class RunCommand(msgspec.Struct, frozen=True, tag="run"):
    """Run this test."""

    request: RunRequest


class InstrumentedRerunCommand(msgspec.Struct, frozen=True, tag="instrumented rerun"):
    """Repeat the run that had this result, instrumented. Answered with the result, whose failure may say more now."""

    request: RunRequest
    result: Result


class CheckFieldsCommand(msgspec.Struct, frozen=True, tag="check fields"):
    """Repeat the run that has passed with this result, and check the servers' fields."""

    request: RunRequest
    result: Result


ToChild = CheckCommand | RunCommand | InstrumentedRerunCommand | CheckFieldsCommand

DUMP_SIGNAL = signal.SIGUSR1
"""Makes a child write down its Python stacks, and go on."""


# --- child to parent ---


class Ready(msgspec.Struct, frozen=True, tag="ready"):
    """Everything is imported; requests may come."""


class CommandReceived(msgspec.Struct, frozen=True, tag="started"):
    """The request has arrived: what happens from here on is its doing.

    Attributes:
        only_harness: Whether the implementation runs in processes of its own, and nothing of it in the child.
    """

    only_harness: bool = False


class Heartbeat(msgspec.Struct, frozen=True, tag="beat"):
    """The test moved since the last beat. The fields say what the harness itself has used of the process.

    Attributes:
        activity: Whose work the process does from now on. A beat is sent whenever that changes.
    """

    harness_cpu_seconds: float = 0.0
    harness_bytes: int = 0
    activity: Activity = Activity.TEST


class LogForwarded(msgspec.Struct, frozen=True, tag="logged"):
    """The implementation said something."""

    event: LogEvent


class CheckPassed(msgspec.Struct, frozen=True, tag="checked"):
    """The implementation has the right shape."""

    implementation: str


class CheckRefused(msgspec.Struct, frozen=True, tag="refused"):
    """The implementation has the wrong shape: a ContractError, field by field."""

    message: str
    where: str = ""
    found: str = ""
    wanted: str = ""
    advice: str = ""
    refusal: Refusal = Refusal.OTHER


class IsolationRefused(msgspec.Struct, frozen=True, tag="no isolation"):
    """Isolation does not hold on this machine: the message of a NoIsolation."""

    message: str


class Judged(msgspec.Struct, frozen=True, tag="judged"):
    """The test has failed, and is explained now. Whatever happens to the child from here on, this result stands."""

    result: Result


class MachineFailed(msgspec.Struct, frozen=True, tag="machine"):
    """The machine has stopped the work: a MachineFault, field by field."""

    message: str
    advice: str


class Done(msgspec.Struct, frozen=True, tag="done"):
    """The test ended."""

    result: Result


class FieldsChecked(msgspec.Struct, frozen=True, tag="fields checked"):
    """The first violation of each kind, how many rules have judged the run, and why not all, if so."""

    violations: tuple[Failure, ...] = ()
    blind_spot: str = ""
    rules: int = 0
    has_skipped: bool = False
    suspicions: frozenset[DroppedViolation] = frozenset()
    could_not_start: bool = False

    @classmethod
    def not_started(cls, why: str) -> "FieldsChecked":
        """Return the answer for a run that has passed, and that an error of raftkit keeps from being checked."""
        return cls(blind_spot=f"{CHECK_NOT_STARTED}: {why}", has_skipped=True, could_not_start=True)


class InternalError(msgspec.Struct, frozen=True, tag="broken"):
    """Raftkit itself failed: a traceback."""

    text: str


FromChild = (
    Ready
    | CommandReceived
    | Heartbeat
    | LogForwarded
    | CheckPassed
    | CheckRefused
    | IsolationRefused
    | Judged
    | MachineFailed
    | Done
    | FieldsChecked
    | InternalError
)


class InvalidBytes(msgspec.Struct, frozen=True):
    """What came over the pipe is no frame; nothing after it can be read. Never sent, only received."""

    text: str
