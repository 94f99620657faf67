"""Shows where the time went in an agreement that has only just met the tester's deadline.

The explainer needs a failure. So the run is repeated with a tester that gives up sooner. Up to that moment it is the
same run, and nothing of the repeat is kept but its cause: the test has passed, and no command can repeat that failure.
"""

from dataclasses import replace
from pathlib import Path

from raftkit.runner.gotest.tracing.tracer import Tracer
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.slowest_agreement import ExplainedMiss
from raftkit.sessions.batch.workers.task import BatchTask
from raftkit.sessions.gotest.worker import GoTestWorker

SHORTER = 0.75
"""Of the time that the agreement took. At its very end, whatever has held it up is already over."""


def explain_near_miss(
    worker: GoTestWorker, tracer: Tracer, spec: BatchSpec, entry: Entry
) -> ExplainedMiss | None:
    """Return the cause of a slow agreement, or None if the repeat shows none."""
    assert entry.slow_agreement is not None
    deadline_ns = round(SHORTER * entry.slow_agreement.took_ns)
    impatient = replace(worker, program=replace(worker.program, deadline_ns=deadline_ns), defers_causes=False)
    with worker.program.scratch_folder() as scratch:
        folder = Path(scratch, "run")
        task = BatchTask(
            implementation=spec.versions[0].spec,
            test=spec.test(entry.test),
            seed=entry.seed,
            limits=spec.limits,
            mode=replace(spec.mode, checks_rules=False),
            folder=str(folder),
        )
        failed = impatient.make(task).result
        if failed is None or not failed.verdict.is_failure:
            return None
        failure = tracer.explain(failed, folder, worker.should_stop, deadline_ns=deadline_ns).failure
    if failure is None or failure.explanation is None:
        return None
    if failure.code is not None:  # the test has passed, so the line is slow, and not wrong
        failure = replace(failure, code=replace(failure.code, basis=None))
    return ExplainedMiss(entry.test, entry.seed, entry.slow_agreement, deadline_ns, failure)
