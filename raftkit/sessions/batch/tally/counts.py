"""Counts the verdicts and times of each test, and prints them as a table."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from raftkit.model import Verdict
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.statistics import Interval, binomial_interval, percent
from raftkit.support.text import format_count, sanitize_line

Line = tuple[str, str]
"""A text and its style."""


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
