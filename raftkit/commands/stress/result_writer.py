"""Records the outcome of a run: the files beside its trace, and then its line in the journal."""

import contextlib
from pathlib import Path

from raftkit.commands.stress.chaos_suites import suite_of
from raftkit.model import Failure, Result, Verdict
from raftkit.runner.recipe import recipe
from raftkit.runs.batch.failure_signature import FailureSignature, failure_signature
from raftkit.runs.batch.journal import JOURNAL_FILE, Entry, Journal
from raftkit.runs.batch.run_folder import repeat_run, write_run_folder
from raftkit.runs.batch.spec import BatchSpec, PlannedTest
from raftkit.runs.batch.task import StressTask, TaskOutcome

LOST = "the worker process died twice while it ran this test"


class ResultWriter:
    """Writes into the folder of a stress run."""

    def __init__(self, folder: Path, spec: BatchSpec) -> None:
        """Open the journal.

        Raises:
            OSError: It cannot be written.
        """
        self._spec = spec
        self._journal = Journal(folder / JOURNAL_FILE)

    def close(self) -> None:
        """Close the journal."""
        self._journal.close()

    def write(self, outcome: TaskOutcome[StressTask]) -> Entry:
        """Record a run, and return its line. A run that was lost with its Dask workers is an error of raftkit.

        Raises:
            OSError: The journal cannot be written.
        """
        task, result = outcome.task, outcome.result
        assert task.test is not None
        if result is None:
            lost = FailureSignature.of(Failure(kind="HarnessFault", summary=LOST))
            entry = Entry(
                version=task.version, test=task.test.name, seed=task.seed, verdict=Verdict.ERROR, broke=lost
            )
        else:
            entry = Entry(
                version=task.version,
                test=task.test.name,
                seed=task.seed,
                salt=task.salt,
                verdict=result.verdict,
                lab_ns=result.lab_ns,
                wall_seconds=round(result.wall_seconds, 6),
                cpu_seconds=round(result.cpu_seconds, 6),
                memory_mb=outcome.memory_mb,
                broke=failure_signature(result, task.implementation),
                folder=self._complete_folder(task, task.test, result),
                not_judged=result.not_judged,
                remarks=result.remarks,
            )
        self._journal.append(entry)
        return entry

    def _complete_folder(self, task: StressTask, test: PlannedTest, result: Result) -> str:
        """Write what repeats a run beside its trace. Return the folder's name; empty if the trace was not kept."""
        if not (task.keeps_trace(result.verdict) and (folder := Path(task.folder)).is_dir()):
            return ""
        version = self._spec.versions[task.version]
        with contextlib.suppress(OSError):  # on a full disk, the journal reports the error
            run = recipe(version, suite_of(test, task.seed, folder), task.seed, task.limits, task.mode)
            write_run_folder(folder, result, run, repeat_run(self._spec, test, version, task.seed))
        return folder.name
