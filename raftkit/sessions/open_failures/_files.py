"""Stores the record beside ``.raftkit/runs``, in one file for ``test`` and one for ``gotest``.

A command sees the files of the current folder and of those above it, as it sees their runs.
"""

import fcntl
import os
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import msgspec

from raftkit.errors import NothingToRepeat
from raftkit.sessions.open_failures._entries import Command, FailedRuns
from raftkit.sessions.open_failures._outcomes import Outcomes
from raftkit.stored.format_number import NewerFormat
from raftkit.stored.open_failures import OPEN_FAILURES_FORMAT, upgrade_open_failures
from raftkit.support.files import AtomicFile
from raftkit.support.paths import RUNS, file_in, relative_path
from raftkit.support.run_names import runs_folders
from raftkit.support.text import sanitize_line


class StoredRecord(msgspec.Struct, frozen=True):
    """One file.

    Attributes:
        folder: The folder that had ``.raftkit`` in it when the file was written.
        entries: The newest comes last. When none is open, the last one stays without runs, for its whole command.
    """

    folder: str
    entries: list[FailedRuns]
    format: int = OPEN_FAILURES_FORMAT


class DamagedRecord(NothingToRepeat):
    """A file of the record cannot be read."""

    def __init__(self, file: Path, why: str) -> None:
        self.problem = sanitize_line(f"the list of failed tests {why}: {relative_path(str(file))}")
        super().__init__(self.problem, advice="run the tests again; `raftkit runs` lists earlier sessions")


def stored_entries(command: Command) -> list[FailedRuns]:
    """Return the entries: those of the nearest folder first, and of these the newest first.

    Raises:
        DamagedRecord: A file cannot be read.
    """
    return [entry for file in _files(command) for entry in reversed(_read(file))]


def open_entries(command: Command) -> list[FailedRuns]:
    """Return the entries that have runs, in the same order, and pass over a damaged file."""
    entries: list[FailedRuns] = []
    for file in _files(command):
        with suppress(DamagedRecord):
            entries += reversed(_read(file))
    return [entry for entry in entries if entry.failed]


def remember(command: Command, outcomes: Outcomes, warn: Callable[[str], None]) -> None:
    """Bring the record up to date: here, and in each folder above that has entries of the same implementation."""
    for file in _files(command):
        with suppress(OSError), _locked(file):  # the command has said so if the folder cannot be written
            try:
                entries = _read(file)
            except DamagedRecord as error:
                warn(f"{error.problem}; raftkit starts a new list")
                file.unlink()
                entries = []
            if file.parent == RUNS.parent or any(entry.spec == outcomes.command.spec for entry in entries):
                _replace(file, entries, outcomes.applied_to(entries, findings_fail=command == "gotest"))


def forget_tests(command: Command, spec: str, tests: Collection[str]) -> None:
    """Remove tests that an implementation no longer has, because these could never pass."""
    for file in _files(command):
        with suppress(OSError, DamagedRecord), _locked(file):
            entries = _read(file)
            left = (each.among(each.failed.keys() - tests) if each.spec == spec else each for each in entries)
            _replace(file, entries, [entry for entry in left if entry.failed])


def _files(command: Command) -> list[Path]:
    return [runs.with_name(f"last-failed-{command}.json") for runs in dict.fromkeys([RUNS, *runs_folders()])]


@contextmanager
def _locked(file: Path) -> Iterator[None]:
    """Two commands may end at the same moment, such as a gotest batch and a session of ``--watch``."""
    folder = os.open(file.parent, os.O_RDONLY)
    try:
        with suppress(OSError):  # some network file systems have no locks
            fcntl.flock(folder, fcntl.LOCK_EX)
        yield
    finally:
        os.close(folder)


def _replace(file: Path, before: list[FailedRuns], after: list[FailedRuns]) -> None:
    after = after or [entry.with_runs(()) for entry in before[-1:]]
    if after != before:
        AtomicFile(file).write_value(msgspec.to_builtins(StoredRecord(_folder_of(file), after)))


def _read(file: Path) -> list[FailedRuns]:
    if not os.path.isfile(file):
        return []
    try:
        stored = msgspec.json.decode(file.read_bytes(), type=dict)
        record = msgspec.convert(upgrade_open_failures(stored), StoredRecord)
        return [_moved(entry, record.folder, _folder_of(file)) for entry in record.entries]
    except OSError as error:
        raise DamagedRecord(file, f"cannot be read ({error.strerror})") from None
    except NewerFormat as error:
        raise DamagedRecord(file, f"cannot be read ({error})") from None
    except (msgspec.DecodeError, ValueError, RecursionError):
        raise DamagedRecord(file, "is damaged") from None


def _folder_of(file: Path) -> str:
    """JSON cannot hold a name that is not UTF-8."""
    return os.fsencode(file.absolute().parent.parent).decode("utf-8", "replace")


def _moved(entry: FailedRuns, old: str, new: str) -> FailedRuns:
    """In a folder that was copied or moved, an entry is about the code and the suites that have come along."""
    if old == new:
        return entry

    def moved(name: str) -> str:
        if not os.path.isabs(name):
            return name
        there = os.path.normpath(os.path.join(new, os.path.relpath(name, old)))
        # `../raft.py:Raft` has come along if a folder above was copied.
        has_come_along = Path(name).is_relative_to(old) or os.path.exists(file_in(there))
        return there if has_come_along else name

    spec = moved(entry.spec)
    return msgspec.structs.replace(
        entry,
        named=spec if spec == entry.spec else moved(entry.named),
        spec=spec,
        whole=entry.whole.replace(f"{old}/", f"{new}/"),
        tests=list(map(moved, entry.tests)),
        failed={moved(test): seeds for test, seeds in entry.failed.items()},
        tried={moved(test): count for test, count in entry.tried.items()},
        started_in=moved(entry.started_in),
    )
