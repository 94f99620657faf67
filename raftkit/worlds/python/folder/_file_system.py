"""The files of one incarnation of a server: paths, nodes, and the changes that it reports."""

import errno
import linecache
import os
import sys
from collections import Counter
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple, NoReturn

from msgspec.structs import replace

from raftkit.model.files import (
    ABOVE,
    LONGEST_NAME,
    LONGEST_PATH,
    MOST_BYTES,
    MOST_CALLERS,
    MOST_NAMES,
    PAGE,
    PARENT,
    ROOT,
    WRITES,
    Attributes,
    CallSite,
    FileChange,
    FolderContents,
    FolderImage,
    FolderOperation,
    is_folder,
    is_name,
)
from raftkit.simulator import EPOCH_SECONDS, refuse
from raftkit.support.paths import is_harness_frame, is_stdlib_file
from raftkit.worlds.messages import FolderChanged
from raftkit.worlds.python._incarnation import DiskError, Incarnation
from raftkit.worlds.python._tracebacks import encodable

if TYPE_CHECKING:
    from raftkit.worlds.python.folder._project import ProjectFiles

SHORT_WRITES = 0.5
"""The share of failing calls of ``os.write`` that write a part and raise nothing, as write(2) allows."""
WRITES_WHILE_FULL = 5
"""How many writes fail at the moment at which a disk has filled up. One would not do: ``with open(...)`` flushes the
rest again when it closes the file. The number has a bound because a loop that retries at once lets no time pass."""
_TO_PARENT = PARENT.split("/")[1:]


class Elsewhere(Exception):
    """A path or a descriptor is not in the server's folder."""


def fail(number: int, path: Any = None) -> NoReturn:
    """Raise the error that the operating system would give."""
    shown = () if path is None else (path if isinstance(path, int) else os.fspath(path),)
    raise OSError(number, os.strerror(number), *shown)


class PathEnd(NamedTuple):
    """Where a path ends. ``name`` may be ``.`` or ``..``, and ``node`` is 0 if the folder lacks the name."""

    folder: int
    name: str
    node: int
    has_slash: bool

    @property
    def is_dots(self) -> bool:
        return self.name in (".", "..")


