"""Counts the checked runs of a command, and groups what they have found, in constant memory."""

import re
from collections import Counter
from dataclasses import dataclass, replace
from pathlib import Path

import msgspec

from raftkit.model import WRONG_STEP, Verdict
from raftkit.report.check_summary import CheckSummary, ReportedFinding
from raftkit.report.defects import find_defects
from raftkit.runner.failure_signature import FailureSignature
from raftkit.runs.batch.checked_run import CheckedRun
from raftkit.runs.batch.defects import GROUPS_IN_SUMMARY, for_screen, reported_run
from raftkit.runs.batch.journal import Entry
from raftkit.runs.batch.run_folder import case_folder
from raftkit.runs.batch.spec import BatchSpec


@dataclass(frozen=True, slots=True)
class FindingRun:
    """A checked run that has found something, as the failure of a batch with the options that repeat it.

    It is stored like one, too. So ``why``, ``timeline``, ``debug`` and ``replay`` need not know of findings.

    Attributes:
        place: Sorts the runs as one job would make them, and the findings of one run by their time.
    """

    spec: BatchSpec
    entry: Entry
    place: tuple[int, ...]


class Findings:
    """What the checked runs of a batch have shown so far. The counts are those of a ``CheckSummary``.

    Attributes:
        news: Findings that have their cause, and have not been shown yet.
    """

    def __init__(self, folder: Path, spec: BatchSpec) -> None:
        self.folder, self._spec = folder, spec
        self._first: dict[tuple[str, ...], FindingRun] = {}
        self._counts = Counter[frozenset[tuple[str, ...]]]()
        """How many runs have had exactly these kinds."""
        self.runs = self.slow_runs = self.blind_runs = 0
        self.has_oracles = False
        self.blind_spot = ""
        self.news: list[ReportedFinding] = []

    def add(self, entry: Entry) -> None:
        """Count the checked runs of a seed."""
        for number, check in enumerate(entry.checks):
            self.runs += 1
            self.slow_runs += check.has_pauses
            self.blind_runs += bool(check.blind_spot)
            self.blind_spot = max(self.blind_spot, check.blind_spot)  # the same in any order of runs
            self.has_oracles |= check.has_oracles
            found = [*filter(None, [check.broke]), *check.wrong_steps]
            self._counts[frozenset(broke.key for broke in found)] += 1
            for rank, broke in enumerate(found):
                run = self._as_failure(entry, check, broke, (number, rank))
                self._first[broke.key] = min(
                    self._first.get(broke.key, run), run, key=lambda each: each.place
                )

    @property
    def first_runs(self) -> list[FindingRun]:
        """Of each kind, the run that a hunt with one job makes first."""
        return sorted(self._first.values(), key=lambda run: run.place)[:GROUPS_IN_SUMMARY]

    def summary(self, *, is_kept: bool) -> CheckSummary:
        """Return all of it for a report, which names folders only if they are kept."""
        return CheckSummary(
            findings=self._by_defect(is_kept),
            runs=self.runs,
            slow_runs=self.slow_runs,
            blind_runs=self.blind_runs,
            blind_spot=self.blind_spot,
            has_oracles=self.has_oracles,
        )

    def _by_defect(self, is_kept: bool) -> list[ReportedFinding]:
        """Return the findings by what their folders say now. Kinds with one line of code are one finding."""
        records = [
            (for_screen(reported_run(self.folder, run.spec, run.entry, is_kept)), run)
            for run in self.first_runs
        ]
        runs = {id(record): run for record, run in records}
        findings = []
        for defect in find_defects(record for record, _ in records):
            entries = [runs[id(record)].entry for record in (*defect.records, *defect.likely)]
            kinds = {entry.broke.key for entry in entries if entry.broke}
            count = sum(count for found, count in self._counts.items() if found & kinds)
            shown = runs[id(defect.shown)]
            findings.append(
                ReportedFinding(
                    defect.shown, shown.entry.folder, shown.spec.mode.harsh, count, self._spec.is_gotest
                )
            )
        return findings

    def _as_failure(
        self, entry: Entry, check: CheckedRun, broke: FailureSignature, place_in_seed: tuple[int, int]
    ) -> FindingRun:
        spec, seed = self._spec, entry.seed if check.seed is None else check.seed
        step = broke.shape if broke.kind == WRONG_STEP else ""
        mode = replace(
            spec.mode,
            checks_rules=check.has_oracles,
            harsh=check.has_pauses,
            sought_step=step,
            fail_on_remarks=False,
        )
        # The step's name has come from another process, so it must not lead out of the folder.
        names = [
            case_folder(entry.test, seed),
            "harsh" if check.has_pauses else "checked",
            re.sub(r"\W", "_", step),
        ]
        failed = Entry(
            test=entry.test,
            seed=seed,
            verdict=Verdict.FAILED,
            broke=broke,
            folder="+".join(filter(None, names)),
        )
        place = spec.seeds.index_of(entry.seed), spec.tests.index(spec.test(entry.test)), *place_in_seed
        return FindingRun(msgspec.structs.replace(spec, mode=mode), failed, place)
