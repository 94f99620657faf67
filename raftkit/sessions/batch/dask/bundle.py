"""The files that a Dask worker needs for runs: an implementation's sources, and suites."""

import os
import uuid
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path, PurePosixPath

import msgspec

from raftkit.contract import locate
from raftkit.contract.languages import python_files
from raftkit.sessions.batch.dask.version_check import ClusterError, EngineVersion, engine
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
