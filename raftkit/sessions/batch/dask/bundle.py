"""The files that a Dask worker needs for runs (an implementation's sources, and suites), and where it lays them out."""

import contextlib
import os
import shutil
import tempfile
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path, PurePosixPath
from typing import Any, TypeVar

import msgspec

from raftkit.contract import locate
from raftkit.contract.languages import python_files
from raftkit.runner.child.template import close_template
from raftkit.sessions.batch.dask.version_check import (
    ClusterError,
    EngineVersion,
    engine,
    require_same_version,
)
from raftkit.sessions.batch.workers.task import TaskWorker
from raftkit.support.paths import relative_path

MOST_FILES = 4000
MOST_BYTES = 96 << 20
"""A larger folder holds much besides an implementation."""


class Bundle(msgspec.Struct, frozen=True, kw_only=True):
    """What a worker needs in order to make runs.

    Attributes:
        name: A unique name.
        engine: The client's versions of raftkit and Python.
        cwd: The current folder, from which code and failures name files.
        files: Their bytes, by absolute path; links are files here.
        programs: Those of the files that can be executed.
    """

    name: str
    engine: EngineVersion
    cwd: str
    files: dict[str, bytes]
    programs: frozenset[str] = frozenset()

    def lay_out(self, folder: Path) -> None:
        """Write the files below a folder, each under the whole of its path.

        Raises:
            ClusterError: A path would lead out of the folder.
            OSError: They cannot be written.
        """
        below(folder, self.cwd).mkdir(parents=True, exist_ok=True)
        for path, data in self.files.items():
            file = below(folder, path)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(data)
            if path in self.programs:
                file.chmod(0o755)


def below(folder: Path, path: str) -> Path:
    """The place of an absolute path in a copy of the file system that begins at ``folder``.

    Raises:
        ClusterError: It is not absolute, or leads out.
    """
    pure = PurePosixPath(path)
    if not pure.is_absolute() or ".." in pure.parts or "\0" in path:
        raise ClusterError(f"{path!r} is not an absolute path")
    return folder.joinpath(*pure.parts[1:])


def pack(specs: Iterable[str], suites: Iterable[str], *, whole_folders: bool = False) -> Bundle:
    """Pack what these implementations may import from their own folders, and these suites.

    Other files may be private, so they are sent only with ``whole_folders``, which is for submissions.

    Raises:
        ContractError: There is no such implementation.
        ClusterError: It is too much, or cannot be read.
    """
    named = (file for path in map(Path, suites) for file in (all_files(path) if path.is_dir() else [path]))
    try:
        files = _read(
            dict.fromkeys(
                [*map(str, named), *_own_files(specs, all_files if whole_folders else python_files)]
            )
        )
    except OSError as error:
        raise ClusterError(f"{relative_path(str(error.filename))} cannot be read: {error.strerror}") from None
    programs = frozenset(path for path in files if os.access(path, os.X_OK))
    return Bundle(name=uuid.uuid4().hex, engine=engine(), cwd=os.getcwd(), files=files, programs=programs)


def _read(paths: Iterable[str]) -> dict[str, bytes]:
    files: dict[str, bytes] = {}
    size = 0
    for path in paths:
        files[path] = data = Path(path).read_bytes()
        size += len(data)
        if len(files) > MOST_FILES or size > MOST_BYTES:
            raise ClusterError(
                f"the implementation's folder is too large to send: it has more than {MOST_FILES} files or "
                f"{MOST_BYTES >> 20} MiB; the limit was reached at {relative_path(path)}\n"
                "  try        give the implementation a folder of its own"
            )
    return files


def all_files(folder: Path) -> Iterator[Path]:
    """Yield the files of a folder and of those in it; of links only those to files that are in it, too."""
    for path in sorted(folder.rglob("*")):
        if path.is_file() and path.resolve().is_relative_to(folder):
            yield path


