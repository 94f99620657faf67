"""Counts the verdicts and times of each test, estimates its failure rate, and prints these as a table."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from math import exp, lgamma, log, log1p

from raftkit.model import Verdict
from raftkit.sessions.batch.record.journal import Entry
from raftkit.support.text import format_count, sanitize_line

Line = tuple[str, str]
"""A text and its style."""

# What so many failures in so many runs say about the true failure rate.
#
# The interval is Clopper and Pearson's, exact: it holds the true rate in at least 95 of 100 experiments,
# however few the runs and however rare the failures. When nothing failed it has only an upper end,
# ``1 - 0.05 ** (1 / n)``, for which the *rule of three*, 3/n, is the well-known approximation.
#
# Source: C. J. Clopper, E. S. Pearson, "The use of confidence or fiducial limits illustrated in the case
# of the binomial", Biometrika 26 (1934).

CONFIDENCE = 0.95
_BISECTIONS = 60
"""Halvings of [0, 1]: more than a float can tell apart."""


@dataclass(frozen=True, slots=True)
class Interval:
    """A failure rate, and between what it lies at 95 % confidence.

    Attributes:
        failed: How many runs failed,
        of: out of how many that were judged.
        low: Lower end; 0 when nothing failed.
        high: Upper end; 1 when everything failed, or nothing ran.
    """

    failed: int
    of: int
    low: float
    high: float

    @property
    def rate(self) -> float:
        """The rate that was seen; 0 when nothing ran."""
        return self.failed / self.of if self.of else 0.0


def binomial_interval(failed: int, of: int) -> Interval:
    """Return the exact interval; one-sided, and so tighter, when nothing or everything failed."""
    assert 0 <= failed <= of
    if of == 0:
        return Interval(0, 0, 0.0, 1.0)
    tail = 1.0 - CONFIDENCE if failed in (0, of) else (1.0 - CONFIDENCE) / 2
    low = _crossing(lambda p: 1.0 - at_most(failed - 1, of, p), tail) if failed else 0.0
    high = _crossing(lambda p: 1.0 - at_most(failed, of, p), 1.0 - tail) if failed < of else 1.0
    return Interval(failed, of, low, high)


def at_most(failed: int, of: int, rate: float) -> float:
    """The chance of at most so many failures, if each run fails with this rate."""
    if failed < 0:
        return 0.0
    if failed >= of or rate <= 0.0:
        return 1.0
    if rate >= 1.0:
        return 0.0
    at = lgamma(of + 1) - lgamma(failed + 1) - lgamma(of - failed + 1)
    exactly = exp(at + failed * log(rate) + (of - failed) * log1p(-rate))
    odds = rate / (1.0 - rate)
    if failed < of * rate:  # below the mean: what is still less likely lies below
        return min(1.0, exactly + _sum(exactly, (k / ((of - k + 1) * odds) for k in range(failed, 0, -1))))
    return max(0.0, 1.0 - _sum(exactly, ((of - k) * odds / (k + 1) for k in range(failed, of))))


def _sum(first: float, ratios: Iterable[float]) -> float:
    """The sum of falling terms after ``first``, each given by its ratio to the one before."""
    term, total = first, 0.0
    for ratio in ratios:
        term *= ratio
        total += term
        if term <= total * 1e-17:
            break
    return total


def _crossing(rising: Callable[[float], float], level: float) -> float:
    """Where a rising function of [0, 1] reaches a level."""
    low, high = 0.0, 1.0
    for _ in range(_BISECTIONS):
        middle = (low + high) / 2
        low, high = (middle, high) if rising(middle) < level else (low, middle)
    return (low + high) / 2


def percent(rate: float) -> str:
    """A rate as people read it: two digits that count, ``0.3%``, ``12%``."""
    value = 100.0 * rate
    if value >= 99.5:
        return f"{value:.4g}%"
    if value >= 10:
        return f"{value:.0f}%"
    if value >= 1:
        return f"{value:.1f}%"
    return f"{value:.2g}%" if value >= 0.0001 else "0%" if value == 0 else "0.0001%"


def sentence(found: Interval) -> str:
    """The rate that a batch ends with. Its last line has the counts.

    ``the failure rate is below 0.3%, with 95% confidence``
    """
    if not found.of:
        return "no run passed or failed, so the failure rate is unknown"
    sure = f"{100 * CONFIDENCE:.0f}% confidence"
    if found.failed == 0:
        return f"the failure rate is below {percent(found.high)}, with {sure}"
    if found.failed == found.of:
        return f"the failure rate is above {percent(found.low)}, with {sure}"
    interval = f"{percent(found.low)} to {percent(found.high)}"
    return f"the failure rate is {percent(found.rate)} ({sure} interval: {interval})"


@dataclass(slots=True)
class RunCount:
    """The runs of one test, or of several tests."""

    passed: int = 0
    failed: int = 0
    vacuous: int = 0
    not_applicable: int = 0
    errors: int = 0
    not_run: int = 0
    """Runs behind the one in which their seed reached the total limit."""
    excused_seeds: list[int] = field(default_factory=list)
    """Of the runs that are not applicable, those that are inconclusive under ``--harsh``. A sum has none."""
    pinned_passed: int = 0
    pinned_failed: int = 0
    """Of the runs that passed and failed, those with a pinned seed."""
    lab_ns: int = 0
    slowest_ns: int = 0
    slowest_seed: int = 0
    wall_seconds: float = 0.0
    cpu_seconds: float = 0.0

    def add(self, entry: Entry, *, is_pinned: bool = False) -> None:
        """Count a run."""
        self.passed += entry.verdict is Verdict.PASSED
        self.failed += entry.has_failed
        self.not_run += entry.verdict is Verdict.NOT_RUN
        self.vacuous += entry.verdict is Verdict.VACUOUS
        self.not_applicable += entry.verdict is Verdict.NOT_APPLICABLE
        self.errors += entry.verdict is Verdict.ERROR
        if is_pinned:
            self.pinned_passed += entry.verdict is Verdict.PASSED
            self.pinned_failed += entry.has_failed
        if entry.is_excused:
            self.excused_seeds.append(entry.seed)
        self.lab_ns += entry.lab_ns
        self.wall_seconds += entry.wall_seconds
        self.cpu_seconds += entry.cpu_seconds
        if entry.lab_ns > self.slowest_ns:
            self.slowest_ns, self.slowest_seed = entry.lab_ns, entry.seed

    @classmethod
    def sum(cls, counts: "Iterable[RunCount]") -> "RunCount":
        """Count several tests as one."""
        total = cls()
        for count in counts:
            total.passed += count.passed
            total.failed += count.failed
            total.vacuous += count.vacuous
            total.not_applicable += count.not_applicable
            total.errors += count.errors
            total.not_run += count.not_run
            total.pinned_passed += count.pinned_passed
            total.pinned_failed += count.pinned_failed
            total.lab_ns += count.lab_ns
            total.wall_seconds += count.wall_seconds
            total.cpu_seconds += count.cpu_seconds
            if count.slowest_ns > total.slowest_ns:
                total.slowest_ns, total.slowest_seed = count.slowest_ns, count.slowest_seed
        return total

    @property
    def done(self) -> int:
        """All runs."""
        return self.passed + self.failed + self.vacuous + self.errors + self.not_applicable + self.not_run

    @property
    def made(self) -> int:
        """All runs but those behind the total limit."""
        return self.done - self.not_run

    @property
    def unjudged(self) -> dict[str, int]:
        """The runs that have neither passed nor failed, by the headings of their columns."""
        excused = len(self.excused_seeds)
        return {
            "vacuous": self.vacuous,
            "inconclusive": excused,
            "not applicable": self.not_applicable - excused,
            "errors": self.errors,
        }

    @property
    def rate(self) -> Interval:
        """The failure rate, of the runs that were judged. Pinned seeds are no random sample, and do not count."""
        failed = self.failed - self.pinned_failed
        passed = self.passed - self.pinned_passed
        return binomial_interval(failed, passed + failed)

    @property
    def mean_lab_seconds(self) -> float:
        return self.lab_ns / 1e9 / self.made if self.made else 0.0

    @property
    def mean_cpu_seconds(self) -> float:
        return self.cpu_seconds / self.made if self.made else 0.0


def has_rates(tests: Iterable[RunCount]) -> bool:
    """Whether some test was judged more than once. Of a single run, "below 95 %" would say nothing."""
    return any(count.rate.of > 1 for count in tests)


def counts_table(found: Iterable[tuple[str, RunCount]], width: int | None = None) -> list[Line]:
    """Return a table of tests: how often each ran and failed, and how long it took.

    The times are left out if a screen of this width has no room for them.
    """
    counts = list(found)
    # Without a failure, one sentence below the table says more than the same bound in each row.
    has_failure = any(count.failed for _, count in counts)
    with_rates = has_failure and has_rates(count for _, count in counts)
    table = list(_rows(counts, with_times=True, with_rates=with_rates))
    if width is None or all(len(text) <= width for text, _ in table):
        return table
    return list(_rows(counts, with_times=False, with_rates=with_rates))


def _rows(counts: list[tuple[str, RunCount]], *, with_times: bool, with_rates: bool) -> Iterator[Line]:
    width = max(4, *(len(sanitize_line(name)) for name, _ in counts))
    # Without these columns, a run that has tested nothing would read as a pass.
    open_headings = [
        heading for heading in RunCount().unjudged if any(count.unjudged[heading] for _, count in counts)
    ]
    open_heading = "".join(f"  {heading}" for heading in open_headings)
    times_heading = f"{'mean virtual s':>16}{'slowest':>9}" if with_times else ""
    rate_heading = "   failure rate" if with_rates else ""
    yield f"{'test':<{width}}{'runs':>9}{'failed':>8}{open_heading}{times_heading}{rate_heading}", "dim"
    for name, count in counts:
        open_cells = "".join(
            f"  {format_count(count.unjudged[heading]):>{len(heading)}}" for heading in open_headings
        )
        times = f"{count.mean_lab_seconds:>16.1f}{count.slowest_ns / 1e9:>9.1f}" if with_times else ""
        rate = f"   {rate_text(count.rate, gap='  ')}" if with_rates else ""
        text = (
            f"{sanitize_line(name):<{width}}{format_count(count.made):>9}{format_count(count.failed):>8}{open_cells}"
            f"{times}{rate}"
        )
        yield text, "red" if count.failed else ""


def rate_text(found: Interval, gap: str = " ") -> str:
    """A rate: ``below 0.3 %``, ``1.2 % (0.6 % to 2.1 %)``; ``gap`` is what stands before the interval."""
    if found.of < 2:
        return "unknown"
    if not found.failed:
        return f"below {percent(found.high)}"
    if found.failed == found.of:
        return f"above {percent(found.low)}"
    return f"{percent(found.rate)}{gap}({percent(found.low)} to {percent(found.high)})"
