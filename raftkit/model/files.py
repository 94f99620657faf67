"""A server's own folder, as data: its contents, its changes in a run, what a crash leaves of them, and repairs.

A file or a folder is a *node*, as an inode is in Unix. Folders have odd numbers, files even ones, and 0 is no node.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum

import msgspec

PARENT = "/proc/raftkit"
"""Where the servers' folders seem to be. No process can create this, so code in C writes nothing by such a path."""
ROOT = 1
ABOVE = (1 << 61) + 1
"""The node of ``PARENT``. No image has it, so its sync covers nothing."""
MOST_BYTES = 32 << 20
MOST_NAMES = 10_000
"""The limits of one server's folder."""
LONGEST_NAME = 255
LONGEST_PATH = 1_000
PAGE = 4096
SECTOR = 512
MOST_CALLERS = 2
NEVER = 1 << 62
"""A line after all lines of a trace."""
CLONE = 0
"""In the place of an incarnation: the clones of a server that are started after the test, to try its promises."""


class FolderOperation(StrEnum):
    """What a server has done to its folder."""

    CREATE = "create"
    RENAME = "rename"
    REMOVE = "remove"
    APPEND = "append"
    OVERWRITE = "overwrite"
    TRUNCATE = "truncate"
    EXTEND = "extend"
    # The rest change no contents.
    SYNC = "sync"
    FAILED_WRITE = "failed_write"  # ``length`` bytes were not written; ``offset`` bytes of the same call were
    FAILED_SYNC = "failed_sync"
    ASSUMED_SYNC = (
        "assumed_sync"  # the server has made none, but raftkit takes the node's changes for durable
    )
    ATTRIBUTES = "attributes"  # they are durable at once
    BUFFERED = "buffered"  # the server sends a message while bytes for this file are in a buffer of Python
    SNAPSHOT_WRITTEN = (
        "snapshot_written"  # it sends its first message since a snapshot and a change of a file
    )


class CallSite(msgspec.Struct, frozen=True, gc=False):
    """A line of the implementation. ``file`` is a path from the implementation's folder, if it lies there.

    ``callers`` are the lines that have called it, the innermost first: a write is often in a small helper.
    """

    file: str
    line: int
    function: str
    text: str
    callers: tuple["CallSite", ...] = ()

    @property
    def place(self) -> tuple[str, int]:
        return self.file, self.line


class Attributes(msgspec.Struct, frozen=True, gc=False):
    """What ``chmod`` and ``utime`` have set. A time of None is that of the last write."""

    mode: int
    accessed_ns: int | None = None
    modified_ns: int | None = None


class FileChange(msgspec.Struct, frozen=True, gc=False):
    """One operation on a node.

    Attributes:
        path: The node's path in the folder. After a rename, ``old_path`` is the one before.
        offset: Where ``data`` goes; or the new size; or the start of the ``length`` bytes to sync, where 0 means all.
        names: A folder, a name in it, and the node that this name now means. All change at once.
        time_ns: The server's time of day.
        by: ``sqlite`` or ``mmap``, if it was no call for plain files.
        is_wal: Whether the database of an assumed sync is in WAL mode from now on.
    """

    operation: FolderOperation
    node: int
    path: str
    offset: int = 0
    data: bytes = b""
    length: int = 0
    names: tuple[tuple[int, str, int], ...] = ()
    old_path: str = ""
    time_ns: int = 0
    site: CallSite | None = None
    by: str = ""
    attributes: Attributes | None = None
    is_wal: bool = False

    @property
    def end(self) -> int:
        return self.offset + len(self.data)

    @property
    def is_valid(self) -> bool:
        """Whether a world can have reported this. An isolated world is not trusted."""
        nodes = (self.node, *(node for folder, _, named in self.names for node in (folder, named)))
        is_naming = self.operation in (FolderOperation.CREATE, FolderOperation.RENAME, FolderOperation.REMOVE)
        sites = (self.site, *self.site.callers) if self.site else ()
        numbers = (*nodes, self.offset, self.length, self.time_ns, *(site.line for site in sites))
        texts = (text for site in sites for text in (site.file, site.function, site.text))
        return (
            all(0 <= number < 1 << 62 for number in numbers)
            and self.end <= MOST_BYTES
            and len(self.names) in ((1, 2) if is_naming else (0,))
            and all(is_folder(folder) and is_name(name) for folder, name, _ in self.names)
            and max(map(len, (self.path, self.old_path, self.by, *texts))) <= LONGEST_PATH
            and len(sites) <= 1 + MOST_CALLERS
            and not any(caller.callers for caller in sites[1:])
        )


