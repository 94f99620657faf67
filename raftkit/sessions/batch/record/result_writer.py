"""Records the outcome of a run: the files beside its trace, and then its line in the journal."""

import contextlib
import os
from dataclasses import replace
from pathlib import Path

import msgspec

from raftkit.model import Failure, Result, Verdict
from raftkit.runner.explaining.failure_signature import failure_signature
from raftkit.runner.repeating.recipe import recipe
from raftkit.sessions.batch.plan.crash_tests import (
    spec_of_run,
)
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import CAUSES_FILE, Entry, Journal
from raftkit.sessions.batch.record.run_folder import remove_run_folder, repeat_run, suite_of, write_run_folder
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome
from raftkit.support.paths import TRACE_FILE

LOST = "the worker process died twice while it ran this test"


def result_of(outcome: TaskOutcome[BatchTask]) -> Result:
    """Return the result of a run. One that was lost with its Dask workers is an error of raftkit."""
    test = outcome.task.test
    assert test is not None
    return outcome.result or Result(
        id=test.id,
        part=test.part,
        title=test.title,
        seed=outcome.task.seed,
        verdict=Verdict.ERROR,
        reason=LOST,
        failure=Failure(kind="HarnessFault", summary=LOST),
    )


def record_run(journal: Journal, spec: BatchSpec, outcome: TaskOutcome[BatchTask]) -> Entry:
    """Record a run, and return its line.

    Raises:
        OSError: The journal cannot be written.
    """
    task, result = outcome.task, result_of(outcome)
    assert task.test is not None
    if result.verdict is Verdict.NOT_RUN:
        remove_run_folder(task.folder)  # a worker has made the run, but it does not count
    # A pass of gotest can leave a history, and a run that reaches the total limit has left nothing.
    is_wanted = spec.is_gotest or task.keeps_trace(result.verdict)
    has_folder = outcome.broke is not None or (is_wanted and os.path.isdir(task.folder))
    entry = Entry(
        version=task.version,
        test=task.test.name,
        seed=task.seed,
        salt=task.salt,
        verdict=result.verdict,
        lab_ns=result.lab_ns,
        slow_ns=result.slow_ns,
        events=result.counted_events,
        wall_seconds=round(result.wall_seconds, 6),
        cpu_seconds=round(result.cpu_seconds, 6),
        memory_mb=outcome.memory_mb,
        broke=outcome.broke or failure_signature(result, task.implementation),
        folder=os.path.basename(task.folder) if has_folder else "",
        not_judged=result.not_judged,
        behaviour_warnings=result.remarks,
        is_excused=result.is_excused,
        inference=result.inference,
        side_failure=result.side_failure,
        app_variables=result.app_variables,
        warnings=() if spec.is_gotest else result.warnings,
        checks=outcome.checks,
        first_run=outcome.first_run,
        slow_agreement=outcome.slow_agreement,
        result=result if spec.is_gotest else None,
    )
    if has_folder:
        with contextlib.suppress(OSError):  # on a full disk, the journal reports the error
            complete_folder(Path(task.folder), spec, entry, result)
    journal.append(entry)
    return entry


def record_cause(folder: Path, spec: BatchSpec, entry: Entry, result: Result) -> Entry:
    """Store the explained result of a run that is in the journal of this folder; return its new line.

    Raises:
        OSError: It cannot be written.
    """
    explained = msgspec.structs.replace(entry, result=result)
    complete_folder(folder / entry.folder, spec, explained, result)
    with contextlib.closing(Journal(folder / CAUSES_FILE)) as causes:
        causes.append(explained)
    return explained


def complete_folder(folder: Path, spec: BatchSpec, entry: Entry, result: Result) -> None:
    """Write the files that describe a run and repeat it.

    Raises:
        OSError: They cannot be written.
    """
    if entry.verdict is Verdict.PASSED or entry.lacks_cause:
        # A run that may still be traced names its trace already. If its folder is moved, that shows, and it is not run.
        result = replace(result, trace_file=str(folder.absolute() / TRACE_FILE))
    spec = spec_of_run(spec, spec.test(entry.test))
    test, version = spec.test(entry.test), spec.versions[entry.version]
    if spec.mode.condition and not (result.slow_ns or result.is_over_total_limit):
        # It is the run without pauses that has failed.
        spec = msgspec.structs.replace(spec, mode=spec.mode.under(None))
    run = recipe(version, suite_of(test, entry.seed, folder), entry.seed, spec.limits, spec.mode)
    write_run_folder(folder, result, run, repeat_run(spec, entry))
