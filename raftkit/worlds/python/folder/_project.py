"""Lets each server of an app see the project's folder as if it had a copy of its own.

It reads ``config.json`` from the project, or as its adapter gives it. What it writes goes to its simulated folder, also
by an absolute path: beside its source, or in ``/tmp``. No real file is ever changed.
"""

import os
import posix  # the functions of os would lead back here
import stat
import sys
import traceback
from collections.abc import Mapping
from contextlib import suppress
from io import FileIO
from pathlib import Path
from typing import Any

from raftkit.model.files import MOST_BYTES, ROOT, is_folder
from raftkit.simulator import is_importing
from raftkit.support.paths import is_library_file, real_mode
from raftkit.worlds.python.folder._file_system import Elsewhere, FileSystem, PathEnd

OUTSIDE = "outside"
"""The folder that takes what is written outside the project: ``/tmp/state`` is ``outside/tmp/state``."""
MOST_COPIED_BYTES = 64 * 1024
"""A longer file that the app writes to is the output of an earlier run, and begins empty."""
_SYSTEM = ("/dev/", "/proc/", "/sys/", "/usr/", "/lib/")
_DOCKER_FOLDER = "/usr/src/"
"""Docker's image of Python suggests it for a program, so volumes often lie there."""
_CACHING_PACKAGES = ("importlib.metadata", "importlib_metadata", "linecache", "mimetypes")
"""They look for files, but not for saved state, and often only in the first test of a process."""


