"""What a power loss leaves of the changes that were not synced.

*ALICE* is Pillai et al., "All File Systems Are Not Created Equal" (OSDI 2014). Its Table 1 has what was seen on sixteen
configurations of six file systems.

``power`` is a journalling file system that writes data before it records a file's new size, such as ext4 with
``data=ordered`` (ext4(5)):

- Changes of names are atomic, and survive in their order (ALICE: "directory op", "dir op → any op").
- A file's appends and changes of size survive in their order. An append may be cut, but only at the end of a sector
  (ALICE: "single sector append", "multi-block prefix append", "append → append").
- Overwritten sectors survive one by one (ALICE: "single sector overwrite", "single block overwrite").
- There is no order between files, or between a file's bytes and its names (ALICE: "append → any op"). So a renamed
  file may be empty. ext4 guards against that by ``auto_da_alloc``, but ext4(5) calls code that relies on it broken.

``posix`` adds what weaker file systems do, and what fsync(2) allows:

- A name needs the sync of its folder (fsync(2)), and the names of two folders have no order (ALICE: "dir op → any op").
- A file's size may be recorded without its new bytes. They are then zeros or old data (ext4(5), ``data=writeback``;
  ALICE §2.2.1). An append may be cut at any byte, as in the default model of ALICE's tool.

Neither model damages what was synced, tears a sector that is overwritten, or tears a rename. Both keep
the changes of names in one folder in their order, which POSIX does not promise.
"""

from collections.abc import Sequence
from enum import Enum, auto
from itertools import pairwise
from random import Random

from msgspec.structs import replace

from raftkit.cluster.folders._saved import name_orders
from raftkit.model import DiskModel
from raftkit.model.file_changes import MadeChange
from raftkit.model.files import SECTOR, FileChange, FolderOperation

CHANCES = (0.0, 0.5, 0.5, 0.8)
"""The chance of each change to survive, drawn for each loss. 0 finds a missing sync, the others a wrong order."""


class Lost(Enum):
    """Which of the changes that were not synced a crash loses, where a fault chooses that."""

    BYTES = auto()  # names and truncations survive: a file that was renamed without a sync is empty
    ALL = auto()
    NOTHING = auto()
    SOME = auto()


_CHANCES_OF = {Lost.BYTES: (0.0,), Lost.ALL: (0.0,), Lost.NOTHING: (1.0,), Lost.SOME: (0.3,), None: CHANCES}


def losses(
    pending: Sequence[MadeChange], model: DiskModel, random: Random, lost: Lost | None = None
) -> dict[int, list[FileChange]]:
    """Return what is left of each change that does not survive whole, by its line."""
    loss = _Loss(model, random, lost)
    left = {each.line: loss.pieces(each.change) for each in pending}
    return {each.line: left[each.line] for each in pending if left[each.line] != [each.change]}


class _Loss:
    def __init__(self, model: DiskModel, random: Random, lost: Lost | None) -> None:
        self._model, self._random, self._chance = model, random, random.choice(_CHANCES_OF[lost])
        self._keeps_metadata = lost is Lost.BYTES
        self._stopped_names: set[tuple[str, int]] = set()
        self._ends: dict[int, int] = {}  # by file whose size stays behind: from where on no byte survives
        self._stale: set[tuple[int, int]] = set()  # the sectors that lack a write, and so all later ones

    def pieces(self, change: FileChange) -> list[FileChange]:
        if change.names:
            orders = name_orders(change, self._model)
            if self._stopped_names.isdisjoint(orders) and (self._keeps_metadata or self._survives()):
                return [change]
            self._stopped_names |= orders
            return []
        if change.operation is FolderOperation.OVERWRITE:
            sectors = _sectors(change)
            end = self._ends.get(change.node, change.end)
            left = [each for each in sectors if each.end <= end and self._is_written(each)]
            self._stale.update(_place(each) for each in sectors if each.end > end)
            return [change] if len(left) == len(sectors) else left
        if change.node in self._ends:
            self._ends[change.node] = min(self._ends[change.node], change.offset)
            return []
        if change.data:
            return self._of_append(change)
        if self._keeps_metadata or self._survives():
            return [change]
        self._ends[change.node] = 0
        return []

    def _of_append(self, change: FileChange) -> list[FileChange]:
        random, is_posix = self._random, self._model is DiskModel.POSIX
        is_stale = _place(change) in self._stale
        if not is_stale and self._survives():
            return [change]
        if is_posix and self._chance and random.random() < 0.5:
            junk = random.choice((bytes, random.randbytes))
            left = [
                each if self._is_written(each) else replace(each, data=junk(len(each.data)))
                for each in _sectors(change)
            ]
            return [change] if b"".join(each.data for each in left) == change.data else left
        cuts = [each.offset for each in _sectors(change)[1:]]
        if (
            is_posix and len(change.data) > 1
        ):  # a reader is most likely to be wrong about the first or the last byte
            cuts = [change.offset + 1, change.end - 1, random.randrange(change.offset + 1, change.end)]
        end = self._ends[change.node] = (
            random.choice(cuts) if cuts and self._chance and not is_stale else change.offset
        )
        return [replace(change, data=change.data[: end - change.offset])] if end > change.offset else []

    def _is_written(self, sector: FileChange) -> bool:
        if _place(sector) in self._stale or not self._survives():
            self._stale.add(_place(sector))
        return _place(sector) not in self._stale

    def _survives(self) -> bool:
        return self._random.random() < self._chance


def _place(change: FileChange) -> tuple[int, int]:
    return change.node, change.offset // SECTOR


def _sectors(change: FileChange) -> list[FileChange]:
    edges = [change.offset, *range((change.offset // SECTOR + 1) * SECTOR, change.end, SECTOR), change.end]
    return [
        replace(change, offset=start, data=change.data[start - change.offset : end - change.offset])
        for start, end in pairwise(edges)
    ]
