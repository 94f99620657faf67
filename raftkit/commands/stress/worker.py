"""How one run of a stress run is made, on this machine or on a Dask worker."""

import os
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from raftkit.errors import ContractError
from raftkit.model import Result
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.recipe import SUITE_COPY
from raftkit.runner.request import RunRequest
from raftkit.runs.batch.run_folder import remove_run_folder, suite_of
from raftkit.runs.batch.task import BatchTask, TaskOutcome
from raftkit.runs.past.history import TRACE_FILE

MOST_MEMORY_GROWTH_MB = 256
"""A runner child that has grown by more than this is replaced between two runs."""


class StressWorker:
    """A ``TaskWorker`` that makes each run once, and watches its runner child's memory."""

    def __init__(self, should_stop: Callable[[], bool], *, cwd: Path | None = None) -> None:
        self._child = RunnerClient(should_stop, cwd=cwd)
        self._checked: set[str] = set()
        self._first_memory_mb = 0

    def close(self) -> None:
        """End the runner child."""
        self._child.close()

    def make(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        """Make one run. Before its first run, each implementation is checked."""
        try:
            if task.implementation not in self._checked:
                self._child.check(task.implementation, isolate=task.mode.isolate)
                self._checked.add(task.implementation)
            result = self._run(task)
        except ContractError as error:
            return TaskOutcome(task=task, refused=str(error))
        if not task.keeps_trace(result.verdict):
            remove_run_folder(task.folder)
        return TaskOutcome(task=task, result=result, memory_mb=self._memory_mb())

    def _run(self, task: BatchTask) -> Result:
        test = task.test
        assert test is not None
        with suppress(FileExistsError):
            os.mkdir(task.folder)
        request = RunRequest(
            suite=suite_of(test, task.seed, task.folder),
            test=test.id,
            implementation=task.implementation,
            seed=task.seed,
            limits=task.limits,
            trace_file=os.path.join(task.folder, TRACE_FILE),
            mode=task.mode,
            network_salt=task.salt,
            asks_go_test=True,
        )
        result = self._child.run(request, RunInfo(part=test.part, title=test.title, servers=test.servers))
        return result if test.chaos is None else _with_relative_suite(result)

    def _memory_mb(self) -> int:
        """Measure the runner child. One that has grown too much is replaced before the next run."""
        process = self._child.start()
        process.sample()
        memory_mb = process.resident_bytes >> 20
        self._first_memory_mb = self._first_memory_mb or memory_mb
        if memory_mb - self._first_memory_mb > MOST_MEMORY_GROWTH_MB:
            self._child.close()
            self._first_memory_mb = 0
        return memory_mb


def _with_relative_suite(result: Result) -> Result:
    """Name a drawn suite relative to the run's folder, so that the folder can be moved."""
    failure = result.failure
    if failure is None or failure.where is None:
        return result
    return replace(result, failure=replace(failure, where=replace(failure.where, suite=SUITE_COPY)))
