"""Finds out whether a submission fails only because each server has its own process.

Clerks that take their ids from a package's counter do, and so do servers that cheat through shared memory. So a failed
seed runs again with all servers in one process. But that is another run, and a rare bug often passes it by chance. The
difference counts as systematic only if one test fails apart with five seeds, and fails together with none of at least
ten. A bug that does not depend on the processes shows this pattern in less than 1 % of its tests, whatever its rate is.
A run without a verdict is no failure, so five of the runs together must also have passed.

The runs are asked for step by step. An ordinary bug ends the comparison after one or a few runs.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import islice

from raftkit.commands.grade.execution.journal import JournalEntry
from raftkit.commands.grade.execution.worker import CANNOT_RUN, Placement
from raftkit.commands.grade.rubric import GradedTest
from raftkit.model import Verdict
from raftkit.support.option_values import SEED_BOUND

LEAST_FAILED, LEAST_SEEDS = 5, 10
FindRun = Callable[[GradedTest, int, Placement | None], JournalEntry | None]
"""Looks into the journal; without a placement, for a run that counts for points."""
ExtraRun = tuple[GradedTest, int, Placement]


@dataclass(frozen=True, slots=True)
class ApartComparison:
    """How far the comparison of a submission is.

    Attributes:
        missing: The runs of its next step.
        differs: Whether it has ended, and the staff should see both results.
    """

    missing: Sequence[ExtraRun] = ()
    differs: bool = False
    is_systematic: bool = False


def compare_apart(
    tests: Sequence[GradedTest], find: FindRun, has_shared_variables: Callable[[], bool]
) -> ApartComparison:
    """Compare the tests of a submission whose usual runs have ended."""
    failed = [(test, seeds) for test in tests if (seeds := _failed_seeds(test, find))]
    failed.sort(key=lambda each: -len(each[1]) / len(each[0].seeds))
    first = [(test, seeds[0], Placement.TOGETHER) for test, seeds in failed]
    if missing := [run for run in first if find(*run) is None]:
        return ApartComparison(missing)
    differing = [
        (test, seeds) for test, seeds in failed if has_passed(find(test, seeds[0], Placement.TOGETHER))
    ]
    found = ApartComparison()
    for test, seeds in differing:
        found = _compare_test(test, seeds, find)
        if found.missing:
            return found
        if found.is_systematic:
            break
    if not found.is_systematic and not (differing and has_shared_variables()):
        return ApartComparison()
    # With all of these, the staff's decision needs no further run.
    lost = [(test, seed) for test, seeds in failed for seed in (*seeds, *_skipped_seeds(test, find))]
    missing = [
        (test, seed, Placement.TOGETHER) for test, seed in lost if not find(test, seed, Placement.TOGETHER)
    ]
    return ApartComparison(missing, differs=not missing, is_systematic=found.is_systematic)


def _compare_test(test: GradedTest, failed: list[int], find: FindRun) -> ApartComparison:
    """Ask for runs apart until enough have failed, and then for runs together until one fails or all are made."""
    following = ((max(test.seeds) + step) % SEED_BOUND for step in range(1, LEAST_SEEDS + 1))
    seeds = list(islice(dict.fromkeys([*failed, *test.seeds, *following]), max(LEAST_SEEDS, len(test.seeds))))
    apart = {seed: find(test, seed, None) or find(test, seed, Placement.APART) for seed in seeds}
    together = {seed: find(test, seed, Placement.TOGETHER) for seed in seeds}
    failures_needed = LEAST_FAILED - sum(map(_has_failed, apart.values()))
    untried = [seed for seed in seeds if apart[seed] is None]
    if failures_needed > len(untried) or any(map(_has_failed, together.values())):
        return ApartComparison()
    if failures_needed > 0:
        return ApartComparison([(test, untried[0], Placement.APART)])
    missing = [(test, seed, Placement.TOGETHER) for seed in seeds if together[seed] is None]
    made = len(seeds) - len(missing)  # each step doubles them, and the first failure ends it
    is_systematic = not missing and sum(map(has_passed, together.values())) >= LEAST_FAILED
    return ApartComparison(missing[:made], is_systematic=is_systematic)


def has_passed(line: JournalEntry | None) -> bool:
    """Whether a run was made, and has passed."""
    return line is not None and line.verdict is Verdict.PASSED and not line.unjudged


def _has_failed(line: JournalEntry | None) -> bool:
    if line is None or line.unjudged or not line.verdict.is_failure:
        return False
    return line.broke is None or line.broke.kind != CANNOT_RUN


def _failed_seeds(test: GradedTest, find: FindRun) -> list[int]:
    return [seed for seed in (*test.seeds, *test.other_seeds) if _has_failed(find(test, seed, None))]


def _skipped_seeds(test: GradedTest, find: FindRun) -> list[int]:
    return [seed for seed in test.seeds if find(test, seed, None) is None]
