"""The folders of a cluster's servers: takes their changes, and gives each restart what its crash has left."""

from collections import deque

from msgspec.structs import replace

from raftkit.cluster._server_state import ServerRecord
from raftkit.cluster.folders._saved import KEPT_CHANGES, Lost, SavedFolder, losses
from raftkit.model import SIZE_LIMITS_UNCHECKED, DiskModel
from raftkit.model.files import (
    CLONE,
    MOST_BYTES,
    MOST_NAMES,
    WRITES,
    CrashedFolder,
    FileChange,
    FolderImage,
    FolderMoment,
    FolderOperation,
    MadeChange,
    Repair,
)
from raftkit.simulator import NEVER, random_stream
from raftkit.trace import FileSynced, Persisted, PowerLost, Trace

PROCESS_ONLY = 0.4
"""The share of crashes in which the power stays on. What was not synced can be read then, and can be lost later."""
REMEMBERED_CRASHES = 60


class Folders:
    """The folders of all servers.

    Attributes:
        crashes: The latest crashes that have lost a change or cut one off.
        buffered: For each line whose bytes were in a buffer during a message: the latest such server and moment.
        failed_writes: The latest writes that have failed, each with its server.
        has_size_limit: Whether the test has limited the size of the saved state.
        next_losses: By server, what a fault has chosen for its next restart. Otherwise the seed chooses.
    """

    def __init__(
        self, model: DiskModel, repair: Repair, seed: str, trace: Trace, servers: list[ServerRecord]
    ) -> None:
        self.model, self.repair = model, repair
        self.crashes: deque[CrashedFolder] = deque(maxlen=REMEMBERED_CRASHES)
        self.failed_writes: deque[tuple[int, MadeChange]] = deque(maxlen=REMEMBERED_CRASHES)
        self.buffered: dict[tuple[str, int], tuple[int, MadeChange]] = {}
        self.has_size_limit = False
        self.next_losses: dict[int, Lost] = {}
        self._seed, self._trace, self._servers = seed, trace, servers
        self._operations: set[FolderOperation] = set()
        self._in_wal_mode: dict[str, bool] = {}  # by database that has had a rollback journal

    def take(self, server: int, change: FileChange, now_ns: int) -> None:
        """Take an operation of a running server."""
        machine, trace, operation = self._servers[server], self._trace, change.operation
        folder = machine.folder = machine.folder or SavedFolder(self.model, FolderImage())
        self._operations.add(operation)
        if operation is FolderOperation.ASSUMED_SYNC and len(self._in_wal_mode) < MOST_NAMES:
            self._in_wal_mode[change.path] = change.is_wal or self._in_wal_mode.get(change.path, False)
        if operation is FolderOperation.ATTRIBUTES:
            if change.attributes is not None:
                folder.set_attributes(change.node, change.attributes)
        elif operation is FolderOperation.BUFFERED:
            if change.site is not None and len(self.buffered) < KEPT_CHANGES:
                self.buffered.pop(change.site.place, None)
                self.buffered[change.site.place] = server, MadeChange(change, trace.lines, now_ns)
        elif operation is FolderOperation.FAILED_WRITE:
            self.failed_writes.append((server, MadeChange(change, trace.lines, now_ns)))
        elif is_change(change):
            folder.add(change, trace.lines + 1, now_ns)
            where = change.path, change.old_path, change.offset, len(change.data)
            trace.emit(Persisted(now_ns, server, len(machine.state), None, operation.value, *where))
        else:
            folder.sync(change, trace.lines + (operation is FolderOperation.SYNC))
            if operation is FolderOperation.SYNC:
                trace.emit(FileSynced(now_ns, server, change.path))

    def cut_off(self, server: int, change: FileChange) -> None:
        """Take an operation that a server would have made, had it not just crashed."""
        folder = self._servers[server].folder
        if folder is None or not is_change(change) or len(folder.cut_off) >= KEPT_CHANGES:
            return
        if sum(each.end for each in (*folder.cut_off, change)) <= 4 * MOST_BYTES:  # it bounds their memory
            folder.cut_off.append(change)

    def possible_losses(self, server: int) -> tuple[Lost, ...]:
        """The losses that can differ if a server crashes now. A random one has many outcomes, so it comes thrice."""
        folder = self._servers[server].folder
        return (*Lost, Lost.SOME, Lost.SOME) if folder and folder.pending else (Lost.BYTES,)

    def at_restart(self, server: int, now_ns: int) -> FolderImage | None:
        """Return the folder with which a crashed server starts; None if it has never used one."""
        machine, lost = self._servers[server], self.next_losses.pop(server, None)
        if (folder := machine.folder) is None:
            return None
        files, random = folder.saved(), random_stream(f"{self._seed}/disk/{server}/{machine.incarnation}")
        # No code can tell which of the bytes that it reads are durable after a failed sync, and sqlite does not try.
        may_stay = not any(each.sync_has_failed or each.change.by == "sqlite" for each in folder.pending)
        has_power = (lost is Lost.NOTHING if lost else random.random() < PROCESS_ONLY) and may_stay
        left = {} if has_power else losses(folder.pending, self.model, random, lost)
        cut_off = [
            MadeChange(each, files.line + n, machine.crashed_ns) for n, each in enumerate(folder.cut_off, 1)
        ]
        folder.cut_off = []
        crash = CrashedFolder(server, machine.incarnation, machine.crashed_ns, files, left, cut_off)
        left, more = self._repaired(crash)
        last_node = max([folder.last_node, *(each.node for each in more)])
        image = replace(files.image(left, more), last_node=last_node)
        if left or more or not has_power:
            machine.folder = SavedFolder(self.model, image)
        if left:
            paths = sorted({each.change.path for each in files.changes if each.line in left})
            torn = sum(map(bool, left.values()))
            self._trace.emit(PowerLost(now_ns, server, len(left) - torn, torn, paths))
        return image

    def insert(self, server: int, image: FolderImage | None) -> None:
        """Replace the folder of a crashed server."""
        self._servers[server].folder = None if image is None else SavedFolder(self.model, image)

    def for_clone(self, server: int, files: FolderMoment) -> FolderImage:
        """Return the folder for a copy of a server: the power has failed, and only what was synced is left."""
        crash = CrashedFolder(server, CLONE, NEVER - 1, files, {each.line: [] for each in files.pending}, [])
        folder = self._servers[server].folder
        last_node = max([folder.last_node if folder else 0, *(each.change.node for each in files.changes)])
        return replace(files.image(*self._repaired(crash)), last_node=max(last_node, files.base.last_node))

    @property
    def has_suspects(self) -> bool:
        return bool(self.crashes or self.buffered or self.failed_writes)

    @property
    def warnings(self) -> tuple[str, ...]:
        """What a pass does not say about the servers' files. Each text is the same in all tests."""
        seen, has_losses = self._operations, self.model is not DiskModel.KILL
        has_saved = any(machine.state for machine in self._servers)
        saves_in_files = bool(seen & WRITES) and not has_saved
        texts = []
        if has_losses and has_saved and not seen:
            texts.append("this Raft writes no simulated files, so a power loss is only a crash")
        if saves_in_files and FolderOperation.SYNC not in seen:
            texts.append(
                "this Raft never syncs its files, so a power loss can take back its votes and entries"
            )
        if has_losses and not all(self._in_wal_mode.values()):
            texts.append(
                "with journal_mode=DELETE, a power loss can undo sqlite's last commit unless synchronous=EXTRA; "
                "raftkit does not test that"
            )
        if saves_in_files and self.has_size_limit:
            texts.append(SIZE_LIMITS_UNCHECKED)
        return tuple(texts)

    def _repaired(self, crash: CrashedFolder) -> tuple[dict[int, list[FileChange]], list[FileChange]]:
        """Remember a crash; return what is left of its changes in this run, and the cut-off ones that happen."""
        if crash.left or crash.cut_off:
            self.crashes.append(crash)
        repair = self.repair
        if (crash.server, crash.incarnation) != (repair.server, repair.incarnation):
            is_harmless = crash.at_ns >= repair.harmless_from_ns
            return ({}, [each.change for each in crash.cut_off]) if is_harmless else (crash.left, [])
        left = {line: pieces for line, pieces in crash.left.items() if line > repair.restored}
        left |= {each.line: [] for each in crash.files.changes if each.line >= repair.dropped}
        return left, [each.change for each in crash.cut_off if each.line <= repair.restored]


def is_change(change: FileChange) -> bool:
    """Whether an operation changes the contents of a folder."""
    return bool(change.names) or change.operation in WRITES
