"""The entries of the record, and what the runs of a command change in them.

An entry has the runs of one command that are still open, and all that is needed to repeat them. A run leaves its entry
when it is made again: the same test and seed, in the same mode, and with no higher limit. If it fails again, it moves
to the entry of the new command.

After an edit, a seed may take another path, and the seeds of bugs that were fixed long ago must not pile up. So a run
then also leaves when its test has run with as many new seeds as it took to find it: one for an everyday failure, but
500 for that of a gotest batch of 500. The same holds for a finding. Another simulator version counts as an edit.
"""

import os
import shlex
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import astuple, replace
from typing import Literal, Self

import msgspec

from raftkit.model import DiskModel, Limits, OracleSet, RunMode, Verdict
from raftkit.sessions.options import mode_options
from raftkit.support.run_names import command_from_here, current_folder

Command = Literal["test", "gotest"]
"""The command that repeats an entry. Those of ``stress`` are repeated by ``test``."""
Run = tuple[str, int]
"""A test and a seed."""


class FailedRuns(msgspec.Struct, frozen=True, kw_only=True):
    """The runs of one command that have not passed since.

    Attributes:
        named: The implementation as the user has named it, in the folder ``started_in``.
        spec: The same, absolute.
        files: The hashes of its files at that time.
        whole: The command that runs all of the ``tests`` again, with new seeds.
        tests: The names of all its tests, in their order. They mean the same in every folder.
        failed: For each test that has not passed, its seeds.
        tried: For each such test, how many seeds it took to find those.
        over_limit: The seeds that have crossed the total limit. All tests have such a seed in ``failed``.
        is_finding: Whether the runs have passed, and only the further checks of ``mode`` have objected.
    """

    named: str
    spec: str
    files: dict[str, str] = {}
    limits: Limits
    mode: RunMode
    check_determinism: bool = False
    whole: str
    tests: list[str]
    failed: dict[str, list[int]] = {}
    tried: dict[str, int] = {}
    over_limit: frozenset[int] = frozenset()
    is_finding: bool = False
    started_in: str = msgspec.field(default_factory=current_folder)

    @property
    def implementation(self) -> str:
        """How to name the implementation here."""
        return self.named if self.started_in == current_folder() else self.spec

    @property
    def has_implementation(self) -> bool:
        """Whether the file or folder still exists. A spec may end with a class, as in ``raft.py:Raft``."""
        return os.path.exists(self.spec) or os.path.exists(self.spec.rpartition(":")[0])

    @property
    def whole_from_here(self) -> str:
        return command_from_here(self.whole, self.started_in)

    @property
    def failed_tests(self) -> list[str]:
        """A gotest batch's finding may be in a test that the user has not named."""
        return [test for test in dict.fromkeys((*self.tests, *self.failed)) if test in self.failed]

    @property
    def runs(self) -> set[Run]:
        return {(test, seed) for test, seeds in self.failed.items() for seed in seeds}

    @property
    def seeds(self) -> list[int]:
        return sorted({seed for _, seed in self.runs})

    def with_runs(self, runs: Iterable[Run]) -> Self:
        """Return the entry with these runs in the place of its own."""
        failed: dict[str, list[int]] = {}
        for test, seed in sorted(runs):
            failed.setdefault(test, []).append(seed)
        return msgspec.structs.replace(self, failed=failed)

    def among(self, tests: Collection[str]) -> Self:
        """Return the entry with only the runs of these tests."""
        return self.with_runs((test, seed) for test, seed in self.runs if test in tests)

    def by_seed(self) -> Iterator[tuple[int, set[Run]]]:
        """Yield each seed with its runs."""
        runs: dict[int, set[Run]] = {}
        for test, seed in self.runs:
            runs.setdefault(seed, set()).add((test, seed))
        yield from sorted(runs.items())


def whole_command(command: str, arguments: Iterable[str]) -> str:
    """Return a command as ``FailedRuns.whole`` has it."""
    return shlex.join(["raftkit", command, *arguments])


