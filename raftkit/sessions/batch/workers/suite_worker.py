"""How one run of a test in a suite is made and checked, on this machine or on a Dask worker."""

import os
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import replace
from pathlib import Path

from raftkit.errors import ContractError
from raftkit.model import STATE_INVARIANTS, Result
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.explaining.rerun_limits import can_be_checked, why_not_checked
from raftkit.runner.repeating.recipe import SUITE_COPY
from raftkit.runner.request import Conditions, RunRequest
from raftkit.sessions.batch.plan.extra_runs import FirstRun, SuiteCheck
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.result_writer import remove_run_folder, suite_of
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome
from raftkit.support.paths import TRACE_FILE
from raftkit.support.slow_work import EXPLAINING, slow_work

MOST_MEMORY_GROWTH_MB = 256
"""A runner child that has grown by more than this is replaced between two runs."""


class SuiteWorker:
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
                self._child.check(
                    task.implementation,
                    isolate=task.mode.isolate,
                    replace_persister=task.mode.replace_persister,
                )
                self._checked.add(task.implementation)
            request = _request_for(task)
            result = self._run(task, request)
        except ContractError as error:
            return TaskOutcome(task=task, refused=str(error))
        checks: list[CheckedRun] = []
        if task.follow_ups is not None:
            first = FirstRun(has_passed=can_be_checked(result), events=result.counted_events)
            for extra_run in task.follow_ups.after(first, checks):
                assert isinstance(extra_run, SuiteCheck)
                checks.append(self.check(request, result))
        if not task.keeps_trace(result.verdict):
            remove_run_folder(task.folder)
        return TaskOutcome(task=task, result=result, checks=tuple(checks), memory_mb=self._memory_mb())

    def check(self, request: RunRequest, passed: Result) -> CheckedRun:
        """Make a run again that has passed, and check its fields."""
        if reason := why_not_checked(request):
            return CheckedRun(blind_spot=reason)
        began = time.monotonic()
        check = self._child.check_fields(request, passed)
        return CheckedRun(
            violations=tuple(map(FailureSignature.of, check.violations)),
            rules=check.rules,
            blind_spot=check.blind_spot,
            skipped_checks=(STATE_INVARIANTS,) if check.has_skipped else (),
            suspicions=tuple(sorted(check.suspicions)),
            could_not_start=check.could_not_start,
            wall_seconds=round(time.monotonic() - began, 6),
        )

    def explain_finding(self, task: BatchTask, result: Result, seconds: float) -> Result:
        """Add the line to the failed result of a task, unless that takes more than so many seconds."""
        return self._child.rerun_instrumented(_request_for(task), result, seconds)

    def _run(self, task: BatchTask, request: RunRequest) -> Result:
        test = task.test
        assert test is not None
        run_info = RunInfo(part=test.part, title=test.title, servers=test.servers)
        with ExitStack() as after_verdict:
            result = self._child.run(
                request, run_info, on_failure=lambda _: after_verdict.enter_context(slow_work(EXPLAINING))
            )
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


def _request_for(task: BatchTask) -> RunRequest:
    """Return the request, after making its folder and its drawn suite."""
    assert task.test is not None
    with suppress(FileExistsError):
        os.mkdir(task.folder)
    return RunRequest(
        suite=suite_of(task.test, task.seed, task.folder),
        test=task.test.id,
        implementation=task.implementation,
        seed=task.seed,
        limits=task.limits,
        trace_file=os.path.join(task.folder, TRACE_FILE),
        mode=task.mode,
        purpose=task.purpose,
        conditions=Conditions(network_salt=task.salt),
        asks_go_test=True,
    )


def _with_relative_suite(result: Result) -> Result:
    """Name a drawn suite relative to the run's folder, so that the folder can be moved."""
    failure = result.failure
    if failure is None or failure.where is None:
        return result
    return replace(result, failure=replace(failure, where=replace(failure.where, suite=SUITE_COPY)))
