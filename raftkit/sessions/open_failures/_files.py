"""Stores the record, and chooses from it what ``--last-failed`` runs.

The record lies beside ``.raftkit/runs``, in one file for ``test`` and one for ``gotest``. A command sees the files of
the current folder and of those above it, as it sees their runs.
"""

import dataclasses
import fcntl
import os
import shlex
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TypeVar

import msgspec

from raftkit.errors import NothingToRepeat
from raftkit.model import Limits, RunMode
from raftkit.report.other_simulator import both_versions
from raftkit.sessions.open_failures._outcomes import Command, FailedRuns, Outcomes
from raftkit.sessions.options import gotest_options, run_options
from raftkit.stored.format_number import NewerFormat
from raftkit.stored.open_failures import OPEN_FAILURES_FORMAT, upgrade_open_failures
from raftkit.support.files import AtomicFile
from raftkit.support.paths import RUNS, file_in, relative_path
from raftkit.support.run_names import runs_folders
from raftkit.support.text import pluralize, sanitize_line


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


# What ``--last-failed`` runs, and what it says of the rest.
#
# A command tests one implementation in one mode. So it repeats all entries that share these with the newest failure,
# and names the others. Findings come when no failure is left.

MOST_NAMED = 3
_Settings = TypeVar("_Settings", Limits, RunMode)


def find_repeats(command: Command, spec: str = "") -> list[FailedRuns]:
    """Return what is open, as one entry for each command that it takes. Those of the implementation ``spec`` go first.

    Raises:
        NothingToRepeat: Nothing is open, or the record is damaged.
    """
    entries = stored_entries(command)
    if not entries:
        raise NothingToRepeat(f"no test of `raftkit {command}` has failed here", advice=f"raftkit {command}")
    repeats = _merged(entry for entry in entries if entry.failed)
    if not repeats:
        advice = sanitize_line(entries[0].whole_from_here)
        raise NothingToRepeat("no failed test is left to repeat", advice=advice)
    return sorted(repeats, key=lambda repeat: (repeat.spec != spec, repeat.is_finding))


def none_has_failed(command: Command) -> NothingToRepeat:
    """Return the error for a ``--last-failed`` that has found none of its tests in the record."""
    tests = list(dict.fromkeys(test for entry in open_entries(command) for test in entry.failed_tests))
    if not tests:
        return NothingToRepeat("the tests that have failed no longer exist", advice=f"raftkit {command}")
    others = sanitize_line(", ".join(tests[:MOST_NAMED]))
    return NothingToRepeat(
        "none of these tests has failed", advice=f"name a test that failed, such as {others}"
    )


def with_changes(stored: _Settings, asked: _Settings) -> _Settings:
    """Return the settings of an entry, with those that the user has now set to something else than the default."""
    usual = type(asked)()
    names = [field.name for field in dataclasses.fields(asked)]
    return dataclasses.replace(
        stored,
        **{name: getattr(asked, name) for name in names if getattr(asked, name) != getattr(usual, name)},
    )


def repeat_notes(command: Command, repeat: FailedRuns) -> list[str]:
    """Return the lines that say what else is open, such as ``also open: 1 failure with --race``."""
    others = [each for each in _merged(open_entries(command)) if _settings(each) != _settings(repeat)]
    notes = [f"repeating {_describe(command, repeat, repeat)}"] if repeat.is_finding else []
    notes += [f"also unresolved: {_describe(command, each, repeat)}" for each in others[:MOST_NAMED]]
    if more := sum(len(each.runs) for each in others[MOST_NAMED:]):
        notes.append(f"also unresolved: {more} more with other options")
    return notes


def other_simulator_notes(command: Command, repeat: FailedRuns) -> list[str]:
    """Return the lines that warn of a repeat whose seeds have failed with another simulator version."""
    for entry in open_entries(command):
        if entry.mode.is_of_other_simulator and entry.spec == repeat.spec and entry.runs & repeat.runs:
            return [
                f"note: these seeds failed with {both_versions(entry.mode.schedule)}",
                "note: they give different runs today, so a pass proves little",
            ]
    return []


def next_after_repeat(command: Command, repeat: FailedRuns) -> str:
    """Return the line that follows when the repeated tests have passed."""
    left = open_entries(command)
    if not left:
        return sanitize_line(f"next, rerun all tests: {repeat.whole_from_here}")
    if any(_settings(each) == _settings(repeat) and each.runs & repeat.runs for each in left):
        what = "rerun with the options that failed"  # the user has changed an option
    else:
        what = (
            "recheck the remaining findings"
            if all(each.is_finding for each in left)
            else "rerun the other failed tests"
        )
    return f"next, {what}: raftkit {command} --last-failed"


def _settings(entry: FailedRuns) -> tuple[object, ...]:
    return entry.spec, entry.mode.for_new_run(), entry.limits, entry.check_determinism


def _merged(entries: Iterable[FailedRuns]) -> list[FailedRuns]:
    alike: dict[tuple[object, ...], list[FailedRuns]] = {}
    for entry in entries:
        alike.setdefault(_settings(entry), []).append(entry)
    return list(map(_as_one, alike.values()))


def _as_one(entries: list[FailedRuns]) -> FailedRuns:
    """The entry with the most tests gives their order, and the whole command."""
    largest = max(entries, key=lambda entry: len(entry.tests))
    return msgspec.structs.replace(
        largest,
        tests=list(dict.fromkeys(test for entry in (largest, *entries) for test in entry.tests)),
        is_finding=all(entry.is_finding for entry in entries),
    ).with_runs({run for entry in entries for run in entry.runs})


def _describe(command: Command, entry: FailedRuns, repeat: FailedRuns) -> str:
    options = [
        *(("--impl", entry.implementation) if entry.spec != repeat.spec else ()),
        *(run_options if command == "test" else gotest_options)(entry.limits, entry.mode),
        *(["--check-determinism"] if entry.check_determinism else []),
    ]
    count = pluralize(len(entry.runs), "finding" if entry.is_finding else "failure")
    return sanitize_line(f"{count} with {shlex.join(options) or 'the usual options'}")
