"""The failed tests that ``--last-failed`` repeats: a file beside ``.raftkit/runs``, for each of two commands.

A run of only some of the tests, such as the command in the row ``repeat``, changes what is known of those alone. So
after ten failures and one successful ``repeat``, nine are left. Any other run replaces the file.
"""

import dataclasses
import os
import shlex
from collections.abc import Collection, Iterable
from contextlib import suppress
from pathlib import Path
from typing import Literal, TypeVar

import msgspec

from raftkit.errors import NothingToRepeat
from raftkit.model import Limits, RunMode, Verdict
from raftkit.support.files import AtomicFile
from raftkit.support.paths import RUNS
from raftkit.support.run_names import command_from_here, current_folder, runs_folders
from raftkit.support.text import sanitize_line

Command = Literal["test", "gotest"]
_Settings = TypeVar("_Settings", Limits, RunMode)


class LastFailed(msgspec.Struct, frozen=True, kw_only=True):
    """A run, and which of its tests have not passed since.

    Attributes:
        named: The implementation as the user has named it, in the folder ``started_in``.
        spec: The same, absolute.
        whole: The command that runs all of the ``tests`` again, with new seeds.
        tests: The names of all its tests, in their order. They mean the same in every folder.
        failed: For each test that has not passed, its seeds.
    """

    named: str
    spec: str
    limits: Limits
    mode: RunMode
    whole: str
    tests: list[str]
    failed: dict[str, list[int]] = {}
    started_in: str = msgspec.field(default_factory=current_folder)

    @property
    def implementation(self) -> str:
        """How to name the implementation here."""
        return self.named if self.started_in == current_folder() else self.spec

    @property
    def failed_tests(self) -> list[str]:
        return [test for test in self.tests if test in self.failed]

    def among(self, tests: Collection[str]) -> list[str]:
        """Return those of these tests that have failed.

        Raises:
            NothingToRepeat: None has.
        """
        if failed := [test for test in self.failed_tests if test in tests]:
            return failed
        others = sanitize_line(", ".join(self.failed_tests[:3]))
        raise NothingToRepeat("none of these tests has failed", advice=f"name one that has, such as {others}")

    def seeds_of(self, tests: Iterable[str]) -> list[int]:
        """Return the seeds with which any of these tests has failed."""
        return sorted({seed for test in tests for seed in self.failed.get(test, ())})

    @property
    def whole_from_here(self) -> str:
        return sanitize_line(command_from_here(self.whole, self.started_in))


class Outcomes:
    """Collects how the runs of a command have ended. Its memory grows only with the failures."""

    def __init__(self) -> None:
        self.failed: dict[str, set[int]] = {}
        """For each test that has run, the seeds with which it has not passed."""
        self._over_limit: set[int] = set()

    def add(self, test: str, seed: int, verdict: Verdict, *, is_over_total_limit: bool = False) -> None:
        """Take one run."""
        if is_over_total_limit:
            self._over_limit.add(seed)
        if verdict is not Verdict.NOT_RUN:
            self.failed.setdefault(test, set()).update(() if verdict.is_fine else (seed,))

    def of_tests(self, tests: Collection[str]) -> dict[str, list[int]]:
        """Return the failed seeds of each test that has run. All tests share a seed that crosses the total limit."""
        known = tests if self._over_limit else self.failed
        return {test: sorted(self.failed.get(test, set()) | self._over_limit) for test in known}


def remember(
    command: Command, run: LastFailed, outcomes: Outcomes, *, is_repeat: bool, is_whole: bool
) -> LastFailed:
    """Store what is left to repeat after a run, if the folder can be written, and return it.

    Args:
        is_repeat: Whether ``--last-failed`` has chosen the tests.
        is_whole: Whether all planned runs were made. Otherwise a seed that has failed before may not have been tried.
    """
    earlier, now = _load(command), outcomes.of_tests(run.tests)
    if not now:  # a syntax error, for example, has mended nothing
        return earlier or run
    if earlier is not None and earlier.failed and (is_repeat or _is_part_of(run, earlier)):
        if not is_whole:
            now = {test: sorted({*seeds, *earlier.failed.get(test, ())}) for test, seeds in now.items()}
        now = earlier.failed | now
        whole = command_from_here(earlier.whole, earlier.started_in)
        run = msgspec.structs.replace(run, whole=whole, tests=earlier.tests)
    run = msgspec.structs.replace(run, failed={test: seeds for test, seeds in now.items() if seeds})
    if run.failed or earlier is not None:
        with suppress(OSError):
            AtomicFile(_file(RUNS, command)).write_value(msgspec.to_builtins(run))
    return run


def find_last_failed(command: Command) -> LastFailed:
    """Return the last run of a command, here or in a folder above.

    Raises:
        NothingToRepeat: No test is left to repeat.
    """
    last = _load(command)
    if last is None:
        raise NothingToRepeat(f"no test of `raftkit {command}` has failed here", advice=f"raftkit {command}")
    if not last.failed_tests:
        raise NothingToRepeat("no failed test is left to repeat", advice=last.whole_from_here)
    return last


def with_changes(stored: _Settings, asked: _Settings) -> _Settings:
    """Return the settings of the last run, with those that the user has now set to something else than the default."""
    usual = type(asked)()
    names = [field.name for field in dataclasses.fields(asked)]
    return dataclasses.replace(
        stored,
        **{name: getattr(asked, name) for name in names if getattr(asked, name) != getattr(usual, name)},
    )


def next_after_repeat(command: Command, left: LastFailed) -> str:
    """Return the line that follows when the repeated tests have passed."""
    if left.failed:  # the user has chosen some of them
        return f"next, the other failed tests: raftkit {command} --last-failed"
    return f"next, the whole run: {left.whole_from_here}"


def whole_command(command: Command, arguments: Iterable[str]) -> str:
    """Return a command as ``LastFailed.whole`` has it."""
    return shlex.join(["raftkit", command, *arguments])


def _is_part_of(run: LastFailed, earlier: LastFailed) -> bool:
    return (run.spec, run.mode) == (earlier.spec, earlier.mode) and set(run.tests) < set(earlier.tests)


def _file(runs: Path, command: Command) -> Path:
    return runs.with_name(f"last-failed-{command}.json")


def _load(command: Command) -> LastFailed | None:
    """Read the newest file that can be seen from here. A damaged one counts as none."""
    files = [file for runs in runs_folders() if os.path.isfile(file := _file(runs, command))]
    if not files:
        return None
    try:
        return msgspec.json.decode(max(files, key=os.path.getmtime).read_bytes(), type=LastFailed)
    except (OSError, msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return None
