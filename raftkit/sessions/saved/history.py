"""Reads finished runs from their folders below ``.raftkit/runs``.

A folder may be broken, half removed, or written by another raftkit: then what can be read is shown,
and the rest is left out.
"""

from __future__ import annotations

import os
import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import msgspec

from raftkit.errors import NoSuchRun
from raftkit.model import Failure, Verdict
from raftkit.model.harshness import Harshness
from raftkit.report.checks.check_summary import CheckExtent, finding_word
from raftkit.report.ending import RunVerdict
from raftkit.report.failure.side_failure import ReportedSideFailure
from raftkit.report.files.report_files import LOST_SUFFIX
from raftkit.stored.failure import read_failure
from raftkit.stored.recipe import upgrade_command, upgrade_recipe
from raftkit.stored.session import upgrade_session
from raftkit.support.files import read_json
from raftkit.support.paths import RESULT_FILE, RUNS, TRACE_FILE
from raftkit.support.run_names import (
    command_from_here,
    run_argument,
)

RUN_FILE = "run.json"
STRESS_FILE = "stress.json"
"""What a batch was asked for."""
AFTER_LOSS = "if the disk was full, free some space. Then run the tests again"
RUN_NAME = re.compile(r"(?P<stamp>\d{8}T\d{6}Z)-(?P<seed>\d+)-(?P<pid>\d+)")
_FINE = frozenset({"passed", "not_applicable", "not_run"})
"""Verdicts of tests that have nothing to show."""
_BLAMES = frozenset(verdict for verdict in Verdict if not verdict.is_inconclusive) - _FINE
"""Verdicts that say something against the implementation."""


class NotJudgedReport(msgspec.Struct):
    """The part of a stored ``NotJudged`` that the verdict line needs."""

    oracles: tuple[str, ...] = ()


class TestReport(msgspec.Struct):
    """One test in a run's report; a field that is missing has its default.

    A report can have thousands, and few are shown. So the three ``stored`` fields are upgraded only on demand.
    """

    __test__ = False
    id: str = "?"
    part: str = ""
    title: str = ""
    verdict: str = "?"
    reason: str = ""
    seed: int = 0
    lab_seconds: float = 0.0
    wall_seconds: float = 0.0
    cpu_seconds: float = 0.0
    trace_file: str = ""
    stored_repeat: str = msgspec.field(default="", name="repeat")
    started_in: str = ""
    folder: str = ""
    warnings: tuple[str, ...] = ()
    not_judged: tuple[NotJudgedReport, ...] = ()
    drawn: str = ""
    stored_failure: dict[str, Any] | None = msgspec.field(default=None, name="failure")
    stored_recipe: dict[str, Any] | None = msgspec.field(default=None, name="recipe")

    @property
    def repeat(self) -> str:
        """The command that runs its seed with this raftkit, from the current folder."""
        return command_from_here(upgrade_command(self.stored_repeat, self.recipe_json), self.started_in)

    @property
    def failure(self) -> Failure | None:
        return read_failure(self.stored_failure)

    @property
    def recipe_json(self) -> Any:
        return upgrade_recipe(self.stored_recipe)

    @property
    def name(self) -> str:
        """The name of its folder."""
        return self.folder or f"{self.id}-{self.seed}"

    @property
    def has_failed(self) -> bool:
        """Whether there is something to look at."""
        return self.verdict not in _FINE


class RunOfDefect(msgspec.Struct, frozen=True):
    """A test and a seed that have a defect."""

    id: str = "?"
    seed: int = 0


class DefectReport(msgspec.Struct):
    """A defect in a run's report, with the folder of the failure that shows it."""

    folder: str = ""
    tests: tuple[RunOfDefect, ...] = ()
    likely: tuple[RunOfDefect, ...] = ()


class FindingReport(TestReport):
    """A finding of a gotest batch: the first checked run that shows it, and how many do."""

    among: int = 0
    count: int = 1
    slow_places: bool = False
    condition: Harshness | None = None
    confirmed: bool | None = None
    """None in a session of 1.7.0 or earlier, which did not ask."""

    @property
    def label(self) -> str:
        return "finding" if self.confirmed is None else finding_word(self.confirmed)


