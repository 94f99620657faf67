"""The search: all runs with no fault, then all with one, and so on, until one breaks the Raft.

A later timeout of another length counts like a fault in this order, and has a bound of its own.
"""

import itertools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import msgspec

from raftkit.commands.explore.bounds import Bounds, TestSteps, pace_for, shortest_for
from raftkit.commands.explore.fault_moments import find_other_timeouts, find_strikes
from raftkit.commands.explore.planned_run import Story, Strike, silent_tree
from raftkit.commands.shrink.candidate_check import TreeRunner
from raftkit.commands.shrink.suite_tree import Tree
from raftkit.errors import RaftkitError
from raftkit.model import Result, Verdict
from raftkit.model.failure_kinds import is_unsafe
from raftkit.runner.request import RunRequest
from raftkit.sessions.batch.record.journal import Journal, read_journal
from raftkit.trace import Event, RpcSent, read_trace


class DoneRun(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A line of the journal: a run that did not fail.

    Attributes:
        story: The story's key.
        strikes: The possible further strikes, if one more is allowed.
    """

    story: str
    verdict: Verdict
    strikes: tuple[Strike, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class BrokenRun:
    """A run that the implementation fails."""

    story: Story
    result: Result


class Exploration:
    """Makes every run within some bounds; close it at the end.

    Args:
        request: How runs are made; suite and test are each story's own.
        sound: The same for a sound implementation; None if there is none.
        journal: Where finished runs are written, and read when the search is resumed.
    """

    def __init__(
        self, request: RunRequest, sound: RunRequest | None, bounds: Bounds, jobs: int, journal: Path
    ) -> None:
        self._request = request
        self._sound = sound
        self.bounds = bounds
        """From the start of ``run`` on, they have the measured pace."""
        self._runner = TreeRunner(jobs, lambda: False)
        self._numbers = itertools.count()
        self._done = {line.story: line for line in read_journal(journal, DoneRun)}
        self._journal = Journal(journal)
        self.strikes = 0
        """The number of strikes in each run of the current level."""
        self.runs = self.in_level = self.of_level = self.unjudged = 0
        """Runs so far; finished runs of the current level; all runs of that level; inconclusive runs."""

    def close(self) -> None:
        """Stop all runs, and close the journal."""
        self._runner.close()
        self._journal.close()

    def run(self) -> BrokenRun | None:
        """Return the first run, in order, that breaks the Raft; None when none does.

        Raises:
            ContractError: The implementation cannot be plugged in.
            RaftkitError: A test ends early in every run, before anything is added to it.
        """
        self._runner.submit(self._check).result()
        self.bounds = self._with_measured_timeouts()
        orders = self.bounds.orders
        stories = [Story(order=order) for order in orders]
        stories += [Story(order=orders[0], first=first) for first in self.bounds.first_timeouts]
        while stories:
            runs_before = self.runs
            self.strikes, self.in_level, self.of_level = len(stories[0].strikes), 0, len(stories)
            strikes: dict[int, tuple[Strike, ...]] = {}
            broken: dict[int, BrokenRun] = {}
            for number, outcome in self._runner.each(_until(broken, stories), self._try):
                self.runs, self.in_level = self.runs + 1, self.in_level + 1
                if isinstance(outcome, BrokenRun):
                    broken[number] = outcome
                else:
                    self.unjudged += outcome.verdict.is_inconclusive
                    strikes[number] = outcome.strikes
            if broken:
                first = min(broken)
                self.runs = runs_before + first + 1  # how many more were begun depends on the jobs
                return broken[first]
            if self.unjudged == self.runs and isinstance(self.bounds, TestSteps):
                test = self.bounds.test
                raise RaftkitError(
                    f"no run of {test} reaches its end, even without added faults: first make this test pass with "
                    f"`raftkit test {test}`"
                )
            stories = [
                later for number, story in enumerate(stories) for later in story.followed_by(strikes[number])
            ]
        return None

    def _check(self) -> None:
        self._runner.worker.check(self._request.implementation)

    def _with_measured_timeouts(self) -> Bounds:
        """Measure the election timeouts: when the first and the last of isolated servers send their first RPC."""
        _, events = self._runner.submit(self._run_with_trace, silent_tree(self.bounds.servers)).result()
        first: dict[int, int] = {}
        for event in events:
            if isinstance(event, RpcSent):
                first.setdefault(event.source, event.at_ns)
        if not first:
            return self.bounds
        earliest_ns, latest_ns = min(first.values()), max(first.values())
        return replace(self.bounds, pace_ms=pace_for(latest_ns), shortest_ms=shortest_for(earliest_ns))

    def _try(self, _: object, item: tuple[int, Story]) -> tuple[int, DoneRun | BrokenRun]:
        """In a pool thread: make a run, unless the journal has it."""
        number, story = item
        if (done := self._done.get(story.key)) is not None:
            return number, done
        may_grow = self._may_get_a_fault(story) or self._may_get_a_timeout(story)
        result, strikes = self._run(story, wants_strikes=may_grow)
        if self._has_broken(result):
            # Once more: the machine may have killed the first run, and a trace explains the failure.
            result, strikes = self._run(story, wants_strikes=True)
            if self._has_broken(result) and self._is_fair(story):
                return number, BrokenRun(story=story, result=result)
        verdict = Verdict.VACUOUS if result.verdict.is_failure else result.verdict
        done = DoneRun(story=story.key, verdict=verdict, strikes=strikes)
        self._journal.append(done)
        return number, done

    def _run(self, story: Story, *, wants_strikes: bool) -> tuple[Result, tuple[Strike, ...]]:
        tree = story.tree(self.bounds)
        if not wants_strikes:
            return self._runner.run(tree, self._request), ()
        result, events = self._run_with_trace(tree)
        strikes = find_strikes(events, story, self.bounds) if self._may_get_a_fault(story) else []
        if self._may_get_a_timeout(story):
            strikes += find_other_timeouts(events, story, self.bounds)
        return result, tuple(sorted(strikes, key=lambda strike: strike.rank))

    def _may_get_a_fault(self, story: Story) -> bool:
        return story.faults < self.bounds.faults and (self.bounds.all_timeouts or not story.first)

    def _may_get_a_timeout(self, story: Story) -> bool:
        return story.other_timeouts < self.bounds.later_timeouts

    def _run_with_trace(self, tree: Tree) -> tuple[Result, list[Event]]:
        """Make a run, and repeat it if its process was lost: later runs are derived from all of its events."""
        trace = self._runner.folder / f"{next(self._numbers)}.jsonl"
        request = replace(self._request, trace_file=str(trace))
        try:
            result = self._runner.run(tree, request)
            if not result.is_from_child:
                result = self._runner.run(tree, request)
            has_events = trace.exists() and trace.stat().st_size > 0
            return result, list(read_trace(trace)) if has_events else []
        finally:
            trace.unlink(missing_ok=True)

    def _is_fair(self, story: Story) -> bool:
        """Whether a sound implementation passes the same suite: a test that none can pass shows nothing."""
        if self._sound is None:
            return True
        return not self._has_broken(self._runner.run(story.tree(self.bounds), self._sound))

    def _has_broken(self, result: Result) -> bool:
        if not result.verdict.is_failure:
            return False
        kind = result.failure.kind if result.failure else ""
        return not self.bounds.only_safety or is_unsafe(result.verdict, kind)


def _until(broken: dict[int, BrokenRun], stories: Iterable[Story]) -> Iterator[tuple[int, Story]]:
    """Number the stories, and stop after the first one that fails."""
    for number, story in enumerate(stories):
        if broken and min(broken) < number:
            return
        yield number, story
