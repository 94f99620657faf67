"""What the finders of causes are given, whoever has run the test."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from raftkit.course.go.syntax import GoFile
from raftkit.model import Code, Failure, Result
from raftkit.model.evidence import FirstTimeouts
from raftkit.model.files import CrashedFolder, MadeChange, Repair
from raftkit.trace.history import RunHistory

if TYPE_CHECKING:
    from raftkit.invariants.recording.history import History
    from raftkit.trace.clones import Clones


class FileFaults(Protocol):
    """What crashes and failed writes have done to the servers' files; ``cluster.folders.Folders`` explains each."""

    @property
    def has_suspects(self) -> bool: ...
    @property
    def crashes(self) -> Sequence[CrashedFolder]: ...
    @property
    def buffered(self) -> Mapping[tuple[str, int], tuple[int, MadeChange]]: ...
    @property
    def failed_writes(self) -> Sequence[tuple[int, MadeChange]]: ...


class Variations(Protocol):
    """Repeats the failed run with one difference."""

    @property
    def folders(self) -> FileFaults: ...
    @property
    def clock_factor(self) -> int: ...
    @property
    def adapter(self) -> str:
        """The file of the Raft, if it is a Python adapter."""

    def adapter_error(self) -> tuple[str, Code] | None:
        """Return the text and the line of the first error that leaves the adapter."""

    def with_repair(self, repair: Repair) -> Result:
        """Return the result with other contents of the servers' files."""

    def with_clock_factor(self, factor: int) -> Result:
        """Return the result with faster clocks."""

    def first_timeouts(self) -> FirstTimeouts:
        """Return how long servers that hear nothing wait before they stand for election."""

    def keep_folder(self, crash: CrashedFolder) -> None:
        """Store a server's folder beside the trace, as it was before and after a crash."""


@dataclass(frozen=True, slots=True)
class FailedRun:
    """A run that did not pass. A finder whose input is None is not asked.

    Attributes:
        failure: That of the result, as the finders so far have explained it.
        recorded: The servers' statements and fields.
        go_package: The files of the Raft, if it is a Go lab.
        clones: Starts clones of the recorded servers, as witnesses.
    """

    result: Result
    failure: Failure
    history: RunHistory
    recorded: "History | None" = None
    go_package: list[GoFile] | None = None
    variations: Variations | None = None
    clones: "Clones | None" = None
