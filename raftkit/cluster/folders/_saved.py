"""One server's folder: an image, the changes since, and which of them a sync has made durable.

What a sync covers (``_power_loss`` has the sources):

- The sync of a file covers its bytes and its size, and that of a folder covers its names (fsync(2)).
- In the model ``power``, the sync of a file also covers its own name, and a name covers all earlier changes of names.
- The sync of a map covers the pages of its range (msync(2)).
- After a failed sync, Linux takes the file's pages for clean. So a later sync covers these changes only where the
  server has written to the same page again (Rebello et al., "Can Applications Recover from fsync Failures?", 2020).
"""

from raftkit.errors import RunFailed
from raftkit.model import DiskModel
from raftkit.model.file_changes import FolderMoment, MadeChange
from raftkit.model.files import (
    MOST_BYTES,
    MOST_NAMES,
    PAGE,
    Attributes,
    FileChange,
    FolderContents,
    FolderImage,
    FolderOperation,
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
