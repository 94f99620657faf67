"""Runs candidates, several at a time, and decides which fail in the same way as the original test."""

import itertools
import time
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import closing, suppress
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.size import servers_of
from raftkit.commands.shrink.suite_tree import Tree, put, suite_text, test_path, the_test
from raftkit.model import Limits, Result, RunMode, Verdict
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunCancelled, RunnerClient
from raftkit.runner.explaining.failure_signature import failure_signature
from raftkit.runner.request import RunRequest
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.support.processes.scratch_folder import ScratchFolder

# -- When two runs fail in the same way


AT_A_LINE = (Verdict.CRASHED, Verdict.BUSY, Verdict.DEADLOCKED)
"""Verdicts whose failure points to a line of the implementation."""


class TreeRunner(LocalPool[RunnerClient]):
    """Runs suites of one test.

    Args:
        should_stop: Asked ten times a second.
    """

    def __init__(self, jobs: int, should_stop: Callable[[], bool]) -> None:
        super().__init__(jobs, RunnerClient, should_stop)
        self.runs = 0
        """Runs that have begun."""
        self._numbers = itertools.count(1)
        self._scratch = ScratchFolder()
        self.folder = self._scratch.path
        """For files that are needed only while runs are made."""

    def close(self) -> None:
        """End all that still runs."""
        super().close()
        self._scratch.close()

    def run(self, tree: Tree, request: RunRequest) -> Result:
        """Run a suite, in one of the pool's threads; suite and test of the request are the tree's.

        Raises:
            RunCancelled: ``should_stop`` said so.
            ContractError: The implementation cannot be plugged in.
        """
        if self.should_stop():
            raise RunCancelled
        self.runs = number = next(self._numbers)
        path = self.folder / f"{number}.yaml"
        path.write_text(suite_text(tree), encoding="utf-8")
        test = str(test_path(tree)[1])
        about = RunInfo(servers=servers_of(tree))
        try:
            return self.worker.run(replace(request, suite=str(path), test=test), about)
        finally:
            path.unlink()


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


# This part runs the smallest test with other seeds, to choose the seeds that its file pins.
#
# One seed would do today. But an edit of the implementation or another release gives it another run, and the more seeds
# the test has, the more likely it is that one of them still shows the bug.
#
# A kept test also runs with a random seed, so the survey notes each seed with which a correct Raft does not pass.

OTHER_SEED_COUNT = 20
MOST_PINNED = 5
SURVEY_SECONDS = 10.0
"""In real time. A costly test gets fewer runs, and so fewer pinned seeds."""


@dataclass(slots=True, kw_only=True)
class SeedSurvey:
    """The outcome of the runs with one set of options.

    Attributes:
        tree: The suite that has run, and that the file gets.
        target: Its request has these options.
        failing_seeds: The seeds that show the bug, and that the sound implementation does not fail. The seed of the
            smallest test comes first, if it is one of them.
        others_tried: How many seeds have run, apart from that of the smallest test.
        others_failed: How many of those have shown the bug.
        unfair_seeds: The seeds with which the sound implementation does not pass.
    """

    tree: Tree
    target: ShrinkTarget
    failing_seeds: list[int] = field(default_factory=list)
    others_tried: int = 0
    others_failed: int = 0
    unfair_seeds: list[int] = field(default_factory=list)
    was_interrupted: bool = False

    @property
    def pinned_seeds(self) -> list[int]:
        """The seeds for the file."""
        return self.failing_seeds[:MOST_PINNED]


class _SeedOutcome(NamedTuple):
    shows_bug: bool
    is_fair: bool


def survey_seeds(smallest: Candidate, target: ShrinkTarget, jobs: int) -> SeedSurvey:
    """Return a survey that has a failing seed: without the options of the failure, if the bug does not need them."""
    plain_target = _without_options(target)
    survey = _fairest_survey(smallest, plain_target, jobs)
    if not survey.failing_seeds and plain_target != target:
        if survey.was_interrupted:
            survey = SeedSurvey(tree=smallest.tree, target=target, was_interrupted=True)
        else:
            survey = _fairest_survey(smallest, target, jobs)
    if not survey.failing_seeds:
        survey.failing_seeds.append(smallest.seed)  # the search has seen it fail with this target
    return survey


def _fairest_survey(smallest: Candidate, target: ShrinkTarget, jobs: int) -> SeedSurvey:
    """Survey the test as it is, or with ``must_bite: any`` if the sound implementation needs that.

    With another seed, one of the faults may have no effect. By default that makes a run vacuous, which is no pass.
    """
    survey = _survey(smallest, target, jobs)
    if survey.was_interrupted or not survey.unfair_seeds or "must_bite" in the_test(smallest.tree):
        return survey
    tree = put(smallest.tree, test_path(smallest.tree), {"must_bite": "any", **the_test(smallest.tree)})
    lenient = _survey(replace(smallest, tree=tree), target, jobs)
    if lenient.failing_seeds:
        return lenient
    return replace(survey, was_interrupted=lenient.was_interrupted)


def _without_options(target: ShrinkTarget) -> ShrinkTarget:
    """Return the target of a plain ``raftkit test``. Code that the user does not trust stays isolated."""
    mode = RunMode(isolate=target.request.mode.isolate)
    return replace(target, request=replace(target.request, limits=Limits(), mode=mode))


def _survey(smallest: Candidate, target: ShrinkTarget, jobs: int) -> SeedSurvey:
    """Run seed after seed, until all have run, time is up, a file changes, or Ctrl-C comes."""
    survey = SeedSurvey(tree=smallest.tree, target=target)
    other_seeds = [seed for seed in range(1, OTHER_SEED_COUNT + 2) if seed != smallest.seed]
    seeds = [smallest.seed, *other_seeds[:OTHER_SEED_COUNT]]
    ends_at = time.monotonic() + SURVEY_SECONDS
    try:
        with closing(TreeRunner(jobs, lambda: time.monotonic() > ends_at)) as runner, suppress(RunCancelled):
            futures = {seed: runner.submit(_try_seed, runner, smallest, target, seed) for seed in seeds}
            for seed, future in futures.items():
                outcome = future.result()
                if seed != smallest.seed:
                    survey.others_tried += 1
                    survey.others_failed += outcome.shows_bug
                if not outcome.is_fair:
                    survey.unfair_seeds.append(seed)
                elif outcome.shows_bug:
                    survey.failing_seeds.append(seed)
    except KeyboardInterrupt:
        survey.was_interrupted = True
    return survey


def _try_seed(runner: TreeRunner, smallest: Candidate, target: ShrinkTarget, seed: int) -> _SeedOutcome:
    result = runner.run(smallest.tree, target.request_for(seed))
    shows_bug = target.failure_key(result) == target.failure_key(smallest.result)
    if not target.sound:
        return _SeedOutcome(shows_bug, is_fair=True)
    # The search limits the events of a run, but a kept test has no such limit.
    sound_request = replace(target, sound_events=0).sound_request_for(seed)
    sound_verdict = runner.run(smallest.tree, sound_request).verdict
    return _SeedOutcome(shows_bug, is_fair=sound_verdict in (Verdict.PASSED, Verdict.NOT_APPLICABLE))