class RunReport(msgspec.Struct):
    """What ``run.json`` says. A batch counts all of its runs, and lists those that left a folder."""

    implementation: str = "?"
    schedule: int = 0
    """Its simulator version; 0 only before an upgrade."""
    verdict: str = "?"
    counts: dict[str, int] = msgspec.field(default_factory=dict)
    """Those of the last line."""
    passed: int = 0
    failed: int = 0
    inconclusive: int = 0
    lab_seconds: float = 0.0
    wall_seconds: float = 0.0
    pid: int = 0
    """The process that makes a batch. After ``--resume``, it is not the one in the folder's name."""
    tests: list[TestReport] = msgspec.field(default_factory=list)
    defects: list[DefectReport] = msgspec.field(default_factory=list)
    """The one to start with comes first. A run that has not ended has none."""
    checked: CheckExtent | None = None
    checked_runs: int = 0
    """The extra runs of a gotest batch. They are in none of the counts above."""
    findings: list[FindingReport] = msgspec.field(default_factory=list)
    go_test_refusal: str = ""
    side_failure: ReportedSideFailure | None = None
    excused_parts: tuple[str, ...] = ()
    skipped_checks: tuple[str, ...] = ()

    @property
    def count(self) -> int:
        """How many tests were run, listed or not."""
        return max(self.passed + self.failed + self.inconclusive, len(self.tests))

    @property
    def share_passed(self) -> tuple[int, int]:
        """How many runs have passed, and of how many. As in the table of a run, the applicable ones count."""
        return self.counts.get("passed", 0), sum(self.counts.values()) - self.counts.get("not_applicable", 0)

    @property
    def failures(self) -> list[TestReport]:
        """Listed tests that did not pass, in suite order."""
        return [test for test in self.tests if test.has_failed]

    @property
    def failure_count(self) -> int:
        """How many did not pass, listed or not."""
        not_run = sum(test.verdict == "not_run" for test in self.tests)
        return max(self.failed + self.inconclusive - not_run, len(self.failures))


