"""Makes continuations of a failed run in runner children, several at a time, and counts those that fail."""

from math import ceil

from raftkit.commands.when_decided.search import NEXT_LOOK, SAMPLE
from raftkit.errors import RaftkitError
from raftkit.model import Result, Verdict
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.purpose import Continuation
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.sessions.saved.replay import ReplayPlan

FEWEST_RUNS = 60
"""Hardly any search that finds a moment needs fewer continuations."""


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