class FolderImage(msgspec.Struct, frozen=True, gc=False):
    """The names in each folder, the bytes of each file, and when each was written. No node is above ``last_node``."""

    folders: dict[int, dict[str, int]] = {}
    files: dict[int, bytes] = {}
    times_ns: dict[int, int] = {}
    last_node: int = ROOT
    attributes: dict[int, Attributes] = {}

    @property
    def size(self) -> int:
        return sum(map(len, self.files.values()))

    def walk(self) -> Iterator[tuple[int, str, int]]:
        """Yield folder, name and node for all that can be reached from the root, a folder before its names."""
        waiting, seen = deque([ROOT]), {ROOT}
        while waiting:
            folder = waiting.popleft()
            for name, node in self.folders.get(folder, {}).items():
                if node not in seen:
                    yield folder, name, node
                    if is_folder(node):
                        seen.add(node)
                        waiting.append(node)


class FolderContents:
    """An image that takes changes. It copies a file only when that changes."""

    def __init__(self, image: FolderImage) -> None:
        self.folders = {ROOT: {}, **{node: dict(names) for node, names in image.folders.items()}}
        self.files: dict[int, bytes | bytearray] = dict(image.files)
        self.times_ns = dict(image.times_ns)
        self.attributes = dict(image.attributes)
        self.last_node = image.last_node

    def take(self, change: FileChange) -> None:
        """Carry out a change."""
        for folder, name, node in change.names:
            if node:
                self.folders.setdefault(folder, {})[name] = node
            else:
                self.folders.get(folder, {}).pop(name, None)
        if change.attributes is not None:
            self.attributes[change.node] = change.attributes
        if change.operation is FolderOperation.CREATE:
            self.times_ns.setdefault(change.node, change.time_ns)
        if change.operation not in WRITES:
            return
        data = self.files.get(change.node, b"")
        if not isinstance(data, bytearray):
            data = self.files[change.node] = bytearray(data)
        if change.offset > len(data):
            data += bytes(change.offset - len(data))
        data[change.offset : change.end if change.data else None] = change.data
        self.times_ns[change.node] = change.time_ns

    def image(self, also: frozenset[int] = frozenset()) -> FolderImage:
        """Return the nodes that can be reached from the root, or from the nodes ``also``."""
        nodes, waiting = set[int](), [ROOT, *also]
        while waiting:
            if (node := waiting.pop()) not in nodes:
                nodes.add(node)
                waiting += self.folders.get(node, {}).values()
        return FolderImage(
            {node: dict(names) for node, names in self.folders.items() if node in nodes},
            {node: bytes(data) for node, data in self.files.items() if node in nodes},
            {node: time_ns for node, time_ns in self.times_ns.items() if node in nodes},
            self.last_node,
            {node: each for node, each in self.attributes.items() if node in nodes},
        )


WRITES = frozenset(
    {FolderOperation.APPEND, FolderOperation.OVERWRITE, FolderOperation.TRUNCATE, FolderOperation.EXTEND}
)
"""The operations that change a file's bytes."""
UNTRACED = frozenset(
    {
        FolderOperation.FAILED_WRITE,
        FolderOperation.FAILED_SYNC,
        FolderOperation.ASSUMED_SYNC,
        FolderOperation.ATTRIBUTES,
        FolderOperation.BUFFERED,
        FolderOperation.SNAPSHOT_WRITTEN,
    }
)
"""The operations that are neither events nor points for a crash."""


def is_folder(node: int) -> bool:
    """Whether a node is a folder."""
    return node % 2 == 1


def is_name(name: str) -> bool:
    """Whether a folder can hold this name."""
    return name not in ("", ".", "..") and "/" not in name and "\0" not in name and len(name) <= LONGEST_NAME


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
