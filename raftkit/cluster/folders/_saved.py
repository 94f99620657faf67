"""One server's folder: an image, the changes since, which of them are synced, and what a power loss leaves.

What a sync covers (the comment on power loss below has the sources):

- The sync of a file covers its bytes and its size, and that of a folder covers its names (fsync(2)).
- In the model ``power``, the sync of a file also covers its own name, and a name covers all earlier changes of names.
- The sync of a map covers the pages of its range (msync(2)).
- After a failed sync, Linux takes the file's pages for clean. So a later sync covers these changes only where the
  server has written to the same page again (Rebello et al., "Can Applications Recover from fsync Failures?", 2020).
"""

from collections.abc import Sequence
from enum import Enum, auto
from itertools import pairwise
from random import Random

from msgspec.structs import replace

from raftkit.errors import RunFailed
from raftkit.model import DiskModel
from raftkit.model.files import (
    MOST_BYTES,
    MOST_NAMES,
    PAGE,
    SECTOR,
    Attributes,
    FileChange,
    FolderContents,
    FolderImage,
    FolderMoment,
    FolderOperation,
    MadeChange,
)
from raftkit.simulator import NEVER

KEPT_CHANGES = 256
KEPT_BYTES = MOST_BYTES // 4
"""Beyond twice as much, the older changes become durable without a sync: an operating system writes them in time.

That copies the files, so each page of the image allows one change more: a change then costs the same in any folder.
"""


