"""What a batch has found so far: counts for each test, and groups of failures, in constant memory.

The groups are then sorted into defects.
"""

from bisect import insort
from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from raftkit.model import Failure, Result, Verdict
from raftkit.report.checks.unchecked import UncheckedSummary
from raftkit.report.checks.warning_summary import WarningSummary
from raftkit.report.defects import Defect, find_defects
from raftkit.report.failure.needs import load_needs
from raftkit.report.failure.short_failure import has_cause
from raftkit.report.reported_result import ReportedResult
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.record.result_writer import repeat_run
from raftkit.sessions.batch.tally.counts import RunCount
from raftkit.sessions.batch.workers.task import KEPT_OF_A_GROUP
from raftkit.sessions.saved.text import failure_in, saved_files
from raftkit.support.paths import TRACE_FILE, relative_path
from raftkit.support.run_names import run_argument

SEEDS_OF_A_GROUP = 5
"""Seeds that are remembered of a group; one is enough to repeat it."""
RECENT = 200
"""Failures whose moments are remembered, for the rate of the last minutes."""

RunOrder = Callable[[Entry], tuple[Any, ...]]


def by_seed_and_name(entry: Entry) -> tuple[int, str]:
    """Sort runs without regard to a plan."""
    return entry.seed, entry.test


@dataclass(slots=True)
class Group:
    """Failures with one signature. The first in ``order`` represent the group, whichever ended first.

    Attributes:
        tests: How many in each test.
        first: The first few, to repeat.
        kept: Those whose folders are kept.
    """

    tests: dict[str, int] = field(default_factory=dict)
    first: list[Entry] = field(default_factory=list)
    kept: list[Entry] = field(default_factory=list)
    order: RunOrder = by_seed_and_name

    @property
    def broke(self) -> FailureSignature:
        """What broke."""
        assert self.first[0].broke is not None
        return self.first[0].broke

    @property
    def verdict(self) -> Verdict:
        """How the first of them ended."""
        return self.first[0].verdict

    @property
    def count(self) -> int:
        return sum(self.tests.values())

    def add(self, entry: Entry) -> None:
        """Count one more."""
        self.tests[entry.test] = self.tests.get(entry.test, 0) + 1
        self._insert(self.first, entry, most=SEEDS_OF_A_GROUP)

    def keep(self, entry: Entry) -> Entry | None:
        """Keep the folder of a run; return the run whose folder is one too many, if any."""
        return self._insert(self.kept, entry, most=KEPT_OF_A_GROUP)

    def _insert(self, entries: list[Entry], entry: Entry, *, most: int) -> Entry | None:
        """Insert an entry; remove and return the last one if there are more than ``most``."""
        insort(entries, entry, key=self.order)
        return entries.pop() if len(entries) > most else None


class Tally:
    """Counts runs as they end."""

    def __init__(self, tests: Iterable[str], order: RunOrder = by_seed_and_name) -> None:
        self._order = order
        self.tests = {test: RunCount() for test in tests}
        self.all = RunCount()
        self._groups: dict[tuple[str, str, str], Group] = {}
        self.recent_failures: deque[float] = deque(maxlen=RECENT)
        """When the latest failures came, on the caller's clock."""
        self.unjudged = UncheckedSummary()
        self.behaviour_warnings = WarningSummary()

    def add(self, entry: Entry, now: float, *, is_pinned: bool = False) -> Group | None:
        """Count a run; return its group when something broke."""
        self.tests.setdefault(entry.test, RunCount()).add(entry, is_pinned=is_pinned)
        self.all.add(entry, is_pinned=is_pinned)
        self.unjudged.add(entry.not_judged)
        self.behaviour_warnings.add(entry.behaviour_warnings)
        for check in entry.checks:
            if check.warning is not None:
                self.behaviour_warnings.add_extra_run(check.warning)
        if entry.broke is None:
            return None
        if entry.has_failed:
            self.recent_failures.append(now)
        group = self._groups.setdefault(entry.broke.key, Group(order=self._order))
        group.add(entry)
        return group

    @property
    def groups(self) -> list[Group]:
        """The groups, the largest first; groups of inconclusive runs come last."""
        return sorted(
            self._groups.values(),
            key=lambda group: (group.verdict.is_inconclusive, -group.count, self._order(group.first[0])),
        )

    def failures_a_minute(self, now: float) -> float:
        """Failures a minute, over the last minute or since the run began."""
        since = min(60.0, now) or 1.0
        return sum(at > now - since for at in self.recent_failures) * 60.0 / since