@dataclass(frozen=True, slots=True)
class SavedRun:
    """One run.

    Attributes:
        path: Its folder, with no ``last`` in it.
        case: The folder of the test that was named with it, ``TestReElection2A-7``, or empty.
    """

    path: Path
    case: str = ""
    _report: list[RunReport | None] = field(default_factory=list, compare=False, repr=False)

    @property
    def id(self) -> str:
        return self.path.name

    @property
    def report(self) -> RunReport | None:
        """Its ``run.json``, or None if that cannot be read."""
        if not self._report:
            self._report.append(_read_report(self.path / RUN_FILE))
        return self._report[0]

    @property
    def is_unsaved(self) -> bool:
        """Whether it has ended, but could not write its final ``run.json``, as on a full disk."""
        is_draft = self.report is None or self.report.verdict == RunVerdict.INCOMPLETE
        return is_draft and (self.path / RUN_FILE).with_suffix(LOST_SUFFIX).exists()

    @property
    def cases(self) -> list[str]:
        """The folders of its tests: of those that left something, in suite order where that is known."""
        known = [test.name for test in self.report.tests] if self.report else []
        # `perf --against` keeps the session of the other version in a folder of this one.
        there = [name for name in _folders(self.path) if not os.path.exists(self.path / name / STRESS_FILE)]
        places = {name: place for place, name in enumerate(known)}
        return sorted(there, key=lambda name: (places.get(name, len(known)), name))

    @property
    def cases_to_mend(self) -> list[str]:
        """The folders of its defects and then of its findings, the one to start with first."""
        if self.report is None:
            return []
        defects, findings = self.report.defects, self.report.findings
        there = set(_folders(self.path))
        named = [each.folder for each in defects] + [each.folder for each in findings]
        return [folder for folder in named if folder in there]

    @property
    def trace(self) -> Path:
        """The trace of the test that is meant.

        Raises:
            NoSuchRun: No trace was left.
        """
        return self.trace_of(self.selected_test)

    @property
    def selected_test(self) -> str:
        """The folder of the test that was named, or else of the defect to start with.

        Without defects it is the first that says something against the implementation, else the first of all.

        Raises:
            NoSuchRun: Nothing was left.
        """
        return self.case or self._first_failure()

    def trace_of(self, case: str) -> Path:
        """Return the trace of a test of this run.

        Raises:
            NoSuchRun: None was left.
        """
        path = self.path / case / TRACE_FILE
        if path.is_file():
            return path
        result = read_json(self.path / case / RESULT_FILE, TestReport)
        elsewhere = Path(result.trace_file) if result and result.trace_file else None
        if elsewhere is not None and elsewhere.is_file():
            return elsewhere
        if self.is_gotest(case):
            folder = run_argument(self.path, case)
            advice = (
                f"`raftkit why {folder}` shows the failure, with the paths of the test's output and of the "
                "tester's history"
            )
            why = [f"  {text}" for text in result.warnings] if result else []
            raise NoSuchRun(
                "\n".join([f"{case}, a run of the lab's own tests, has no trace", *why]), advice=advice
            )
        raise NoSuchRun(f"there is no trace of {case} in session {self.id}")

    def is_gotest(self, case: str) -> bool:
        """Whether a test of this run is a Go package's own."""
        result = read_json(self.path / case / RESULT_FILE, TestReport)
        return result is not None and (result.stored_recipe or {}).get("suite") == ""

    def load_test(self, test: TestReport) -> TestReport:
        """Return what is known of a listed test: its own folder may say more than the list does."""
        found = read_json(self.path / test.name / RESULT_FILE, TestReport)
        return test if found is None else found

    def _first_failure(self) -> str:
        if first := self.cases_to_mend:
            return first[0]
        cases = self.cases
        listed = {test.name: test for test in self.report.tests} if self.report else {}
        for case in cases:
            test = listed.get(case) or read_json(self.path / case / RESULT_FILE, TestReport)
            if test is not None and test.verdict in _BLAMES:
                return case
        if cases:
            return cases[0]
        if self.report is None or self.report.failed or self.is_unsaved:
            raise NoSuchRun(f"the results of session {self.id} are missing or damaged", advice=AFTER_LOSS)
        verdict = self.report.verdict
        why = f"it {verdict}" if verdict == "passed" else "no trace of its tests was saved"
        raise NoSuchRun(
            f"session {self.id} has no failure to show: {why}",
            advice="`raftkit runs` lists other sessions; `raftkit logs TEST` shows a test that has passed",
        )


def past_runs(runs: Path = RUNS) -> list[SavedRun]:
    """Return all runs, newest first. The path of one that ``-o`` has put elsewhere is a link."""
    names = [name for name in _folders(runs, with_links=True) if RUN_NAME.fullmatch(name)]
    names = [
        name for name in names if not (runs / name).is_symlink() or os.path.isfile(runs / name / STRESS_FILE)
    ]
    return [SavedRun(runs / name) for name in sorted(names, key=lambda n: _age(runs / n), reverse=True)]


def _age(path: Path) -> tuple[str, int]:
    """Runs that began in the same second are ordered by their last write."""
    try:
        written = (path / RUN_FILE).stat().st_mtime_ns
    except OSError:
        written = 0
    return path.name.partition("-")[0], written


def _folders(path: Path, *, with_links: bool = False) -> list[str]:
    try:
        with os.scandir(path) as entries:
            return [entry.name for entry in entries if entry.is_dir(follow_symlinks=with_links)]
    except OSError:
        return []


def _read_report(file: Path) -> RunReport | None:
    """Decoding straight into the class is much faster, so only an old report is read a second time."""
    report = read_json(file, RunReport)
    if report is None or report.schedule:
        return report
    try:
        return msgspec.convert(upgrade_session(msgspec.json.decode(file.read_bytes())), RunReport)
    except (OSError, msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return None
