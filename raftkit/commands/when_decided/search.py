"""Finds the lines of a trace between which the share of failing continuations goes from low to high.

It is a bisection with noisy answers. A new line gets a few continuations, and only the two lines that
would be the result get all. If one of them turns out otherwise than it first looked, the search goes on
from what is known. Each step follows from the counts alone, so the result does not depend on which
worker makes the runs, or in which order.
"""

from collections.abc import Callable
from math import ceil

from raftkit.errors import RaftkitError
from raftkit.model import Result, Verdict
from raftkit.report.failure.decided import Rate
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.request import Continuation
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.sessions.saved.replay import ReplayPlan

SAMPLE = 20
"""Continuations behind each rate that is shown."""
FIRST_LOOK = 3
"""Continuations at a new line. If they disagree, the line gets a second look."""
NEXT_LOOK = 4
FINE = 4
"""An end of a long stretch is found to this part of its length: more would only measure noise."""
MOST_RUNS = 200
"""After so many continuations, no new line is tried."""

CountFailures = Callable[[int, range], int]
"""From a line and the numbers of some continuations to how many of them fail."""
FEWEST_RUNS = 60
"""Hardly any search that finds a moment needs fewer continuations."""


def search(lines: int, count_failures: CountFailures) -> tuple[Rate, Rate]:
    """Return the last line from which most continuations pass, and the next from which most fail.

    If most pass from no line, the first of the two is line 1. If most fail from there already, both are.
    """
    rates = {line: Rate(line=line) for line in (1, lines)}
    while (line := _next_line(rates)) is not None:
        rate = rates.get(line, Rate(line=line))
        numbers = range(rate.runs, min(SAMPLE, rate.runs + (NEXT_LOOK if rate.runs else FIRST_LOOK)))
        rates[line] = Rate(line=line, runs=numbers.stop, failed=rate.failed + count_failures(line, numbers))
    return _ends(rates)


def _ends(rates: dict[int, Rate]) -> tuple[Rate, Rate]:
    """The result, by what is known so far."""
    known = [rates[line] for line in sorted(rates)]
    if known[0].is_high:
        return known[0], known[0]
    before = next((rate for rate in reversed(known[:-1]) if rate.is_low), known[0])
    return before, next((rate for rate in known if rate.line > before.line and rate.is_high), known[-1])


def _next_line(rates: dict[int, Rate]) -> int | None:
    """The line that needs more continuations; None at the end."""
    if not rates[1].runs:
        return 1
    for rate in rates.values():
        if rate.runs == FIRST_LOOK and 0 < rate.failed < rate.runs:
            return rate.line
    before, after = _ends(rates)
    if sum(rate.runs for rate in rates.values()) < MOST_RUNS:
        inside = sorted(line for line in rates if before.line <= line <= after.line)
        widest = max(1, (after.line - before.line) // FINE)
        # The upper end is what people look at: there, the failure has just become nearly certain.
        for gap, most in ((inside[-2:], 1), (inside[:2], widest if before.is_low else after.line)):
            if gap[-1] - gap[0] > most:
                return (gap[0] + gap[-1]) // 2
    return next((rate.line for rate in (after, before) if rate.runs < SAMPLE), None)


class TooExpensive(Exception):
    """The search would take longer than it may."""


class Continuations:
    """Those of one failure.

    Args:
        plan: The failed run.
        most_events: How many events all of them may have together; 0 for any number. Events stand for time here,
            because their number is the same on every machine.
    """

    def __init__(self, plan: ReplayPlan, jobs: int, most_events: int = 0) -> None:
        self._request = plan.request.under(most_events=ceil(most_events / SAMPLE))
        self._about = plan.about
        self._most_events = most_events
        self._pool = LocalPool(min(jobs, NEXT_LOOK), RunnerClient)
        self.runs = 0
        self.events = 0

    def repeats(self, trace_digest: str) -> bool:
        """Whether the run, with no other random numbers, has this trace again."""
        return (
            self._pool.submit(lambda: self._run(self._pool.worker, None)).result().trace_digest
            == trace_digest
        )

    def count_failures(self, line: int, numbers: range) -> int:
        """Make these continuations from a line, and return how many fail.

        Raises:
            TooExpensive: They would need more than their events, or one of them did not end by itself.
            RaftkitError: One could not be made.
        """
        if self._most_events and line > 1 and self.events * FEWEST_RUNS > self._most_events * self.runs:
            raise TooExpensive  # better now than when the time is up
        failed = 0
        for result in self._pool.each((Continuation(line=line, number=n) for n in numbers), self._run):
            self.runs += 1
            self.events += result.counted_events
            if self._most_events and (self.events > self._most_events or self._was_cut_off(result)):
                raise TooExpensive
            if result.verdict is Verdict.ERROR:
                raise RaftkitError(
                    f"the search has stopped, because one of its runs had an error: {result.reason}"
                )
            failed += result.verdict.is_failure
        return failed

    def _run(self, child: RunnerClient, continuation: Continuation | None) -> Result:
        return child.run(self._request.varied(continuation), self._about)

    def _was_cut_off(self, result: Result) -> bool:
        """A run that loops or hangs takes seconds, whatever its number of events."""
        is_long = result.counted_events > self._request.conditions.most_events
        return is_long or result.may_never_end

    def close(self) -> None:
        """End all children, at once."""
        self._pool.close()
