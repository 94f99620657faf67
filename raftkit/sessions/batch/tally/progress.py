"""The progress of a batch: its folder, its spec, the runs that are done, and their failures.

These are the facts from which ``raftkit/report/ending.py`` decides the verdict. Each planned run is counted once, by
``add``, whether it has just ended or comes from the journal of an earlier session. ``troubles`` keep a batch from
passing, and ``warnings`` never do.
"""

import contextlib
import os
import sys
import time
from collections import Counter
from pathlib import Path
from typing import Any

import msgspec

from raftkit.model import DroppedViolation, SideFailure, Verdict, suspicions_of
from raftkit.report.checks.check_summary import CheckSummary, ReportedFinding
from raftkit.report.checks.finding_text import finding_listing
from raftkit.report.defects import Defect
from raftkit.report.ending import CommandEnding, Counts, ExcusedParts
from raftkit.report.files.json_report import VERSIONS
from raftkit.report.files.report_files import ReportFiles
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.terminal import is_silenced
from raftkit.runner.repeating.one_version import SourceChanged
from raftkit.runner.request import GO_TEST_WARNINGS
from raftkit.sessions.batch.plan.extra_run_budget import LATER_GOTEST_WORK
from raftkit.sessions.batch.plan.planner import Planner, has_extra_runs
from raftkit.sessions.batch.plan.second_runs import EARLY_SEEDS, LATER_WORK
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import Entry, earlier_runs
from raftkit.sessions.batch.record.result_writer import remove_run_folder
from raftkit.sessions.batch.tally.failure_groups import (
    GROUPS_IN_SUMMARY,
    BatchDefects,
    Group,
    Tally,
    reported_run,
)
from raftkit.sessions.batch.tally.findings import Findings
from raftkit.sessions.batch.tally.run_warnings import RunWarnings
from raftkit.sessions.batch.tally.side_failures import reported_side_failure
from raftkit.sessions.batch.tally.slowest_agreement import ExplainedMiss
from raftkit.sessions.saved.history import RUN_FILE
from raftkit.support.files import AtomicFile, encode_json
from raftkit.support.processes.stats import command_cpu_seconds

MOST_LISTED = 100
"""Failures that ``run.json`` lists, for the commands that look at a run."""