class ProjectFiles:
    """The files below a server's own.

    Args:
        given: What the adapter's ``files`` has returned.
    """

    def __init__(self, files: FileSystem, project: Path, given: Mapping[str, str | bytes | None]) -> None:
        self._files, self._project = files, str(project)
        self._given: dict[str, bytes] = {}
        self._hidden: set[str] = set()
        for path, content in given.items():
            if content is None:
                self._hidden.add(self._own_name(self.real_path(path)))
            else:
                data = content.encode() if isinstance(content, str) else bytes(memoryview(content))
                self._given[self._own_name(self.real_path(path))] = data
        self._lent: dict[str, int] = {}
        self._sought: set[str] = set()
        self._has_opened_store = False
        self._saved = dict(files.contents.files)
        self._read_nodes: set[int] = set()

    @property
    def read_back(self) -> list[bytes | bytearray]:
        """The contents of the files that an earlier incarnation has written, and this one has opened to read."""
        return [content for node, content in self._saved.items() if node in self._read_nodes]

    @property
    def may_load_later(self) -> bool:
        """Whether an earlier incarnation has left files, and this one has neither read nor sought any."""
        return bool(self._saved) and not self.read_back and not self.was_searched

    def note_read(self, node: int) -> None:
        """Note that the app opens a file to read it."""
        self._read_nodes.add(node)

    @property
    def read(self) -> list[str]:
        """The real files that the app has looked at."""
        return [name.removeprefix(OUTSIDE) for name in self._lent if name not in self._given]

    @property
    def was_searched(self) -> bool:
        """Whether the app has looked for saved state. A folder that it then makes does not count, nor ``.env``."""
        files = (name for name in self._sought if not os.path.basename(name).endswith("env"))
        return self._has_opened_store or any(not is_folder(self._own_node(name)) for name in files)

    def note_store(self) -> None:
        """Note that the app reads what it may have saved without asking first, as by the mode "a+"."""
        self._has_opened_store |= self._is_app_asking()

    def listing(self, folder: Any) -> dict[str, int]:
        """Return the nodes of what the project and the adapter have in a folder. Saved state may be sought so, too."""
        self.note_store()
        real = self.real_path(folder)
        own, names = self._own_name(real), set[str]()
        if not own.startswith(
            OUTSIDE
        ):  # /tmp differs from one run to the next, and so do the two names below
            with suppress(OSError):
                names = set(posix.listdir(real)) - {".raftkit", "__pycache__"}
        names |= {os.path.basename(each) for each in self._given if (os.path.dirname(each) or ".") == own}
        relative = os.path.relpath(real, self._project)
        nodes = {
            name: self.find(os.path.join(relative, name), is_writing=False).node for name in sorted(names)
        }
        return {name: node for name, node in nodes.items() if node}

    def find_database(self, path: str) -> PathEnd:
        """Follow a path for sqlite. A database in the project is an earlier run's, so each server begins without it."""
        self.note_store()
        self._hidden.add(self._own_name(self.real_path(path)))
        return self.find(path, is_writing=True)

    def real_path(self, path: Any) -> str:
        """Return where a path of the app would really lead. Its current folder stands for the project."""
        text = os.fsdecode(path)
        if f"{text}/".startswith(f"{self._files.path}/"):
            text = "." + text.removeprefix(self._files.path)
        return os.path.normpath(os.path.join(self._project, text))

    def find(self, path: Any, is_writing: bool) -> PathEnd:
        """Follow a path in the server's folder, and else in the project.

        Raises:
            Elsewhere: The real file can be used as it is.
        """
        real = self.real_path(path)
        name = self._own_name(real)
        if not os.fspath(path) or self._own_node(name):
            return self._files.find(os.fspath(path) and name)
        is_real_path = os.path.isabs(path) and not os.fsdecode(path).startswith(self._files.path)
        if is_real_path and name not in self._given and self._is_no_data(real, is_writing):
            raise Elsewhere
        content = self._content(name, real)
        if not is_writing and content is not None:
            return self._lend(name, content)
        if is_writing and name.startswith(f"{OUTSIDE}/"):
            self._make_volume(os.path.dirname(name))
        if is_writing or self._is_folder(name, real):
            self._make_folders(name, real)
        elif not is_importing() and self._is_app_asking():
            self._sought.add(name)
        if content is not None:
            self._copy(name, content if len(content) <= MOST_COPIED_BYTES else b"")
        return self._files.find(name)

    def _is_app_asking(self) -> bool:
        modules = (str(frame.f_globals.get("__name__")) for frame, _ in traceback.walk_stack(sys._getframe()))
        is_package = is_importing() or any(module.startswith(_CACHING_PACKAGES) for module in modules)
        return not is_package

    def _is_no_data(self, real: str, is_writing: bool) -> bool:
        is_volume = real.startswith(_DOCKER_FOLDER) and not is_library_file(real)
        if real.startswith(_SYSTEM) and not is_volume and not real.startswith(f"{self._project}/"):
            return True
        if is_writing:
            return "__pycache__" in real
        is_visible_folder = stat.S_ISDIR(real_mode(real)) and not self._is_hidden(self._own_name(real))
        return real.endswith(".py") or is_library_file(real) or is_visible_folder or is_importing()

    def _own_name(self, real: str) -> str:
        is_inside = f"{real}/".startswith(f"{self._project}/")
        return (real[len(self._project) + 1 :] or ".") if is_inside else f"{OUTSIDE}{real}".rstrip("/")

    def _own_node(self, name: str) -> int:
        node = ROOT
        for step in () if name == "." else name.split("/"):
            node = self._files.names_in(node).get(step, 0)
        return node

    def _is_hidden(self, name: str) -> bool:
        return any(f"{name}/".startswith(f"{each}/") for each in self._hidden)

    def _content(self, name: str, real: str) -> bytes | None:
        if name in self._given:
            return self._given[name]
        if self._is_hidden(name) or not stat.S_ISREG(real_mode(real)):
            return None
        with FileIO(real) as file:
            return file.read(min(posix.stat(real).st_size, MOST_BYTES))

    def _is_folder(self, name: str, real: str) -> bool:
        """A hidden folder is empty, but still there: the app may not make it itself."""
        has_given_file = any(each.startswith(f"{name}/") for each in self._given)
        return has_given_file or real == "/tmp" or stat.S_ISDIR(real_mode(real))

    def _lend(self, name: str, content: bytes) -> PathEnd:
        """Return a node without a name, of which the harness knows nothing, and which no crash touches."""
        files = self._files
        if name not in self._lent:
            node = self._lent[name] = files.new_node()
            files.contents.files[node] = bytearray(content)
            files.opens[node] += 1
        if len(content.strip()) <= len("{}"):  # a project may come with empty files of state
            self.note_store()
        return PathEnd(ROOT, os.path.basename(name), self._lent[name], False)

    def _make_folders(self, name: str, real: str) -> None:
        """Make those folders on the way that the project has. They were there before, so they are on the disk."""
        if name and not self._own_node(name):
            self._make_folders(os.path.dirname(name), os.path.dirname(real))
            if self._is_folder(name, real):
                self._create(name, is_dir=True)

    def _make_volume(self, name: str) -> None:
        """Make a folder outside the project. Whether this machine has it, or the sandbox shows it, must not matter."""
        if name and not self._own_node(name):
            self._make_volume(os.path.dirname(name))
            self._create(name, is_dir=True)

    def _copy(self, name: str, content: bytes) -> None:
        self._given.pop(name, None)
        self._hidden.add(name)  # the app may remove its copy
        node = self._create(name, is_dir=False)
        self._files.write(node, 0, content)
        self._files.sync(node)

    def _create(self, name: str, *, is_dir: bool) -> int:
        files, end = self._files, self._files.find(name)
        files.name(node := files.new_node(is_dir=is_dir), None, end[:2])
        files.sync(end.folder)
        return node
