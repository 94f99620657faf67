"""Keeps built programs in the user's cache, for as long as what they were built from is unchanged.

What is known before a build gives a *key*. The record ``KEY.inputs`` has all inputs that the build then had, and the
hashes of what it made. So a cached run need not ask Go, and a damaged program is not used.
"""

import hashlib
import json
import os
import re
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from fnmatch import fnmatchcase
from functools import cache as once
from pathlib import Path
from shutil import rmtree
from typing import TypeVar

from raftkit.contract import BUILT
from raftkit.errors import ContractError, MachineFault
from raftkit.model import RunMode
from raftkit.support.file_stamps import change_stamp, scan_folders
from raftkit.support.option_values import parse_size
from raftkit.support.processes.own_work import own_work
from raftkit.worlds.go._go_command import BUILD_SECONDS, OBJECTS, build_folder, cache, locked, object_cache
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._tinykv import ADAPTER_FILE
from raftkit.worlds.go._toolchain import Toolchain

# This part keeps the cache within its size: what has not been used for the longest time leaves first.
#
# Other commands use the cache meanwhile, and hold no lock on it. So the time of a file tells when it was last used, and
# a file that a running build may still need always stays.
#
# Go's library stays for as long as there is room. The packages in a user's own ``GOCACHE`` are neither counted nor
# removed; Go removes those that are unused for five days.

SIZE_VARIABLE, USUAL_SIZE = "RAFTKIT_CACHE_SIZE", "1GiB"
"""Go's library takes about 100 MB for each way to build it, and each save about 10 MB."""
MOST_PROGRAMS = 100
"""A runner marks its program before each test, and builds it again if it has left even so."""
MEASURED, MEASURE_SECONDS = "measured", 180
"""A file whose time tells when the cache was last measured. That is too slow to follow every save."""
ANSWERS = "syntax"
"""The folder of what the reader has said of files."""
LEFT_SECONDS = 4 * BUILD_SECONDS
"""No build uses a folder that is so old."""
GO_MARKS_AFTER_SECONDS = 3600
"""When Go uses a file, it renews its time only if that is so old: ``mtimeInterval`` in cmd/go/internal/cache."""


@own_work()
def trim_cache(folder: Path) -> None:
    """Remove old files if the cache is too large, and the folders of builds that were killed.

    Raises:
        MachineFault: The user's setting is no size.
    """
    limit = size_limit()
    with suppress(FileNotFoundError):
        if abs(time.time() - (folder / MEASURED).stat().st_mtime) < MEASURE_SECONDS:
            return
    (folder / MEASURED).touch()
    now = (folder / MEASURED).stat().st_mtime  # a file server has a clock of its own
    for left in folder.glob("*build*"):  # ours or Go's; --watch kills a build at a save
        with suppress(OSError):
            if left.stat().st_mtime < now - LEFT_SECONDS:
                rmtree(left)
    files = sorted(_files(folder, now))
    surplus = set([path for _, _, path in files if path.endswith(".world")][:-MOST_PROGRAMS])
    excess = sum(size for _, size, path in files if path not in surplus) - limit
    for used, size, path in files:
        if path in surplus:
            _remove(path, used)
        elif excess > 0 and used < now - BUILD_SECONDS:
            _remove(path, used)
            excess -= size


def size_limit() -> int:
    """Return how many bytes the cache may have.

    Raises:
        MachineFault: The user's setting is no size.
    """
    try:
        return parse_size(os.environ.get(SIZE_VARIABLE) or USUAL_SIZE)
    except ValueError as error:
        raise MachineFault(f"{SIZE_VARIABLE}: {error}", advice="correct that variable, or unset it") from None