def _own_files(specs: Iterable[str], files_of: Callable[[Path], Iterator[Path]]) -> Iterator[str]:
    for spec in specs:
        location = locate(spec)
        if location.language.is_package and files_of is not all_files:
            yield from map(str, location.language.sources(location.path, location.roots[0]))
            # Go reads these to find a lab's modules.
            lists = (location.roots[0] / name for name in ("go.sum", "vendor/modules.txt"))
            yield from (str(file) for file in lists if file.is_file())
            continue
        yield str(location.path)
        for root in location.roots:
            yield from map(str, files_of(root))


# A worker's side: where a bundle is laid out, for as long as Dask keeps the bundle there.
#
# The bundle's files lie below the worker's folder under their full paths, and runs are made there as if
# that folder were the root. So each path in a result begins with the worker's folder; without this
# prefix, it equals the path on the client. No other text has that prefix.

LOOK_SECONDS = 0.25
"""How often a worker checks whether a folder's bundle is still needed."""

_folders: dict[str, "WorkerFolder"] = {}
_opening = threading.Lock()

_Tool = TypeVar("_Tool", bound=TaskWorker[Any])


class WorkerFolder:
    """A bundle, laid out; any number of threads may work in it."""

    def __init__(self, bundle: Bundle, folder: Path) -> None:
        self._folder = folder
        self._tools: list[Any] = []
        self._is_closed = False
        self.root = folder / "root"
        """Where the bundle's files are."""
        self.cwd = below(self.root, bundle.cwd)
        """The current folder, as far as runs are concerned."""
        self._beginning = msgspec.json.encode(str(self.root))[1:-1]
        try:
            bundle.lay_out(self.root)
        except BaseException:
            self.close()
            raise

    def path(self, path: str) -> Path:
        """Where a file of the bundle is."""
        return below(self.root, path)

    def client_text(self, text: str) -> str:
        """Return a text with the client's paths."""
        return text.replace(str(self.root), "")

    def client_json(self, data: bytes) -> bytes:
        """Return JSON with the client's paths."""
        return data.replace(self._beginning, b"")

    @contextlib.contextmanager
    def reuse(self, make: Callable[[], _Tool]) -> Iterator[_Tool]:
        """Borrow a tool for exclusive use: an idle one, or a new one."""
        tool = self._tools.pop() if self._tools else make()
        try:
            yield tool
        except BaseException:
            tool.close()
            raise
        self._tools.append(tool)
        if self._is_closed:
            self.close()

    @contextlib.contextmanager
    def scratch(self) -> Iterator[Path]:
        """A folder that is gone afterwards."""
        with tempfile.TemporaryDirectory(dir=self._folder, ignore_cleanup_errors=True) as folder:
            yield Path(folder)

    def close(self) -> None:
        """Close the idle tools, and remove all files; a tool in use is closed when it is returned."""
        self._is_closed = True
        while self._tools:
            self._tools.pop().close()
        close_template()  # a Dask worker lives on, and should keep no process of ours
        shutil.rmtree(self._folder, ignore_errors=True)


def open_worker_folder(bundle: Bundle) -> WorkerFolder:
    """Return this worker's folder for a bundle.

    Raises:
        ClusterError: This worker's versions differ from the client's, so its results could differ, too.
        OSError: There is no room for it.
    """
    from distributed import get_worker

    worker = get_worker()
    require_same_version(engine(), bundle.engine, worker.address)
    with _opening:
        if bundle.name not in _folders:
            folder = tempfile.mkdtemp(prefix="raftkit-", dir=worker.local_directory)
            _folders[bundle.name] = WorkerFolder(bundle, Path(folder).resolve())
            threading.Thread(target=_keep, args=(bundle.name, worker), daemon=True).start()
        return _folders[bundle.name]


def _keep(name: str, worker: Any) -> None:
    """Close a worker's folder when its bundle is gone: the work is done, or the client has left."""
    while name in worker.state.tasks:
        time.sleep(LOOK_SECONDS)
    with _opening:
        closing = _folders.pop(name)
    closing.close()


def is_cancelled() -> bool:
    """Whether the task that this thread runs has been cancelled or forgotten."""
    from distributed import get_worker

    worker = get_worker()
    task = worker.state.tasks.get(worker.get_current_task())
    return task is None or task.state == "cancelled"
