"""The changes of a server's folder in one run, and what a crash has left of them."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from raftkit.model.files import FileChange, FolderContents, FolderImage

NEVER = 1 << 62
"""A line after all lines of a trace."""
CLONE = 0
"""In the place of an incarnation: the clones of a server that are started after the test, to try its promises."""


@dataclass(slots=True, eq=False)
class MadeChange:
    """A change, with its line in the trace.

    Attributes:
        durable_from: The line from which a power loss leaves it as it is.
        sync_has_failed: Whether a sync that covered it has failed.
    """

    change: FileChange
    line: int
    at_ns: int
    durable_from: int = NEVER
    sync_has_failed: bool = False


@dataclass(frozen=True, slots=True, eq=False)
class FolderMoment:
    """A folder at a line of the trace. Taking one costs nothing: it shares the list, which only grows."""

    base: FolderImage
    log: list[MadeChange]
    line: int

    @property
    def changes(self) -> list[MadeChange]:
        return [each for each in self.log if each.line <= self.line]

    @property
    def pending(self) -> list[MadeChange]:
        return [each for each in self.changes if each.durable_from > self.line]

    def image(self, left: Mapping[int, Sequence[FileChange]], more: Iterable[FileChange] = ()) -> FolderImage:
        """Return the contents, if only these pieces are ``left`` of the changes at some lines, and ``more`` follow."""
        contents = FolderContents(self.base)
        pieces = [piece for each in self.changes for piece in left.get(each.line, (each.change,))]
        for piece in (*pieces, *more):
            contents.take(piece)
        return contents.image()

    def __eq__(self, other: object) -> bool:
        """Whether both have the same durable bytes."""
        return isinstance(other, FolderMoment) and self._durable() == other._durable()

    def __hash__(self) -> int:
        return 0

    def _durable(self) -> list[bytes]:
        return sorted(self.image({each.line: () for each in self.pending}).files.values())


@dataclass(frozen=True, slots=True)
class CrashedFolder:
    """What a crash has done to a folder.

    Attributes:
        left: What is left of each change that has not survived whole, by its line.
        cut_off: The changes that the server would have made next.
    """

    server: int
    incarnation: int
    at_ns: int
    files: FolderMoment
    left: dict[int, list[FileChange]]
    cut_off: list[MadeChange]