def _files(folder: Path, now: float) -> Iterator[tuple[float, int, str]]:
    """Yield when each file was last used at the latest, its size, and its path."""
    for place in (folder, folder / ANSWERS, *(folder / OBJECTS).glob("??")):
        with suppress(OSError), os.scandir(place) as entries:
            for entry in filter(os.DirEntry.is_file, entries):
                with suppress(OSError):  # another command may be doing the same
                    status = entry.stat()
                    used = status.st_mtime + _delay(entry.path)
                    if used > now and _delay(entry.path):
                        # Go would not mark the next use, and its library would look older than each lab's objects.
                        os.utime(entry, (now, now - GO_MARKS_AFTER_SECONDS))
                    yield used, max(status.st_size, status.st_blocks * 512), entry.path


def _delay(path: str) -> int:
    """For how long after its time a file may have been used. The names of Go's end with -a or -d."""
    return GO_MARKS_AFTER_SECONDS if path.endswith(("-a", "-d")) else 0


def _remove(path: str, used: float) -> None:
    """Remove a file, unless it has been used since it was measured."""
    with suppress(OSError):
        if os.stat(path).st_mtime + _delay(path) <= used:
            os.unlink(path)


# Decides, for every command, whether a program was built from the source that is on the disk.
#
# A build notes the state of each of its inputs. Its program is of today's source for as long as those states are the
# same. If an input changes while the build runs, even if it changes back, the build begins again.
#
# ``go list`` names the inputs, and the compiler gets copies of them, so a save cannot reach Go's own cache under an old
# hash.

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


def cached(kind: str, settings: object, inputs: BuildInputs, make: Callable[[Path, Path], bytes]) -> Path:
    """Return a program in the cache, which is built if it is missing, damaged or out of date.

    Args:
        kind: The end of its name, such as ``-tests``.
        settings: All that it follows from besides the inputs.
        inputs: Those that are known so far. The build adds the others.
        make: Gets an empty folder and a path in it. It builds the program at that path, and returns its notes.
    """
    size_limit()  # a wrong setting is refused before the build, and also if there is none
    key = name_for(kind, settings, inputs.states)
    record = cache() / f"{key}.inputs"
    if program := _recorded_program(record):
        return program
    with locked(record.with_suffix(".lock")):
        if program := _recorded_program(record):
            return program
        with build_folder() as folder:
            built = folder / "world"
            notes_file(built).write_bytes(make(folder, built))
            inputs.check()
            # Other inputs give another name, so no program changes under a command that is using it.
            program = record.with_name(f"{name_for(key, inputs.states)}{kind}.world")
            os.replace(notes_file(built), notes_file(program))
            os.replace(built, program)
        states = inputs.states | states_of([program, notes_file(program)])
        record.write_text(json.dumps([str(program), states]), encoding="ascii")
    trim_cache(record.parent)
    return program


def _recorded_program(record: Path) -> Path | None:
    with suppress(OSError, ValueError, TypeError):  # the record may be damaged, too, or half written
        name, states = json.loads(record.read_bytes())
        os.utime(record)
        if keep_in_cache(Path(name)) and states == states_of(states):
            return Path(name)
    return None


def keep_in_cache(program: Path) -> bool:
    """Mark a program as being in use, so that it stays in the cache; return whether it is still there."""
    try:
        os.utime(program)
        os.utime(notes_file(program))
    except OSError:
        return False
    return os.access(program, os.X_OK)


def library_mark(toolchain: Toolchain, mode: RunMode) -> Path:
    """A file that is there once Go's library has been compiled for a mode. It decides only what the user is told."""
    settings = (toolchain.version, str(object_cache()), mode.clock.value, mode.race, own_source())
    return cache() / f"{name_for(settings)}.compiled"


def build_notes(program: Path) -> tuple[str, ...]:
    """What a user should know about how a program was built, such as files that were left out."""
    try:
        return tuple(notes_file(program).read_text(encoding="utf-8").splitlines())
    except OSError:
        return ()


def notes_file(program: Path) -> Path:
    """Where a program's notes lie."""
    return program.with_suffix(".notes")


@once
def own_source() -> str:
    """The hash of all files of ours that a world or a helper follows from."""
    files = [*sorted(Path(__file__).parent.glob("*.py")), *sorted(SOURCE.rglob("*.go")), ADAPTER_FILE]
    return name_for(*states_of(files).values())
