"""Decides, for every command, whether a program was built from the source that is on the disk.

A build notes the state of each of its inputs. Its program is of today's source for as long as those states are the
same. If an input changes while the build runs, even if it changes back, the build begins again.

``go list`` names the inputs, and the compiler gets copies of them, so a save cannot reach Go's own cache under an old
hash.
"""

import hashlib
import os
import re
from collections.abc import Callable, Iterable
from contextlib import suppress
from fnmatch import fnmatchcase
from pathlib import Path
from typing import TypeVar

from raftkit.contract import BUILT
from raftkit.errors import ContractError
from raftkit.support.file_stamps import change_stamp, scan_folders

MOST_BUILDS = 6
STRICT_BUILDS = 2
"""Only the time of a folder shows that a file came and went. But that may have been an editor's backup or a report,
so after this many builds, it counts no more."""
SOURCE_NAMES = "*"
"""The input ``raft/*`` stands for the names of the source files in ``raft``, and ``raft`` itself for all names."""
_RESULTS = ".raftkit"
"""It may appear in a package's folder during a build. Other hidden names count: ``go:embed all:data`` takes them."""
_T = TypeVar("_T")


class BuildInputs:
    """The files on which one build depends, also those that would count if they existed.

    Args:
        expected: What raftkit may read before Go has named the inputs. Changes to these count from now on.

    Attributes:
        states: The hash of each input, by its path.
    """

    def __init__(self, expected: Iterable[str] = ()) -> None:
        self._stamps = {path: change_stamp(path) for path in expected}
        self.states: dict[str, str] = {}

    def add(self, paths: Iterable[Path]) -> bool:
        """Note inputs; return whether a Go file among them may have been changed unnoticed until now."""
        names = [name for name in map(str, paths) if name not in self.states]
        unexpected = [name for name in names if name not in self._stamps and os.path.isfile(name)]
        self._stamps |= {name: change_stamp(name) for name in unexpected}
        self.states |= states_of(names)
        return any(name.endswith(".go") for name in unexpected)

    def check(self) -> None:
        """Make :func:`build_from_one_source` begin again if an input has changed."""
        changed = [path for path, stamp in self._stamps.items() if change_stamp(path) != stamp]
        # Some file systems keep times only to the second.
        changed += [path for path, state in self.states.items() if state_of(path) != state]
        if changed:
            raise _Changed(changed[0])


class _Changed(Exception):
    """An input has changed during a build. The argument is its path."""


def build_from_one_source(root: Path, build: Callable[[BuildInputs], _T]) -> _T:
    """Repeat the build of a program of a module, until none of its inputs has changed meanwhile.

    Raises:
        ContractError: The lab does not compile, or its files do not come to rest.
    """
    for number in range(MOST_BUILDS):
        _, files = scan_folders(root, (*BUILT, "go.mod"))
        packages = {os.path.dirname(file) for file in files if file.endswith(BUILT)}
        inputs = BuildInputs([*files, *(packages if number < STRICT_BUILDS else ())])
        try:
            return _checked(build, inputs)
        except _Changed as change:
            changed = str(change)
    raise ContractError(
        f"the lab's files have changed during each of {MOST_BUILDS} builds",
        where=changed,
        advice="stop the program that keeps writing this file, or test a copy of the lab",
    )


def _checked(build: Callable[[BuildInputs], _T], inputs: BuildInputs) -> _T:
    try:
        built = build(inputs)
    except (ContractError, OSError):
        inputs.check()  # a file that is half saved does not compile, and one that is being renamed is missing
        raise
    inputs.check()
    return built


def package_inputs(folder: Path, *, with_tests: bool = False) -> list[Path]:
    """Return the inputs in a package's folder. A file that a constraint keeps out is one: an edit can let it in."""
    names = (name for name in _source_names(str(folder)) if with_tests or not name.endswith("_test.go"))
    return [folder / name for name in (SOURCE_NAMES, *names)]


def embedding_folders(package: Path, pattern: str) -> list[Path]:
    """Return the folders in which a new file may match a pattern of ``go:embed``, also those that are empty.

    A folder too many only costs a build. So ``cases/*.txt`` counts as ``cases``, and ``case[^0]`` as ``case*``.
    """
    first = re.sub(r"[\[\\].*", "*", pattern.removeprefix("all:").partition("/")[0])
    tops = (path for path in package.glob("*") if fnmatchcase(path.name, first) and path.name != _RESULTS)
    return [package, *(Path(folder) for top in tops if not top.is_symlink() for folder, _, _ in os.walk(top))]


def states_of(paths: Iterable[Path | str]) -> dict[str, str]:
    """Return the state of each input."""
    return {path: state_of(path) for path in map(str, paths)}


def state_of(path: str) -> str:
    """Return the hash of a file, or of the names in a folder; nothing if it is not there."""
    folder, name = os.path.split(path)
    if name == SOURCE_NAMES:
        return name_for(_source_names(folder))
    with suppress(OSError):
        if os.path.isfile(path):
            with open(path, "rb") as file:
                return hashlib.file_digest(file, "sha256").hexdigest()
        return name_for(sorted(name for name in os.listdir(path) if name != _RESULTS))
    return ""


def name_for(*values: object) -> str:
    """Return a hash of plain values that is short enough for the name of a file."""
    return hashlib.sha256(ascii(values).encode()).hexdigest()[:32]


def _source_names(folder: str) -> list[str]:
    with suppress(OSError):
        return sorted(name for name in os.listdir(folder) if name.endswith(BUILT) and name[0] not in "._")
    return []
