"""What a batch has found so far: counts for each test, and groups of failures, in constant memory."""

from bisect import insort
from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from raftkit.model import Verdict
from raftkit.report.checks.unchecked import UncheckedSummary
from raftkit.report.checks.warning_summary import WarningSummary
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.counts import RunCount
from raftkit.sessions.batch.workers.task import KEPT_OF_A_GROUP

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
