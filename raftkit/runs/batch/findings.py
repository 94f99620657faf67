"""Counts the checked runs of a hunt, and groups what they have found, in constant memory."""

from dataclasses import dataclass, replace
from pathlib import Path

import msgspec

from raftkit.model import Verdict
from raftkit.report.defects import find_defects
from raftkit.report.reported_result import ReportedResult
from raftkit.runs.batch.checked_run import CheckedRun
from raftkit.runs.batch.defects import GROUPS_IN_SUMMARY, for_screen, reported_run
from raftkit.runs.batch.journal import Entry
from raftkit.runs.batch.run_folder import case_folder
from raftkit.runs.batch.spec import BatchSpec


@dataclass(frozen=True, slots=True)
class FindingRun:
    """A checked run that has found something, as the failure of a batch with the options that repeat it.

    It is stored like one, too. So ``why``, ``timeline``, ``debug`` and ``replay`` need not know of findings.
    """

    spec: BatchSpec
    entry: Entry


@dataclass(frozen=True, slots=True)
class HuntFinding:
    """One defect: the run that shows it, and how many checked runs had it. Its ``folder`` may not be written yet."""

    record: ReportedResult
    folder: str
    has_pauses: bool
    count: int


class Findings:
    """What the checked runs of a batch have shown so far.

    Attributes:
        runs: All checked runs. ``slow_runs`` of them had slow places; ``blind_runs`` were checked only in part.
        blind_spot: The reason for the first of those.
        news: Findings that have their cause, and have not been shown yet.
    """

    def __init__(self, folder: Path, spec: BatchSpec) -> None:
        self._folder, self._spec = folder, spec
        self._first: dict[tuple[str, ...], FindingRun] = {}
        self._counts: dict[tuple[str, ...], int] = {}
        self.runs = self.slow_runs = self.blind_runs = 0
        self.has_oracles = False
        self.blind_spot = ""
        self.news: list[HuntFinding] = []

    def add(self, entry: Entry) -> None:
        """Count the checked runs of a seed."""
        for check in entry.checks:
            self.runs += 1
            self.slow_runs += check.has_pauses
            self.blind_runs += bool(check.blind_spot)
            self.blind_spot = self.blind_spot or check.blind_spot
            self.has_oracles |= check.has_oracles
            if check.broke:
                key, run = check.broke.key, self._as_failure(entry, check)
                self._counts[key] = self._counts.get(key, 0) + 1
                self._first[key] = min(self._first.get(key, run), run, key=self._place)

    @property
    def first_runs(self) -> list[FindingRun]:
        """Of each kind, the run that a hunt with one job makes first."""
        return sorted(self._first.values(), key=self._place)[:GROUPS_IN_SUMMARY]

    def by_defect(self, *, is_kept: bool) -> list[HuntFinding]:
        """Return the findings by what their folders say now. Kinds with one line of code are one finding."""
        kinds = {}
        for run in self.first_runs:
            assert run.entry.broke is not None
            record = for_screen(reported_run(self._folder, run.spec, run.entry, is_kept))
            count = self._counts[run.entry.broke.key]
            kinds[record.repeat] = HuntFinding(record, run.entry.folder, run.spec.mode.harsh, count)
        return [
            replace(
                kinds[defect.shown.repeat],
                count=sum(kinds[each.repeat].count for each in (*defect.records, *defect.likely)),
            )
            for defect in find_defects(each.record for each in kinds.values())
        ]

    def _as_failure(self, entry: Entry, check: CheckedRun) -> FindingRun:
        mode = replace(
            self._spec.mode, checks_rules=check.has_oracles, harsh=check.has_pauses, fail_on_remarks=False
        )
        folder = case_folder(entry.test, entry.seed) + ("+harsh" if check.has_pauses else "+checked")
        failed = Entry(
            test=entry.test, seed=entry.seed, verdict=Verdict.FAILED, broke=check.broke, folder=folder
        )
        return FindingRun(msgspec.structs.replace(self._spec, mode=mode), failed)

    def _place(self, run: FindingRun) -> tuple[int, int, bool]:
        spec, entry = run.spec, run.entry
        return spec.seeds.index_of(entry.seed), spec.tests.index(spec.test(entry.test)), spec.mode.harsh
