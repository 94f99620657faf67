"""Makes the runs of a search, within a bound that depends neither on the number of jobs nor on the machine's load."""

from collections import deque
from collections.abc import Collection, Iterable, Iterator
from concurrent.futures import Future
from dataclasses import replace
from enum import Enum, auto
from itertools import islice

from raftkit.commands.shrink.candidate_check import FailureKey, ShrinkTarget, TreeRunner
from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.suite_tree import Tree, suite_text
from raftkit.model import Result, Verdict
from raftkit.model.failure_kinds import Trait, has_trait

START_EVENTS = 300
"""Starting a run takes about as long as this many events."""
STUCK_EVENTS = 30_000
"""A run that hangs or loops has few events, but takes as long as this many."""


class RepeatOutcome(Enum):
    """What a run says about the defect."""

    SAME = auto()
    PASSED = auto()
    MASKED = auto()
    """Nothing: another defect of the report has ended the run."""
    UNCLEAR = auto()
    """It has failed in a new way, or a correct Raft fails the same test."""


class BoundReached(Exception):
    """The search has used all its events."""


def dearest_repeat(longest: int) -> int:
    """Return the events of a repeat that fails at the last moment, and is then made with a correct Raft, too."""
    return 2 * (START_EVENTS + longest)


class Repeats:
    """Runs variants of one failed test. Runs that were begun ahead of need count only when their result is used.

    Attributes:
        used_events: The work of the runs so far.
        has_reached_bound: Whether a run was refused.

    Args:
        own: How the failures of the defect look.
        others: How those of the other defects look.
        events: No run begins once all runs together have had so many.
        longest: The events after which a run is ended, and counts as passed.
    """

    def __init__(
        self,
        runner: TreeRunner,
        target: ShrinkTarget,
        *,
        own: Collection[FailureKey],
        others: Collection[FailureKey],
        events: int,
        longest: int,
    ) -> None:
        self._runner = runner
        self._target = replace(target, sound_events=longest)
        self._own = own
        self._others = others
        self._events = events
        self.used_events = 0
        self.has_reached_bound = False
        self._longest = longest
        self._begun: dict[tuple[str, int], Future[tuple[RepeatOutcome, Candidate, int]]] = {}
        self._counted: set[tuple[str, int]] = set()

    def outcomes(self, runs: Iterable[tuple[Tree, int]]) -> Iterator[tuple[RepeatOutcome, Candidate]]:
        """Yield how each suite ends with its seed, in order. No run is made twice.

        Raises:
            BoundReached: The next run would be beyond the bound.
            RunCancelled: The runner was told to stop.
        """
        names = (self._begin(tree, seed) for tree, seed in runs)
        ahead = deque[tuple[str, int]]()
        while True:
            ahead += islice(names, self._runner.jobs - len(ahead))
            if not ahead:
                return
            name = ahead.popleft()
            if name not in self._counted and self.used_events >= self._events:
                self.has_reached_bound = True
                raise BoundReached
            outcome, run, events = self._begun[name].result()
            self.used_events += 0 if name in self._counted else events
            self._counted.add(name)
            yield outcome, run

    def _begin(self, tree: Tree, seed: int) -> tuple[str, int]:
        name = suite_text(tree), seed
        if name not in self._begun and self.used_events < self._events:
            self._begun[name] = self._runner.submit(self._run, tree, seed)
        return name

    def _run(self, tree: Tree, seed: int) -> tuple[RepeatOutcome, Candidate, int]:
        """In a pool thread: return the outcome, the run, and the events that it counts for."""
        result = self._runner.run(tree, self._target.request_for(seed, self._longest))
        outcome, events = self._outcome(result), _cost(result)
        # Without a fault, a step may expect what can no longer happen. An oracle is right in any test.
        is_by_step = result.failure is not None and has_trait(result.failure.kind, Trait.BY_STEP)
        if outcome is RepeatOutcome.SAME and is_by_step and self._target.sound:
            sound = self._runner.run(tree, self._target.sound_request_for(seed))
            outcome, events = outcome if _has_passed(sound) else RepeatOutcome.UNCLEAR, events + _cost(sound)
        return outcome, Candidate(tree=tree, seed=seed, result=result), events

    def _outcome(self, result: Result) -> RepeatOutcome:
        if _has_passed(result):
            return RepeatOutcome.PASSED
        key = self._target.failure_key(result)
        return (
            RepeatOutcome.SAME
            if key in self._own
            else RepeatOutcome.MASKED
            if key in self._others
            else RepeatOutcome.UNCLEAR
        )


def _has_passed(result: Result) -> bool:
    """A run is vacuous if none of the remaining faults had an effect. It has still run to its end."""
    was_ended = result.failure is not None and result.failure.kind == "TooManyEvents"
    return result.verdict in (Verdict.PASSED, Verdict.VACUOUS) or was_ended


def _cost(result: Result) -> int:
    return STUCK_EVENTS if result.may_never_end else START_EVENTS + result.counted_events
