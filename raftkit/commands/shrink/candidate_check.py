"""Decides which candidates fail in the same way as the original test."""

from collections import deque
from collections.abc import Iterator
from concurrent.futures import Future
from dataclasses import dataclass, replace
from typing import NamedTuple

from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.suite_tree import Tree, suite_text
from raftkit.commands.shrink.tree_runner import TreeRunner
from raftkit.model import Result, Verdict
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.runner.explaining.failure_signature import failure_signature
from raftkit.runner.request import RunRequest

# -- When two runs fail in the same way


AT_A_LINE = (Verdict.CRASHED, Verdict.BUSY, Verdict.DEADLOCKED)
"""Verdicts whose failure points to a line of the implementation."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FailureKey:
    """What all runs have in common that fail in the same way.

    Attributes:
        kind: The failure's name: which oracle, which check, which exception.
        place: The implementation's lines, for a verdict in ``AT_A_LINE``.
    """

    verdict: Verdict
    kind: str
    place: str


def failure_key(result: Result, implementation: str) -> FailureKey | None:
    """Return a run's failure key; None if it passed or is inconclusive. ``implementation`` is an absolute spec."""
    signature = failure_signature(result, implementation)
    if signature is None or result.verdict.is_inconclusive:
        return None
    place = signature.place if result.verdict in AT_A_LINE else ""
    return FailureKey(verdict=result.verdict, kind=signature.kind, place=place)


OTHER_SEEDS = (1, 2, 3)
"""Other seeds to try for a candidate: a smaller test makes other random choices under the same seed."""
FAIR_SEEDS = tuple(range(1, 9))
"""A check is fair if the sound implementation passes it with all these seeds."""
_NO_FAILURE = (Verdict.PASSED, Verdict.VACUOUS)
LONGER, SHORT = 2, 1_000
"""A run may have ``LONGER`` times the events of the smallest run so far, and always ``SHORT`` events.

The limit is needed because less text can cause more events, such as a fault that comes a thousand times.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class ShrinkTarget:
    """The implementation that fails, and a sound one that must pass.

    Attributes:
        request: How the failing implementation is run; each candidate has its own suite, test and seed.
        named: The implementation as the user named it.
        sound: The absolute spec of an implementation that passes; empty when there is none for this test.
        sound_events: The most events in a run of the sound implementation; 0 for no limit.
    """

    request: RunRequest
    named: str
    sound: str = ""
    sound_events: int = 0

    def request_for(self, seed: int, most_events: int = 0) -> RunRequest:
        """Return the request for a run of the failing implementation."""
        return replace(self.request, seed=seed).under(most_events=most_events)

    def sound_request_for(self, seed: int) -> RunRequest:
        """Return the request for a run of the sound implementation, which is trusted and needs no isolation."""
        mode = replace(self.request.mode, isolate=False)
        request = replace(self.request, implementation=self.sound, seed=seed, mode=mode)
        return request.under(most_events=self.sound_events)

    def failure_key(self, result: Result) -> FailureKey | None:
        """Return the failure key of a run of the failing implementation."""
        return failure_key(result, self.request.implementation)


class _Trial(NamedTuple):
    """What a trial depends on."""

    text: str
    first_seed: int
    most_events: int
    is_strict: bool


class CandidateChecker:
    """Tries candidates, each once.

    The result is the first failing candidate in order, however many run at a time and however fast.

    Args:
        key: How a candidate must fail.
        first: The original failure; a smaller test must not run much longer.
    """

    def __init__(self, runner: TreeRunner, target: ShrinkTarget, key: FailureKey, first: Candidate) -> None:
        self._runner = runner
        self._target = target
        self._key = key
        self._seeds = (first.seed, *OTHER_SEEDS)
        self._seed = first.seed
        self._most_events = bound(first.result)
        self.is_strict = False
        """Whether only fair candidates are accepted; true from the first fair candidate on."""
        self._tried: dict[_Trial, Future[Candidate | None]] = {}
        self._rejected: set[str] = set()
        """The texts that did not fail in the same way with any seed. The set of seeds never changes."""

    def first(self, candidates: Iterator[tuple[int, Tree]]) -> tuple[int, Candidate] | None:
        """Return the first candidate that fails in the same way, with its number.

        Raises:
            RunCancelled: Time is up.
        """
        ahead: deque[tuple[int, _Trial]] = deque()
        for number, tree in candidates:
            trial = _Trial(suite_text(tree), self._seed, self._most_events, self.is_strict)
            if trial.text in self._rejected:
                continue
            if trial not in self._tried:
                self._tried[trial] = self._runner.submit(self._try, tree, trial)
            ahead.append((number, trial))
            if len(ahead) >= self._runner.jobs and (found := self._found(*ahead.popleft())):
                return found
        for number, trial in ahead:
            if found := self._found(number, trial):
                return found
        return None

    def _found(self, number: int, trial: "_Trial") -> tuple[int, Candidate] | None:
        failing = self._tried[trial].result()
        if failing is None:
            self._rejected.add(trial.text)
            return None
        self.is_strict = self.is_strict or failing.is_fair
        self._seed = failing.seed
        self._most_events = min(self._most_events, bound(failing.result))
        return number, failing

    def _try(self, tree: Tree, trial: "_Trial") -> Candidate | None:
        """In a pool thread: run a candidate seed by seed; where it fails, run the sound implementation too."""
        for seed in dict.fromkeys((trial.first_seed, *self._seeds)):
            result = self._runner.run(tree, self._target.request_for(seed, trial.most_events))
            if self._target.failure_key(result) != self._key:
                continue
            verdict = self._sound_verdict(tree, seed)
            if verdict is Verdict.PASSED or (verdict is Verdict.VACUOUS and not trial.is_strict):
                return Candidate(tree=tree, seed=seed, result=result, is_fair=verdict is Verdict.PASSED)
        return None

    def _sound_verdict(self, tree: Tree, seed: int) -> Verdict:
        """Return the sound implementation's verdict: a test that no implementation can pass shows nothing.

        An oracle is never wrong. But a check may demand too much once the steps that it depends on have
        been cut, and still hold by chance. So a check that fails must hold with other seeds, too. So must the
        other checks, because a kept test runs with random seeds; but they wait until a run is short.
        """
        if not self._target.sound:
            return Verdict.PASSED
        result = self._runner.run(tree, self._target.sound_request_for(seed))
        needs_other_seeds = has_trait(self._key.kind, Trait.BY_STEP) or result.counted_events <= SHORT
        if result.verdict not in _NO_FAILURE or not needs_other_seeds:
            return result.verdict
        for other_seed in FAIR_SEEDS:
            if other_seed != seed:
                verdict = self._runner.run(tree, self._target.sound_request_for(other_seed)).verdict
                if verdict not in _NO_FAILURE:
                    return verdict
        return result.verdict


def bound(result: Result) -> int:
    """Return the most events that a later run may have, given this result."""
    return max(SHORT, LONGER * result.counted_events)