class Outcomes:
    """Collects how the runs of a command have ended. Its memory grows only with the failures.

    Args:
        command: The command's entry, without any run yet.
        earlier: The entries that were open when it began.
    """

    def __init__(self, command: FailedRuns, earlier: Iterable[FailedRuns]) -> None:
        self.command = command
        self.lacks_checks = False
        """Whether a run has passed without the checks that the mode asks for, as after Ctrl-C."""
        self._open_seeds = {seed for entry in earlier if entry.spec == command.spec for seed in entry.seeds}
        self._made_again: set[Run] = set()
        self._new_seeds = Counter[str]()
        self._tried = Counter[str]()
        self._failed: set[Run] = set()
        self._over_limit: set[int] = set()
        self._findings: dict[RunMode, set[Run]] = {}

    def add(self, test: str, seed: int, verdict: Verdict, *, is_over_total_limit: bool = False) -> None:
        """Take one run."""
        if verdict is Verdict.NOT_RUN and not is_over_total_limit:
            return  # it was cancelled
        self._tried[test] += 1
        if is_over_total_limit:  # no test crosses that limit alone
            self._over_limit.add(seed)
            self._failed |= {(each, seed) for each in self.command.tests}
        if not verdict.is_fine:
            self._failed.add((test, seed))
        if verdict is Verdict.ERROR:
            return  # it says nothing about an earlier failure
        if seed in self._open_seeds:
            self._made_again.add((test, seed))
        elif verdict is not Verdict.NOT_APPLICABLE:
            self._new_seeds[test] += 1

    def add_finding(self, test: str, seed: int, mode: RunMode) -> None:
        """Take a finding, with the mode that shows it again."""
        self._findings.setdefault(mode, set()).add((test, seed))

    def add_side_failure(self, test: str, seed: int) -> None:
        """Take the failure of a side run, as that of the test which repeats it."""
        self.command = msgspec.structs.replace(
            self.command, tests=list(dict.fromkeys([*self.command.tests, test]))
        )
        self.add(test, seed, Verdict.FAILED)

    def applied_to(self, entries: list[FailedRuns], *, findings_fail: bool) -> list[FailedRuns]:
        """Return the entries that are open after the command, the newest last.

        With ``findings_fail``, as in ``gotest``, a finding that is still there fails the run that repeats it.
        """
        failures = msgspec.structs.replace(
            self.command,
            tried={test: self._tried[test] for test, _ in self._failed},
            over_limit=frozenset(self._over_limit),
        ).with_runs(self._failed)
        findings = [
            msgspec.structs.replace(
                self.command, mode=mode, is_finding=True, tried={test: self._tried[test] for test, _ in runs}
            ).with_runs(runs)
            for mode, runs in self._findings.items()
        ]
        left = []
        for entry in entries:
            settled = set(self._settled_runs(entry))
            if settled & self._failed:
                failures = _as_heir(
                    failures, entry, is_repeat=not self._new_seeds, findings_fail=findings_fail
                )
            for place, finding in enumerate(findings):
                if replaced := self._found_again(entry, finding):
                    settled |= replaced
                    findings[place] = _as_rare_as(finding, entry)
            left.append(entry.with_runs(entry.runs - settled))
        return [entry for entry in (*left, *findings, failures) if entry.failed]

    def _settled_runs(self, entry: FailedRuns) -> Iterator[Run]:
        """Yield the runs of an entry about which this command knows better."""
        command = self.command
        if entry.spec != command.spec or (entry.check_determinism and not command.check_determinism):
            return
        if entry.is_finding and (self._findings or self.lacks_checks):
            return  # a mistake is reported once, so a run without a finding of its own may still have it
        is_edited = _is_edited(entry, command)
        if not (_has_options_of(entry, command) if is_edited else _is_as_strict(entry, command)):
            return
        for seed, runs in entry.by_seed():
            outdated = {run for run in runs if self._is_outdated(entry, run)}
            known = (runs & self._made_again) | (outdated if is_edited else set())
            is_sum_known = known == runs and (is_edited or command.limits.total_ns <= entry.limits.total_ns)
            if is_sum_known or seed not in entry.over_limit:
                yield from known

    def _is_outdated(self, entry: FailedRuns, run: Run) -> bool:
        """Whether its test has now had as many new seeds as it took to find it."""
        test, _ = run
        return self._new_seeds[test] >= max(entry.tried.get(test, 0), 1)

    def _found_again(self, entry: FailedRuns, finding: FailedRuns) -> set[Run]:
        """Return the runs that a new finding replaces: the same ones or, after an edit, outdated ones of its tests."""
        if not entry.is_finding or (entry.spec, entry.mode.for_new_run()) != (finding.spec, finding.mode):
            return set()
        others = entry.among(finding.failed).runs if _is_edited(entry, finding) else set()
        known = {run for run in others if run in self._made_again or self._is_outdated(entry, run)}
        return known | (entry.runs & finding.runs)


def _is_edited(entry: FailedRuns, command: FailedRuns) -> bool:
    """Only files that both have read count: ``--isolate`` reads fewer, and a test of a service more."""
    if entry.mode.is_of_other_simulator:
        return True
    return any(command.files.get(name, digest) != digest for name, digest in entry.files.items())


def _is_as_strict(entry: FailedRuns, command: FailedRuns) -> bool:
    """The total limit is left out, because it matters only to the seeds that have crossed it."""
    before, now = (astuple(replace(each.limits, total_ns=0)) for each in (entry, command))
    return entry.mode == command.mode and all(new <= old for old, new in zip(before, now, strict=True))


def _has_options_of(entry: FailedRuns, command: FailedRuns) -> bool:
    """A run without ``--race`` says nothing about a race. But one that adds ``--clock-factor`` may be the cure."""
    before, now = entry.mode, command.mode
    is_milder = (
        now.oracles not in (before.oracles, OracleSet.ALL)
        or (now.disk is DiskModel.KILL and before.disk is not DiskModel.KILL)
        or (now.calm and not before.calm)
        or (before.holds_calls and not now.holds_calls)
        or (now.replace_persister and not before.replace_persister)
    )
    # After an edit, a pass counts without the log level, which the user has mostly added only to see more.
    needed = mode_options(replace(before, holds_calls=True, log_level=msgspec.UNSET))
    return not is_milder and set(needed) <= set(mode_options(now))


def _as_rare_as(new: FailedRuns, old: FailedRuns) -> FailedRuns:
    tried = {test: max(count, old.tried.get(test, 0)) for test, count in new.tried.items()}
    return msgspec.structs.replace(new, tried=tried)


def _as_heir(new: FailedRuns, old: FailedRuns, *, is_repeat: bool, findings_fail: bool) -> FailedRuns:
    """A run that fails again stays as rare as it was, and a repeat still leads back to the whole run."""
    if is_repeat and set(new.tests) <= set(old.tests):
        new = msgspec.structs.replace(
            new, whole=old.whole_from_here, tests=old.tests, is_finding=old.is_finding and findings_fail
        )
    return _as_rare_as(new, old)
