"""What the runs of a gotest batch have done so far, as far as the planner needs that."""

from collections import Counter, defaultdict
from dataclasses import dataclass, field

from raftkit.sessions.batch.plan.second_runs import EARLY_SEEDS
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.journal import Entry

EARLY_ROUND_ENDS = (2, 5, EARLY_SEEDS)
ROUND_GROWTH = 3
HANG = "TestLimitExceeded"


def round_of(place: int) -> range:
    """Return the places of the seeds that are planned together with this one.

    A round is planned from the rounds before it, and begins when they have ended. So its plan does not depend on which
    runs end first. Cores are idle at the end of a round, and therefore each is longer than all before it.
    """
    start = 0
    for end in EARLY_ROUND_ENDS:
        if place < end:
            return range(start, end)
        start = end
    while place >= ROUND_GROWTH * start:
        start *= ROUND_GROWTH
    return range(start, ROUND_GROWTH * start)


FindingKeys = frozenset[tuple[str, ...]]


def finding_keys(check: CheckedRun) -> FindingKeys:
    """Return the kinds of finding after which a gotest batch makes fewer runs like this one.

    A violation without evidence is not among them: the runs that are left out might have had that evidence.
    """
    steps = [step for step in check.violations if step.has_evidence]
    return frozenset(broke.key for broke in (check.broke, *steps) if broke is not None)


@dataclass(slots=True)
class WorkDone:
    """The sums of some seeds of one test.

    Attributes:
        work: That of the extra runs, by the name of their turn; ``runs`` counts them in the same way.
        findings: How many extra runs have shown exactly these findings, by their turn and the findings.
        has_hang: Whether a run has been shown to hang.
    """

    plain_runs: int = 0
    plain_work: int = 0
    work: Counter[str] = field(default_factory=Counter)
    runs: Counter[str] = field(default_factory=Counter)
    findings: Counter[tuple[str, FindingKeys]] = field(default_factory=Counter)
    has_passed: bool = False
    has_restarts: bool = False
    has_snapshots: bool = False
    has_hang: bool = False

    @classmethod
    def of_entry(cls, entry: Entry) -> "WorkDone":
        """Return what one seed has done."""
        done = cls()
        if (first := entry.first_run) is not None:
            done.plain_runs = 1
            done.plain_work = first.work
            done.has_passed = first.has_passed
            done.has_restarts = first.has_passed and first.has_restarts
            done.has_snapshots = first.has_passed and first.has_snapshots
        for check in entry.checks:
            done.work[check.turn] += check.work
            done.runs[check.turn] += 1
            if keys := finding_keys(check):
                done.findings[check.turn, keys] += 1
        failures = [entry.broke, *(check.broke for check in entry.checks)]
        done.has_hang = any(failure is not None and failure.kind == HANG for failure in failures)
        return done

    def add(self, other: "WorkDone") -> None:
        """Add the sums of other seeds."""
        self.plain_runs += other.plain_runs
        self.plain_work += other.plain_work
        self.work.update(other.work)
        self.runs.update(other.runs)
        self.findings.update(other.findings)
        self.has_passed |= other.has_passed
        self.has_restarts |= other.has_restarts
        self.has_snapshots |= other.has_snapshots
        self.has_hang |= other.has_hang

    @property
    def known_findings(self) -> FindingKeys:
        return frozenset(key for _, keys in self.findings for key in keys)

    def finding_rate(self, turn: str) -> float:
        """Return the fraction of a turn's runs that had a finding. That many of the next will probably repeat one."""
        with_findings = sum(runs for (name, _), runs in self.findings.items() if name == turn)
        return with_findings / max(self.runs[turn], 1)


class WorkLedger:
    """The sums of each test in each round. A resumed gotest batch builds the same ones from its journal."""

    def __init__(self) -> None:
        self._rounds: defaultdict[str, defaultdict[int, WorkDone]] = defaultdict(
            lambda: defaultdict(WorkDone)
        )

    def add(self, entry: Entry, place: int) -> None:
        """Count the runs of the seed at a place."""
        self._rounds[entry.test][round_of(place).start].add(WorkDone.of_entry(entry))

    def before(self, test: str, place: int) -> WorkDone:
        """Return what a test has done in the rounds before that of a place."""
        done = WorkDone()
        for start, in_round in self._rounds[test].items():
            if start < round_of(place).start:
                done.add(in_round)
        return done
