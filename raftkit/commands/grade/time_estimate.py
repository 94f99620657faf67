"""How long a grading would take on this machine, from one run of raftkit's reference Raft."""

import tempfile
from collections.abc import Iterator, Sequence
from contextlib import closing
from fractions import Fraction

from raftkit.commands.grade.audit import claimable_seeds
from raftkit.commands.grade.execution.worker import GradingTask, GradingWorker
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.commands.grade.suite_trial import designs_for, own_tests
from raftkit.contract import locate
from raftkit.model import USUAL_MODE, RunMode
from raftkit.sessions.batch.plan.batch_tests import name_tests
from raftkit.suite import find_tests, suites_dir
from raftkit.support.paths import impls_dir
from raftkit.support.text import pluralize

SAMPLE, SAMPLE_COST = "TestBackup2B", 13
"""A short test, and how many units of ``cost`` of 2A to 2D take as long as it does."""
START_COST = 2
"""What the processes of a run add to its test's ``cost``."""
COURSE_COST = 4
"""One run of a course's test of Raft in isolation, with its share of the build; a mean over published labs."""
ISOLATED, ISOLATED_APART = 1.8, 3.0
"""How many times as long the reference takes in isolation. A claim takes about as long as a run without."""


def seconds_per_cost(mode: RunMode) -> tuple[float, float]:
    """Estimate the processor time for one unit of ``cost``: in the usual way, and as a claim."""
    (test,) = name_tests(find_tests([SAMPLE], suites_dir=suites_dir()))
    reference = locate("reference", impls=impls_dir()).spec
    with tempfile.TemporaryDirectory(prefix="raftkit-grade-") as folder, closing(GradingWorker()) as worker:
        task = GradingTask(
            student="", implementation=reference, test=test, seed=1, mode=USUAL_MODE, folder=f"{folder}/run"
        )
        result = worker.make(task).result
    seconds = result.cpu_seconds / SAMPLE_COST if result else 0.0
    return seconds * (1 if not mode.isolate else ISOLATED_APART if mode.apart else ISOLATED), seconds


def estimate_lines(
    rubric: Rubric, prepared: Sequence[UnpackedSubmission], mode: RunMode, share: Fraction, jobs: int
) -> Iterator[str]:
    """Yield the time of the usual way, and that of an audit if submissions are isolated."""
    runnable = [one for one in prepared if not (one.refused or one.unreadable)]
    if not runnable:
        return
    usual, claim = seconds_per_cost(mode)
    costs = [0 if test.test.lab else test.test.cost + START_COST for test in rubric.tests]
    course_runs = sum(len(test.seeds) for test in rubric.tests if test.test.lab)
    whole = sum(cost * len(test.seeds) for cost, test in zip(costs, rubric.tests, strict=True))
    claimable = sum(cost * len(seeds) for cost, seeds in zip(costs, claimable_seeds(rubric), strict=True))
    seconds = len(runnable) * (whole * usual + course_runs * COURSE_COST * claim)
    for test in own_tests(rubric):  # tried once for the whole class, without isolation
        seconds += len(designs_for(test)) * len(test.seeds) * (test.test.cost + START_COST) * claim
    saved = sum(one.can_claim for one in runnable) * claimable * (usual - claim - share * usual)
    yield (
        f"estimated time for {pluralize(len(runnable), 'submission')} on this machine, {jobs} at a time, "
        "based on the reference Raft:"
    )
    yield f"  {_rounded(seconds / jobs):>8}   by default"
    if mode.isolate and rubric.suite_tests:
        yield f"  {_rounded((seconds - saved) / jobs):>8}   with --audit {float(100 * share):g}%"


def _rounded(seconds: float) -> str:
    if seconds < 90:
        return f"{max(1, round(seconds))} s"
    return f"{seconds / 60:.0f} min" if seconds < 90 * 60 else f"{seconds / 3600:.1f} h"
