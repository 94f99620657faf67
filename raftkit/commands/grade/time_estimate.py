"""How long a grading would take on this machine, from a few runs of raftkit's reference Raft."""

import tempfile
from collections.abc import Iterator, Sequence
from contextlib import closing
from fractions import Fraction

import msgspec

from raftkit.commands.grade.audit import claimable_seeds
from raftkit.commands.grade.execution.worker import GradingTask, GradingWorker
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.contract import locate
from raftkit.model import RunMode
from raftkit.runs.batch.subjects import name_tests
from raftkit.suite import find_tests, suites_dir
from raftkit.support.paths import impls_dir
from raftkit.support.text import pluralize

WARM_UP, SAMPLE = "TestInitialElection2A", ("TestBackup2B", "TestFigure82C")
START_COST = 2
"""What the processes of a run add to its test's ``cost``."""


def seconds_per_cost(mode: RunMode) -> tuple[float, float]:
    """Measure the processor time for one unit of ``cost``: in the usual way, and as a claim."""
    tests = name_tests(find_tests([WARM_UP, *SAMPLE], suites_dir=suites_dir()))
    reference = locate("reference", impls=impls_dir()).spec
    with tempfile.TemporaryDirectory(prefix="raftkit-grade-") as folder, closing(GradingWorker()) as worker:
        usual = GradingTask(student="", implementation=reference, seed=1, mode=mode, folder=f"{folder}/run")

        def measure(task: GradingTask) -> float:
            results = [worker.make(msgspec.structs.replace(task, test=test)).result for test in tests]
            seconds = sum(result.cpu_seconds for result in results[1:] if result)
            return seconds / sum(test.cost + START_COST for test in tests[1:])

        seconds = measure(usual)
        return seconds, measure(msgspec.structs.replace(usual, may_claim=True)) if mode.isolate else seconds


def estimate_lines(
    rubric: Rubric, prepared: Sequence[UnpackedSubmission], mode: RunMode, share: Fraction, jobs: int
) -> Iterator[str]:
    """Yield the time of the usual way, and that of an audit if submissions are isolated."""
    runnable = [one for one in prepared if not (one.refused or one.unreadable)]
    if not runnable:
        return
    usual, claim = seconds_per_cost(mode)
    costs = [test.test.cost + START_COST for test in rubric.tests]
    whole = sum(cost * len(test.seeds) for cost, test in zip(costs, rubric.tests, strict=True))
    claimable = sum(cost * len(seeds) for cost, seeds in zip(costs, claimable_seeds(rubric), strict=True))
    seconds = len(runnable) * whole * usual
    saved = sum(one.can_claim for one in runnable) * claimable * (usual - claim - share * usual)
    yield (
        f"estimated time for {pluralize(len(runnable), 'submission')} on this machine, {jobs} at a time, "
        "from runs of the reference Raft:"
    )
    yield f"  {_rounded(seconds / jobs):>8}   by default"
    if mode.isolate:
        yield f"  {_rounded((seconds - saved) / jobs):>8}   with --audit {float(100 * share):g}%"


def _rounded(seconds: float) -> str:
    if seconds < 90:
        return f"{max(1, round(seconds))} s"
    return f"{seconds / 60:.0f} min" if seconds < 90 * 60 else f"{seconds / 3600:.1f} h"