class RunProgress:
    """Counts the runs of a batch, and gathers the facts of its ending."""

    def __init__(self, folder: Path, spec: BatchSpec, jobs: int) -> None:
        self.folder = folder
        self.spec = spec
        self.planner = Planner(spec, jobs)
        self.tallies = [Tally((test.name for test in spec.tests), self.turn_of) for _ in spec.versions]
        self.neighbours = Tally(())
        """Runs of seeds' neighbours, of all versions."""
        self.findings = Findings(folder, spec)
        self._has_checks = has_extra_runs(spec)
        self.excused_complaints: dict[str, str] = {}
        """By test, the first complaint that ``--harsh`` has excused."""
        self.nearest_miss: Entry | None = None
        """The passing run with the slowest agreement, if that came near the tester's deadline."""
        self.explained_miss: ExplainedMiss | None = None
        self.explained: list[Entry] = []
        """Failures that have got their cause, and of which the reporters have not heard yet."""
        self.began = time.monotonic()
        self.was_interrupted = False
        self.troubles: list[str] = []
        """What has ended the run early, in lines for people. Such a run has not passed."""
        self.change: SourceChanged | None = None
        self.refusal = ""
        self.app_variables = ""
        self.side_failure: SideFailure | None = None
        self._excused_parts = ExcusedParts()
        self.is_under_way = False
        self.reports = ReportFiles(lambda: self.ending)
        self.warnings: list[str] = []
        self.run_warnings = RunWarnings()
        self.is_stopping = False
        """Whether no more runs begin."""
        self.before = 0
        """Runs that were done when this session began."""
        self.session_events = 0
        """Those of the runs that this session has made."""
        self.news: list[tuple[Group, Entry]] = []
        """New kinds of failure that have not been shown yet; with ``is_verbose``, all new failures."""
        self.lacks_causes = False
        """Whether the search for the causes of its failures was left out or cut short, as by Ctrl-C."""
        self.is_verbose = False
        self.is_quiet = False
        self.is_kept = True
        """Whether the folder stays when the command ends."""
        self.single_runs: dict[str, Entry] = {}
        """The run of each test, if the batch is like ``go test``."""
        self._verdicts = Counter[Verdict]()
        self._skipped_checks: frozenset[str] = frozenset()
        self._suspicions: frozenset[DroppedViolation] = frozenset()
        self._listed: list[Entry] = []
        self._earlier_cpu_seconds = 0.0
        self._last_run_at = 0.0
        self._plain_seconds = self._check_seconds = 0.0
        """The real time of this session's runs, and of their checks."""

    @property
    def tally(self) -> Tally:
        """The tally of the first implementation."""
        return self.tallies[0]

    @property
    def seconds(self) -> float:
        """The time since this session began."""
        return time.monotonic() - self.began

    @property
    def session_cpu_seconds(self) -> float:
        """The processor time of this command, with its start and its builds; that of its runs if Dask made them."""
        return max(command_cpu_seconds(), self._runs_cpu_seconds - self._earlier_cpu_seconds)

    @property
    def _runs_cpu_seconds(self) -> float:
        return sum(tally.all.cpu_seconds for tally in (*self.tallies, self.neighbours))

    @property
    def done(self) -> int:
        return self._verdicts.total()

    @property
    def tests_not_run(self) -> list[str]:
        """The tests that have not run with any seed; in a comparison, those that lack one of the versions."""
        return [
            name for name in self.tally.tests if not all(tally.tests[name].made for tally in self.tallies)
        ]

    @property
    def excused_tests(self) -> list[str]:
        """The tests of which ``--harsh`` has excused some run, and none has passed."""
        return [name for name, count in self.tally.tests.items() if count.excused_seeds and not count.passed]

    @property
    def near_miss_to_explain(self) -> Entry | None:
        """The nearest miss of a batch with many seeds, unless a failure of its test says more."""
        near = self.nearest_miss
        if near is None or self.spec.is_like_go_test or self.tally.tests[near.test].failed:
            return None
        return near

    @property
    def missing(self) -> int:
        """How many planned runs have no result. If the seeds have no end, one run of each test counts as planned."""
        if self.planner.size is None:
            return sum(not count.done for count in self.tally.tests.values())
        return self.planner.size - self.done

    @property
    def seconds_left(self) -> float | None:
        """How long the work will still take at this pace; None if unknown."""
        size, done = self.planner.size, self.done
        if size is None or done <= self.before:
            return None
        pace = self._last_run_at / (done - self.before)  # a long check that is under way says nothing yet
        if not self._check_seconds or self.spec.mode.checks_rules:
            return (size - done) * pace
        later_work = LATER_GOTEST_WORK if self.spec.is_gotest else LATER_WORK
        # The early seeds have far more than their share of the checks, so the later ones go faster.
        early = sum(max(0, EARLY_SEEDS - count.done) for count in self.tally.tests.values())
        plain_pace = pace * self._plain_seconds / (self._plain_seconds + self._check_seconds)
        return early * pace + (size - done - early) * min(pace, plain_pace * (1 + later_work))

    @property
    def seconds_since_last_run(self) -> float:
        """For how long the count of runs has stood still."""
        return self.seconds - self._last_run_at

    @property
    def failures_a_minute(self) -> float:
        """The rate of failures in the last minute."""
        return sum(tally.failures_a_minute(self.seconds) for tally in self.tallies)

    def cpu_seconds(self, place: int) -> float:
        """Return the mean processor time of the test at this place; 0 if it has not run yet."""
        name = self.spec.tests[place].name
        return max(tally.tests[name].mean_cpu_seconds for tally in self.tallies)

    def turn_of(self, entry: Entry) -> tuple[int, int]:
        """Return a key that sorts runs in the order in which they begin."""
        return self.planner.turn_of(entry.test, entry.seed)

    def interrupt(self) -> None:
        """Note that the user wants the batch to end."""
        self.was_interrupted = True

    def warn(self, text: str) -> None:
        """Note something for the summary that does not bear on the verdict."""
        self.warnings.append(f"warning: {text}")

    def note_late_change(self, change: SourceChanged | None) -> None:
        """Tell of a change that has stopped no run, and so leaves the verdict as it is."""
        if change and not self.change:
            self.change = change
            self.warn(f"{change}; the results are of the old version")

    # --- counting runs ---

    def resume(self) -> None:
        """Count the runs of earlier sessions, except those that are made again."""
        self.before = sum(map(self.add, earlier_runs(self.folder, self.spec)))
        self._earlier_cpu_seconds = self._runs_cpu_seconds
        self._plain_seconds = self._check_seconds = 0.0
        self.session_events = 0
        self.news.clear()
        for tally in self.tallies:
            tally.recent_failures.clear()

    def add(self, entry: Entry) -> bool:
        """Count a run; return False if it was counted before, or is not part of this batch."""
        if not (entry.salt or self.planner.note(entry.version, entry.test, entry.seed)):
            return False
        self._verdicts[entry.verdict] += 1
        self.session_events += entry.events
        self._last_run_at = self.seconds
        if entry.salt:
            self.neighbours.add(entry, self.seconds)
            return True
        self.update(entry)
        self.planner.note_work(entry)
        self.app_variables = self.app_variables or entry.app_variables
        self.side_failure = self.side_failure or entry.side_failure
        self._excused_parts.add(self.spec.test(entry.test).part, entry.verdict, entry.inference)
        self.findings.add(entry)
        if entry.slow_agreement:
            self.nearest_miss = max(
                entry,
                self.nearest_miss or entry,
                key=lambda each: (each.slow_agreement, each.test, each.seed),
            )
        has_passed = entry.verdict is Verdict.PASSED
        self.findings.expects_checks |= self.spec.mode.checks_rules or (self._has_checks and has_passed)
        self._plain_seconds += entry.wall_seconds
        self._check_seconds += sum(check.wall_seconds for check in entry.checks)
        self.run_warnings.add(entry)
        if entry.is_excused and entry.result and (failure := entry.result.failure):
            self.excused_complaints.setdefault(entry.test, failure.variant or failure.summary)
        if entry.result is not None:  # it would be outdated once the failure in its folder has a cause
            entry = msgspec.structs.replace(entry, result=None)
        is_pinned = (entry.test, entry.seed) in self.spec.pinned_runs
        group = self.tallies[entry.version].add(entry, self.seconds, is_pinned=is_pinned)
        if group is not None:
            self._keep(entry, group)
            if group.count == 1 or self.is_verbose:
                self.news.append((group, entry))
        return True

    def update(self, entry: Entry) -> None:
        """Take the latest form of a run that is counted."""
        self._skipped_checks |= entry.skipped_checks
        self._suspicions |= suspicions_of(entry.not_judged)
        if self.spec.is_like_go_test:
            self.single_runs[entry.test] = entry

    def _keep(self, entry: Entry, group: Group) -> None:
        if not entry.folder:
            return
        if len(self._listed) < MOST_LISTED:
            self._listed.append(entry)
        beyond = group.keep(entry)
        if beyond is not None and self.spec.keep == "few":
            with contextlib.suppress(ValueError):
                self._listed.remove(beyond)
            remove_run_folder(self.folder / beyond.folder)

    # --- the run as others see it ---

    @property
    def ending(self) -> CommandEnding:
        """How the batch stands."""
        side, named = self.side_failure, self.spec.versions[0].named
        errors = [*self.findings.errors, *self.reports.lost]
        return CommandEnding(
            counts=Counts.of(self._verdicts, excused=len(self.tally.all.excused_seeds), missing=self.missing),
            skipped_checks=self._skipped_checks,
            suspicions=self._suspicions | self.findings.suspicions,
            lacks_tests=bool(self.tests_not_run or self.excused_tests),
            fails_on_finding=self.findings.fail_command,
            # The other commands run raftkit's own tests, and say nothing about the course's verdict.
            go_test_refusal=self.tally.behaviour_warnings.first_of(GO_TEST_WARNINGS)
            if self.spec.is_gotest
            else None,
            side_failure=reported_side_failure(side, named, self.spec.mode) if side else None,
            excused_parts=self._excused_parts.sentences(),
            troubles=(*self.troubles, *(f"error: {text}" for text in errors)),
            changed_files=self.change.files if self.change else (),
            refusal=self.refusal,
            was_signalled=self.was_interrupted,
            has_lost_output=is_silenced(sys.stdout),
            is_endless=self.planner.size is None,
            is_under_way=self.is_under_way,
        )

    @property
    def first_failures(self) -> list[Entry]:
        """The first kept run of each group in the summary."""
        return [entry for group in self.tally.groups[:GROUPS_IN_SUMMARY] for entry in group.kept[:1]]

    def reported(self, entry: Entry) -> ReportedResult:
        """Return a run as reports take it."""
        return reported_run(self.folder, self.spec, entry, self.is_kept)

    def find_defects(self) -> BatchDefects:
        """Return the defects of the first implementation, by what the kept folders say now."""
        alone = [Group({test: 1}, [entry]) for test, entry in self.single_runs.items() if entry.broke]
        return BatchDefects(
            self.folder, self.spec, alone or self.tally.groups[:GROUPS_IN_SUMMARY], self.is_kept
        )

    def list_findings(self) -> list[ReportedFinding]:
        """Return the findings, the one to start with first."""
        return self.check_summary().findings

    def check_summary(self) -> CheckSummary:
        """Return what the checked runs have shown so far."""
        return self.findings.summary(is_kept=self.is_kept)

    def write_run(self) -> None:
        """Write ``run.json`` before the end, in case the command is killed."""
        with contextlib.suppress(OSError):
            AtomicFile(self.folder / RUN_FILE).write(self.run_report())

    def run_report(self, **corrections: Any) -> bytes:
        """Return ``run.json``, by which ``raftkit runs`` and ``raftkit logs`` know the batch."""
        count = self.tally.all
        report: dict[str, Any] = {
            **VERSIONS,
            "implementation": self.spec.versions[0].named,
            "seeds": str(self.spec.seeds),
            **self.ending.as_json(),
            "passed": count.passed,
            "failed": count.failed,
            "inconclusive": count.vacuous + count.errors,
            "tests_not_run": self.tests_not_run,
            "lab_seconds": count.lab_ns / 1e9,
            "wall_seconds": round(self.seconds, 3),
            "tests": [self._listing(entry) for entry in self._listed],
        }
        if self.is_under_way:
            report["pid"] = os.getpid()
        else:
            found = self.find_defects()
            report["defects"] = [self._defect_listing(found, defect) for defect in found.defects]
        if (extent := self.findings.extent).lines():
            report["checked"] = extent.as_json()
            report["checked_runs"] = self.findings.runs
            report["findings"] = [finding_listing(each) for each in self.list_findings()]
        return encode_json(report | corrections) + b"\n"

    def _defect_listing(self, found: BatchDefects, defect: Defect) -> dict[str, Any]:
        runs = [
            {"id": self.spec.test(entry.test).id, "seed": entry.seed} for entry in found.kept_runs(defect)
        ]
        return {"folder": defect.shown.folder, "tests": runs}

    def _listing(self, entry: Entry) -> dict[str, Any]:
        test = self.spec.test(entry.test)
        return {
            "id": test.id,
            "part": test.part,
            "title": test.title,
            "verdict": entry.verdict.value,
            "reason": f"{entry.broke.kind}: {entry.broke.summary}" if entry.broke else "",
            "seed": entry.seed,
            "lab_seconds": entry.lab_seconds,
            "folder": entry.folder,
        }
