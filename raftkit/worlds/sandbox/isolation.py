"""How far an implementation can be isolated on this machine, and whether that is enough to run it."""

from enum import StrEnum

import msgspec

from raftkit.errors import NoIsolation


class Level(StrEnum):
    """How a world's process is locked in, strongest first."""

    SEALED = "sealed"  # namespaces and a root of its own, a system call filter, limits
    CHROOTED = "chrooted"  # a root of copies, an unused user, a system call filter, limits; for Gradescope
    FILTERED = "filtered"  # Landlock, a system call filter, limits
    LIMITED = "limited"  # none of these works, so nothing runs
    NONE = "none"  # the process that tries them cannot be started


class Isolation(msgspec.Struct, frozen=True):
    """What this machine offers.

    Attributes:
        files: Whether files that the implementation has no need of are out of its reach.
        reasons: Why each stronger level does not work.
    """

    level: Level
    files: bool
    reasons: tuple[str, ...] = ()

    @property
    def holds(self) -> bool:
        """Whether untrusted code may run here. If not, every command that would isolate it refuses."""
        return self.files and self.level not in (Level.LIMITED, Level.NONE)

    def require(self) -> None:
        """Raise ``NoIsolation``, unless isolation holds."""
        if not self.holds:
            raise NoIsolation(
                self.refusal("test it anew and leave out --isolate,\n       or use replay --no-isolate")
            )

    def refusal(self, way_out: str) -> str:
        """Return the message of a command that refuses to run, because isolation does not hold."""
        lines = [
            "this machine cannot isolate the code, which could then read and delete files",
            *self.reasons,
            "try: Linux with namespaces or Landlock (raftkit docs isolation)",
            f"     if you trust the code, {way_out}",
        ]
        return "\n  ".join(lines)
