"""Runs the smallest test with other seeds, to choose the seeds that its file pins.

One seed would do today. But an edit of the implementation or another release gives it another run, and the more seeds
the test has, the more likely it is that one of them still shows the bug.

A kept test also runs with a random seed, so the survey notes each seed with which a correct Raft does not pass.
"""

import time
from contextlib import closing, suppress
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from raftkit.commands.shrink.candidate_check import ShrinkTarget
from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.suite_tree import Tree, put, test_path, the_test
from raftkit.commands.shrink.tree_runner import TreeRunner
from raftkit.model import Limits, RunMode, Verdict
from raftkit.runner.child.client import RunCancelled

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