# The defects of a batch. The last screen, the page and the commands that open a failure all take this order.

GROUPS_IN_SUMMARY = 20


def reported_run(folder: Path, spec: BatchSpec, entry: Entry, is_kept: bool) -> ReportedResult:
    """Return a run of the batch in a folder, as reports take it. Only a folder that ``is_kept`` is mentioned."""
    test = spec.test(entry.test)
    own = folder / entry.folder if entry.folder and (folder / entry.folder).is_dir() else None
    result = stored_result(entry, test, own)
    is_explained = result.failure is not None and has_cause(result.failure)
    kept = own if is_kept else None
    return ReportedResult(
        result=result,
        trace=relative_path(str(kept / TRACE_FILE)) if kept and (kept / TRACE_FILE).exists() else "",
        folder=entry.folder if own else "",
        implementation=spec.versions[0].spec,
        repeat=repeat_run(spec, entry),
        needs=load_needs(own) if own else None,
        files=saved_files(kept) if kept else (),
        argument=run_argument(folder, entry.folder) if kept else None,
        group=entry.broke.key if entry.broke and not is_explained else (),
    )


def stored_result(entry: Entry, test: PlannedTest, folder: Path | None = None) -> Result:
    """Return the result of a run in a journal. Of a failure without a folder, only the signature may be left."""
    if entry.result:
        return entry.result
    failure = failure_in(folder) if folder else None
    if failure is None and entry.broke:
        failure = Failure(kind=entry.broke.kind, summary=entry.broke.summary)
    return Result(
        id=test.name,
        part=test.part,
        title=test.title,
        verdict=entry.verdict,
        seed=entry.seed,
        reason=failure.summary if failure else entry.verdict.replace("_", " "),
        failure=failure,
        lab_ns=entry.lab_ns,
        slow_ns=entry.slow_ns,
    )


def for_screen(record: ReportedResult) -> ReportedResult:
    """Leave out the long report of a race detector, which is for ``raftkit why``."""
    if record.failure.kind != "DataRace":
        return record
    return replace(record, result=replace(record.result, failure=replace(record.failure, details="")))


class BatchDefects:
    """Sorts groups into defects. Groups are made before any instrumented rerun, so several can have one line of code.

    A group has one record for each of its tests, all with the same failure.
    """

    def __init__(self, folder: Path, spec: BatchSpec, groups: list[Group], is_kept: bool) -> None:
        shown = [(group, _shown_failure(folder, spec, group, is_kept)) for group in groups]
        instrumented = {  # of gotest, whose tests with one seed are each a group
            group.broke.key: record.folder
            for group, record in sorted(shown, key=lambda pair: bool(pair[1].failure.code))
            if not record.failure.is_watch_deferred
        }
        shown = [
            (group, replace(record, like=instrumented.get(group.broke.key, "")))
            if record.failure.is_watch_deferred
            else (group, record)
            for group, record in shown
        ]
        self._records = [
            (group, replace(record, result=replace(record.result, id=test.name, part=test.part)))
            for test in spec.tests
            for group, record in shown
            if test.name in group.tests
        ]
        self.defects = find_defects(record for _, record in self._records)

    def kept_runs(self, defect: Defect) -> list[Entry]:
        """Return the runs with a folder that have a defect, or likely have it."""
        own = {id(record) for record in (*defect.records, *defect.likely)}
        runs: dict[str, Entry] = {}
        for group, record in self._records:
            if id(record) in own:
                runs |= {entry.folder: entry for entry in group.kept or group.first if entry.folder}
        return list(runs.values())

    def symptoms(self, defect: Defect) -> list[Group]:
        """Return one group for each way in which a defect has shown itself, that of the shown failure first."""
        groups = {id(record): group for group, record in self._records}
        shown = groups[id(defect.shown)]
        symptoms = {shown.broke.key: replace(shown, tests={})}
        for record in defect.records:
            group = groups[id(record)]
            tests = symptoms.setdefault(group.broke.key, replace(group, tests={})).tests
            test = record.result.id
            tests[test] = tests.get(test, 0) + group.tests[test]
        return list(symptoms.values())


def _shown_failure(folder: Path, spec: BatchSpec, group: Group, is_kept: bool) -> ReportedResult:
    saved = (reported_run(folder, spec, entry, is_kept) for entry in group.kept or group.first[:1])
    shown = min(saved, key=lambda record: not record.failure.code)
    return for_screen(shown) if spec.is_like_go_test else shown
