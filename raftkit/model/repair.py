"""A difference in the servers' files, for a run that looks for the cause of a failure."""

from dataclasses import dataclass

from raftkit.model.file_changes import NEVER


@dataclass(frozen=True, slots=True, kw_only=True)
class Repair:
    """How a run differs from that of its seed, in order to find out which change of a file has made it fail.

    Attributes:
        server: With ``incarnation``, the crash that goes otherwise.
        restored: The changes up to this line of the trace survive. Those that the crash has cut off count on from it.
        dropped: The changes from this line on do not happen.
        harmless_from_ns: From this moment on, other crashes lose nothing, and cut off no change.
        flushed: The file and the line whose writes are flushed and synced before each message.
        spares_disks: Whether no fault makes a write or a sync fail.
    """

    server: int = -1
    incarnation: int = -1
    restored: int = 0
    dropped: int = NEVER
    harmless_from_ns: int = NEVER
    flushed: tuple[str, int] | None = None
    spares_disks: bool = False