class FileSystem:
    """Files in memory.

    Attributes:
        path: The folder's absolute path.
        before_use: Called before a file is read or changed; each reports what was stored through one map.
        after_write: Called with each change of a file's bytes.
        has_failed: Whether a write or a sync has failed.
        changes: How often the bytes of a file have changed.
        project: What an app sees below its own files.
    """

    def __init__(self, server: Incarnation, image: FolderImage) -> None:
        self.server = server
        self.path = f"{PARENT}/S{server.number}"
        self.contents = FolderContents(image)
        self._own_name = os.path.basename(self.path)
        self.contents.folders[ABOVE] = {self._own_name: ROOT}
        self.links = Counter({ABOVE: 1, ROOT: 1})
        self.opens = Counter[int]()
        self.before_use: list[Callable[[], None]] = []
        self.after_write: list[Callable[[FileChange], None]] = []
        self.is_used = image.last_node > ROOT
        self.is_closed = self.has_failed = self.is_trial = False
        self.changes = 0
        self.project: ProjectFiles | None = None
        self._filled_at_ns = self._refusals_left = 0
        self._bytes = image.size
        self._names = 0
        self._places: dict[int, tuple[int, str]] = {}
        self._sites: dict[tuple[str, int, int], CallSite | None] = {}
        for folder, name, node in image.walk():
            self._link(folder, name, node)

    # -- paths -----------------------------------------------------------------

    def find(self, path: Any, start: int = ROOT) -> PathEnd:
        """Follow a path name by name, as Linux does. A relative path begins at the folder ``start``."""
        text = os.fsdecode(path)
        if "\0" in text:
            raise ValueError("embedded null byte")
        if not text:
            fail(errno.ENOENT, path)
        outside: list[str] | None = [] if text.startswith("/") else None  # the names from the real root on
        folder, name, node = start, ".", start
        for step in filter(None, text.split("/")):
            if outside is None and node == ABOVE and step not in (".", self._own_name):
                outside = _TO_PARENT
            if outside is not None:
                outside = outside[:-1] if step == ".." else outside if step == "." else [*outside, step]
                if outside == _TO_PARENT:
                    outside, folder, name, node = None, ABOVE, ".", ABOVE
                continue
            if not is_folder(node):
                fail(errno.ENOTDIR if node else errno.ENOENT, path)
            if len(os.fsencode(step)) > LONGEST_NAME:
                fail(errno.ENAMETOOLONG, path)
            folder, name = node, step
            if step != ".":
                node = self.above(node) if step == ".." else self.names_in(node).get(step, 0)
        if outside is not None:
            raise Elsewhere
        return PathEnd(folder, name, node, text.endswith("/"))

    def above(self, folder: int) -> int:
        """Return the folder that has or had the name of a folder; 0 if there is none."""
        return ABOVE if folder == ROOT else self._places.get(folder, (0, ""))[0]

    def is_within(self, folder: int, other: int) -> bool:
        """Whether a folder is the other one, or lies below it."""
        while folder and folder != other:
            folder = self.above(folder)
        return bool(folder)

    def names_in(self, folder: int) -> dict[str, int]:
        """Return the nodes in a folder, by their names."""
        return self.contents.folders.get(folder, {})

    def path_of(self, node: int) -> str:
        """Return the latest path of a node, from the root."""
        names: list[str] = []
        while node in self._places and len(names) < LONGEST_PATH:
            node, name = self._places[node]
            names.append(name)
        return "/".join(reversed(names))[-LONGEST_PATH:] or "."

    # -- names -----------------------------------------------------------------

    def new_node(self, *, is_dir: bool = False) -> int:
        """Return a node without a name."""
        last = self.contents.last_node
        self.contents.last_node += 1 if is_folder(last) != is_dir else 2
        return self.contents.last_node

    def name(self, node: int, old: tuple[int, str] | None, new: tuple[int, str] | None, by: str = "") -> None:
        """Take a name from a node, give it a name, or both at once. A name comes with its folder."""
        self.catch_up()
        if ABOVE in (place[0] for place in (old, new) if place):
            self.refuse(f"replacing {self.path!r}", "a change to the folder above its own")
        old_path, names = self._path_at(old), [(*old, 0)] if old else []
        if new is not None:
            if not is_name(new[1]) or encodable(new[1]) != new[1] or len(self._path_at(new)) > LONGEST_PATH:
                fail(errno.ENAMETOOLONG if len(new[1]) > 99 else errno.EINVAL, new[1])
            if old is None and self._names >= MOST_NAMES:
                self.refuse(
                    f"creating {self._path_at(new)!r}", f"more than {MOST_NAMES:,} files in its folder"
                )
            names.append((*new, node))
            self._link(*new, node)
        unlinked = [self.names_in(folder).get(name, 0) for folder, name, _ in names]
        operation = (
            FolderOperation.RENAME
            if old and new
            else FolderOperation.CREATE
            if new
            else FolderOperation.REMOVE
        )
        path, old_path = (self._path_at(new), old_path) if new else (old_path, "")
        self.report(operation, node, path, names=tuple(names), old_path=old_path, by=by)
        for each in filter(None, unlinked):
            self.links[each] -= 1
            self._names -= 1
            self._forget_if_unused(each)

    def set_root(self, *, exists: bool) -> None:
        """Remove the empty folder of the server, or make it again. Each start finds it, so the harness is not told."""
        self.links[ROOT] = int(exists)
        self.contents.folders[ABOVE] = {self._own_name: ROOT} if exists else {}

    def attributes(self, node: int) -> Attributes:
        """Return the mode of a node, and the times that were set."""
        return self.contents.attributes.get(node) or Attributes(0o755 if is_folder(node) else 0o644)

    def set_attributes(self, node: int, **changes: int | None) -> None:
        """Change some attributes of a node."""
        if (new := replace(self.attributes(node), **changes)) != self.attributes(node):
            self.report(FolderOperation.ATTRIBUTES, node, attributes=new)

    def release(self, node: int) -> None:
        """Count one user less of an open node."""
        self.opens[node] -= 1
        self._forget_if_unused(node)

    # -- bytes -----------------------------------------------------------------

    def data(self, node: int) -> bytes | bytearray:
        """Return the bytes of a file. The caller does not change them."""
        self.catch_up()
        return self.contents.files.get(node, b"")

    def write(
        self,
        node: int,
        offset: int,
        data: bytes,
        site: CallSite | None = None,
        by: str = "",
        *,
        may_be_short: bool = False,
    ) -> int:
        """Write bytes, and return how many. The test may make that fail, or write only a part, as on a full disk.

        Like write(2), one call never does both. A disk that fills up makes one write short, and fails the
        attempts to write the rest.
        """
        size, missing = len(self.data(node)), 0
        if not data:
            return 0
        if self._refusals_left and self._filled_at_ns == self.server.kernel.now_ns:
            self._refusals_left -= 1
            self.report(FolderOperation.FAILED_WRITE, node, length=len(data), site=site, by=by)
            raise DiskError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        try:
            self._reach_disk()
        except DiskError:
            part = self._part_of_failing_write(offset, len(data), size, may_be_short=may_be_short)
            if not part:
                self.report(FolderOperation.FAILED_WRITE, node, length=len(data), site=site, by=by)
                raise
            if self.server.fails_partly:
                self._filled_at_ns, self._refusals_left = self.server.kernel.now_ns, WRITES_WHILE_FULL
            data, missing = data[:part], len(data) - part
        self._grow(node, max(0, offset + len(data) - size))
        inside = max(0, size - offset)
        if offset > size:
            self.report(FolderOperation.EXTEND, node, offset=offset, site=site, by=by)
        if inside:
            self.report(FolderOperation.OVERWRITE, node, offset=offset, data=data[:inside], site=site, by=by)
        if len(data) > inside:
            self.report(
                FolderOperation.APPEND, node, offset=offset + inside, data=data[inside:], site=site, by=by
            )
        if missing:
            self.report(FolderOperation.FAILED_WRITE, node, offset=len(data), length=missing, site=site)
        return len(data)

    def resize(self, node: int, size: int, by: str = "") -> None:
        """Cut a file, or extend it with zeros."""
        if size < 0:
            fail(errno.EINVAL)
        if growth := size - len(self.data(node)):
            self._grow(node, growth)
            self.report(
                FolderOperation.EXTEND if growth > 0 else FolderOperation.TRUNCATE, node, offset=size, by=by
            )

    def sync(self, node: int, offset: int = 0, length: int = 0, by: str = "") -> None:
        """Make the changes of a node durable, or with 0 those of all nodes. The test may make the former fail."""
        self.catch_up()
        try:
            if node:
                self._reach_disk()
        except DiskError:
            self.report(FolderOperation.FAILED_SYNC, node, by=by)
            raise
        self.report(FolderOperation.SYNC, node, offset=offset, length=length, by=by)

    def catch_up(self) -> None:
        """Report what was stored through maps without a call."""
        for look in self.before_use:
            look()

    # -- reports ---------------------------------------------------------------

    def report(self, operation: FolderOperation, node: int, path: str = "", **fields: Any) -> None:
        """Carry out an operation, and tell the harness. What happens to a file without a name is never saved.

        This never lets another thread run: Python may hold the lock of a file's buffer.
        """
        server = self.server
        fields["site"] = fields.get("site") or self.site()
        change = FileChange(operation, node, path or self.path_of(node), time_ns=self.now_ns(), **fields)
        self.is_used = True
        self.changes += operation in WRITES
        self.contents.take(change)
        for copy in self.after_write:
            copy(change)
        if not server.cut and (self.links[node] or not node):
            server.emit(FolderChanged(server.number, server.incarnation, change, self.is_trial))
        if operation in WRITES and node in self.contents.attributes:
            self.set_attributes(node, modified_ns=None)

    def now_ns(self) -> int:
        """Return the server's time of day."""
        space = self.server.space
        return max(0, EPOCH_SECONDS * 10**9 + space.clock_ns() + space.wall_ahead_ns)

    def site(self) -> CallSite | None:
        """Return the innermost line of the implementation that is running."""
        frame: Any = sys._getframe(1)
        found: list[CallSite] = []
        while frame is not None and len(found) <= MOST_CALLERS:
            code = frame.f_code
            key = code.co_filename, frame.f_lasti, code.co_firstlineno
            if key not in self._sites:
                self._sites[key] = self._site_at(key[0], frame.f_lineno, code.co_name)
            if (site := self._sites[key]) is not None:
                found.append(site)
            frame = frame.f_back
        return replace(found[0], callers=tuple(found[1:])) if found else None

    def refuse(self, call: str, what: str) -> NoReturn:
        """End the test: the server has asked for something that its folder does not offer."""
        refuse(self.server.kernel, call, what)

    # -- inside ----------------------------------------------------------------

    def _site_at(self, file: str, line: int, function: str) -> CallSite | None:
        if is_harness_frame(file) or is_stdlib_file(file) or file.startswith("<"):
            return None
        text = linecache.getline(file, line).rstrip()
        file = file.removeprefix(f"{self.server.location.raft.path.parent}/")
        file, function, text = (encodable(each)[:LONGEST_PATH] for each in (file, function, text))
        return CallSite(file, line or 0, function, text)

    def _path_at(self, place: tuple[int, str] | None) -> str:
        return "" if place is None else f"{self.path_of(place[0])}/{place[1]}".removeprefix("./")

    def _link(self, folder: int, name: str, node: int) -> None:
        self.links[node] += 1
        self._names += 1
        self._places[node] = folder, name

    def _forget_if_unused(self, node: int) -> None:
        if not self.links[node] and not self.opens[node]:
            self._bytes -= len(self.contents.files.pop(node, b""))
            for table in (
                self.links,
                self.opens,
                self._places,
                self.contents.folders,
                self.contents.times_ns,
                self.contents.attributes,
            ):
                table.pop(node, None)

    def _grow(self, node: int, growth: int) -> None:
        if growth > 0 and self._bytes + growth > MOST_BYTES:
            self.refuse(
                f"writing to {self.path_of(node)!r}", f"more than {MOST_BYTES >> 20} MiB in its folder"
            )
        self._bytes += growth

    def _part_of_failing_write(self, offset: int, length: int, file_size: int, *, may_be_short: bool) -> int:
        """Return how many bytes of a failing write reach the file."""
        random = self.server.space.random
        if not self.server.fails_partly:
            return length // 2 if may_be_short and length > 1 and random.random() < SHORT_WRITES else 0
        # Bytes that the file has already need no new space, so Linux stops among them only between two pages. Stores
        # rely on that when they overwrite a small header in place.
        first_new = max(1, file_size - offset)
        if first_new < length:
            # A reader is most likely to be wrong about a record that lacks its last byte, or most of its header.
            anywhere = random.randrange(first_new, length)
            return random.choice((first_new, length - 1, anywhere, anywhere))
        page_ends = range(PAGE - offset % PAGE, length, PAGE)
        return random.choice(page_ends) if page_ends else 0

    def _reach_disk(self) -> None:
        try:
            self.server.reach_disk()
        except DiskError:
            self.has_failed = True
            raise
