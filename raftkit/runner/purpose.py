"""What a run is for. Each purpose has the data that only it needs.

One run gives the verdict of a test and a seed. All others repeat that run: to check it, to explain it, to try what a
change does to it, or to debug it.
"""

from typing import TYPE_CHECKING

import msgspec

from raftkit.model.repair import Repair

if TYPE_CHECKING:
    from raftkit.runner.instruments.debugger import TimeDebugger
else:
    TimeDebugger = object  # pdb is slow to import, and a debugger never crosses a pipe


class _Tagged(msgspec.Struct, frozen=True, tag=True):
    """A value that names its class when it is sent to a runner child."""


# --- the changes that a variation can try ---


class Continuation(_Tagged, frozen=True, kw_only=True):
    """The run leaves its seed, and continues with other random numbers.

    Attributes:
        line: The trace is that of the seed up to this line, counted from 1.
        number: Another number gives other random numbers.
    """

    line: int
    number: int


class RepairedFiles(_Tagged, frozen=True):
    """The servers' files differ from those of the seed's run; see ``raftkit/explain/files``."""

    repair: Repair


class FewerCrashes(_Tagged, frozen=True):
    """Servers crash only after the saves at these sites, and not after each kind of save."""

    sites: tuple[str, ...]


class OnReference(_Tagged, frozen=True):
    """A key/value service runs on raftkit's correct Raft, in place of its own."""


Change = Continuation | RepairedFiles | FewerCrashes | OnReference


# --- the purposes ---


class ForVerdict(_Tagged, frozen=True, kw_only=True):
    """The run decides whether the test passes.

    Attributes:
        live_logs: Whether the implementation's log lines are passed on as they happen.
    """

    live_logs: bool = False


class ForClaim(_Tagged, frozen=True):
    """The run may only claim a pass, because the harness shares the isolated process; see ``claims``."""


class ForFinding(_Tagged, frozen=True):
    """The run repeats one that has shown a mistake, in a mode in which that mistake is the verdict.

    Attributes:
        found_ns: When the mistake was seen, so that the rest of the run need not be read; 0 if that is not known.
        has_evidence: Whether it had evidence then. If the beginning of the run lacks that, the rest is read, too.
    """

    found_ns: int = 0
    has_evidence: bool = False


class RepeatingPurpose(_Tagged, frozen=True, kw_only=True):
    """The base of the purposes that repeat an earlier run.

    Attributes:
        first_trace_file: The trace of that run, if it has one. Isolation hides its folder from the implementation.
    """

    first_trace_file: str = ""


class ForCheck(RepeatingPurpose, frozen=True, kw_only=True):
    """The run repeats a pass and records the servers' fields, for the invariants."""


class ForExplanation(RepeatingPurpose, frozen=True, kw_only=True):
    """The run repeats a failure and records fields and statements, to find the line that is to blame.

    Attributes:
        records_service: Whether the key/value service is recorded, in place of the Raft.
    """

    records_service: bool = False


class ForVariation(RepeatingPurpose, frozen=True, kw_only=True):
    """The run shows whether the verdict stays when something differs.

    Attributes:
        change: The difference. It is None if only the seed, the mode or the conditions differ.
    """

    change: Change | None = None


class ForDebugger(_Tagged, frozen=True):
    """The run stops in pdb. It is made in the debugger's own process."""

    debugger: TimeDebugger


class ForDelve(_Tagged, frozen=True):
    """The run prepares a session of Go's debugger; see ``raftkit/commands/debug``.

    Attributes:
        program: The lab's build with probes, which runs in place of the usual one.
    """

    program: str


Purpose = (
    ForVerdict | ForClaim | ForFinding | ForCheck | ForExplanation | ForVariation | ForDebugger | ForDelve
)
ForRecording = ForCheck | ForExplanation
"""The purposes for which the world is instrumented."""
ForDebugging = ForDebugger | ForDelve


def records_service(purpose: Purpose) -> bool:
    """Whether a run records a key/value service, and not its Raft."""
    return isinstance(purpose, ForExplanation) and purpose.records_service
