"""What ``--last-failed`` runs, and what it says of the rest.

A command tests one implementation in one mode. So it repeats all entries that share these with the newest failure, and
names the others. Findings come when no failure is left.
"""

import dataclasses
import shlex
from collections.abc import Iterable
from typing import TypeVar

import msgspec

from raftkit.errors import NothingToRepeat
from raftkit.model import Limits, RunMode
from raftkit.report.other_simulator import both_versions
from raftkit.sessions.open_failures._entries import Command, FailedRuns
from raftkit.sessions.open_failures._files import open_entries, stored_entries
from raftkit.sessions.options import gotest_options, run_options
from raftkit.support.text import pluralize, sanitize_line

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