class SavedFolder:
    """The folder of a server, over all its incarnations.

    Attributes:
        cut_off: The changes that the server would have made next, had it not crashed.
    """

    def __init__(self, model: DiskModel, base: FolderImage) -> None:
        self.last_node = base.last_node
        self.pending: list[MadeChange] = []
        self.cut_off: list[FileChange] = []
        self._model, self._base, self._line = model, base, 0
        self._log: list[MadeChange] = []
        self._sizes = {node: len(data) for node, data in base.files.items()}
        self._weights: list[int] = []
        self._weight, self._pages = 0, base.size // PAGE

    def saved(self) -> FolderMoment:
        """Return the folder as it is now."""
        return FolderMoment(self._base, self._log, self._line)

    def add(self, change: FileChange, line: int, at_ns: int) -> None:
        """Take a change."""
        made = MadeChange(change, line, at_ns, line if self._model is DiskModel.KILL else NEVER)
        self._line, self.last_node = line, max(self.last_node, change.node)
        self._log.append(made)
        if made.durable_from == NEVER:
            self.pending.append(made)
        size = self._sizes.get(change.node, 0)
        if not change.names:
            self._sizes[change.node] = max(size, change.end) if change.data else change.end
        self._weights.append(max(len(change.data), change.end - size))
        self._weight += self._weights[-1]
        if len(self._log) > 2 * KEPT_CHANGES + self._pages or self._weight > 2 * KEPT_BYTES:
            self._write_back()

    def set_attributes(self, node: int, attributes: Attributes) -> None:
        """Take a mode and times. No crash loses them."""
        known = self._base.attributes
        if node in known or len(known) < 4 * MOST_NAMES:  # only a world that lies has more nodes
            known[node] = attributes

    def sync(self, sync: FileChange, line: int) -> None:
        """Make the changes durable that a sync covers, and the earlier ones that they rest on."""
        self._line = line
        if not self.pending:
            return
        if sync.operation is FolderOperation.FAILED_SYNC:
            for each in self.pending:
                each.sync_has_failed |= each.change.node == sync.node and bool(each.change.data)
            return
        needed: set[object] = set()
        for each in reversed(self.pending):
            change = each.change
            if sync.node and not change.names and change.node != sync.node:
                continue
            order = self._order(change)
            if (self._covers(sync, change) and not each.sync_has_failed) or not needed.isdisjoint(order):
                each.durable_from = line
                needed.update(order)
            elif change.node in needed and not (change.names or each.sync_has_failed):
                each.durable_from = line  # a change of size must not overtake an older write
                needed.update(order)
        self.pending = [each for each in self.pending if each.durable_from > line]

    def _covers(self, sync: FileChange, change: FileChange) -> bool:
        if change.names:
            is_own = self._model is DiskModel.POWER and sync.node == change.node
            return not sync.node or is_own or any(folder == sync.node for folder, _, _ in change.names)
        if not sync.length or change.operation is not FolderOperation.OVERWRITE:
            return True
        return change.offset // PAGE <= (sync.offset + sync.length - 1) // PAGE and change.end > sync.offset

    def _order(self, change: FileChange) -> list[object]:
        """Two changes become durable in their order if these lists share an item."""
        if change.names:
            return list(name_orders(change, self._model))
        pages = [(change.node, page) for page in range(change.offset // PAGE, -(-change.end // PAGE))]
        return [*pages] if change.operation is FolderOperation.OVERWRITE else [*pages, change.node]

    def _write_back(self) -> None:
        """Move the older changes into the image."""
        count = max(0, len(self._log) - KEPT_CHANGES)
        weight = sum(self._weights[count:])
        while weight > KEPT_BYTES:
            weight, count = weight - self._weights[count], count + 1
        for old in (
            count,
            len(self._log),
        ):  # the second, if files that were removed of late take too much room
            contents = FolderContents(self._base)
            for each in self._log[:old]:
                contents.take(each.change)
            base = contents.image(frozenset(each.change.node for each in self._log[old:]))
            if base.size <= 3 * MOST_BYTES and sum(map(len, base.folders.values())) <= 2 * MOST_NAMES:
                break
        else:
            raise RunFailed.of("OutsideWorld", "a server has reported more files than its folder can hold")
        self._base, self._log, self._weights = base, self._log[old:], self._weights[old:]
        self._weight, self._pages = sum(self._weights), base.size // PAGE
        self._sizes = {node: len(data) for node, data in base.files.items()} | {
            each.change.node: self._sizes.get(each.change.node, 0) for each in self._log
        }
        self.pending = [each for each in self._log if each.durable_from == NEVER]


def name_orders(change: FileChange, model: DiskModel) -> set[tuple[str, int]]:
    """Two changes of names reach the disk in their order if these sets share an item."""
    return {("names", folder if model is DiskModel.POSIX else 0) for folder, _, _ in change.names}


# What a power loss leaves of the changes that were not synced.
#
# *ALICE* is Pillai et al., "All File Systems Are Not Created Equal" (OSDI 2014). Its Table 1 has what was seen on
# sixteen configurations of six file systems.
#
# ``power`` is a journalling file system that writes data before it records a file's new size, such as ext4 with
# ``data=ordered`` (ext4(5)):
#
# - Changes of names are atomic, and survive in their order (ALICE: "directory op", "dir op → any op").
# - A file's appends and changes of size survive in their order. An append may be cut, but only at the end of a sector
#   (ALICE: "single sector append", "multi-block prefix append", "append → append").
# - Overwritten sectors survive one by one (ALICE: "single sector overwrite", "single block overwrite").
# - There is no order between files, or between a file's bytes and its names (ALICE: "append → any op"). So a renamed
#   file may be empty. ext4 guards against that by ``auto_da_alloc``, but ext4(5) calls code that relies on it broken.
#
# ``posix`` adds what weaker file systems do, and what fsync(2) allows:
#
# - A name needs the sync of its folder (fsync(2)), and the names of two folders have no order (ALICE: "dir op → any
#   op").
# - A file's size may be recorded without its new bytes. They are then zeros or old data (ext4(5), ``data=writeback``;
#   ALICE §2.2.1). An append may be cut at any byte, as in the default model of ALICE's tool.
#
# Neither model damages what was synced, tears a sector that is overwritten, or tears a rename. Both keep
# the changes of names in one folder in their order, which POSIX does not promise.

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
