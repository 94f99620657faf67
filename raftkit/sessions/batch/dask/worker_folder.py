"""A worker's side: where a bundle is laid out, for as long as Dask keeps the bundle there.

The bundle's files lie below the worker's folder under their full paths, and runs are made there as if
that folder were the root. So each path in a result begins with the worker's folder; without this
prefix, it equals the path on the client. No other text has that prefix.
"""

import contextlib
import shutil
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from raftkit.runner.child.template import close_template
from raftkit.sessions.batch.dask.bundle import Bundle, below
from raftkit.sessions.batch.dask.version_check import engine, require_same_version
from raftkit.sessions.batch.workers.task import TaskWorker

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
