"""The worker: the part of a pytest process that makes runs, one after another, in its runner child."""

from __future__ import annotations

import os
import time
from contextlib import ExitStack
from dataclasses import replace
from typing import TYPE_CHECKING

import pytest

from raftkit.model import Result, Verdict
from raftkit.pytest_plugin.channel import (
    CANCEL,
    SKIP_WAITING_RUNS,
    START_WAITING_RUNS,
    VERSION,
    total_limit_signal,
)
from raftkit.pytest_plugin.handover import WORKER_END, settings_of
from raftkit.pytest_plugin.messages import RunResult, WorkerMessage, decode, encode
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunCancelled, RunnerClient
from raftkit.runner.explaining.rerun_limits import marked_uninstrumented
from raftkit.runner.judging.total_limit import account_of
from raftkit.runner.repeating.one_version import SessionVersion, SourceChanged, VersionGuard, count_saves
from raftkit.runner.request import LogEvent, RunRequest
from raftkit.sessions.after_verdict import SEARCH_FOR_CAUSES, failed_work
from raftkit.sessions.saved.store import Traces
from raftkit.sessions.test_session.plan import SessionPlan

if TYPE_CHECKING:
    from raftkit.sessions.saved.determinism import DeterminismCheck

POLL_SECONDS = 0.05
_WORKER = pytest.StashKey["PytestWorker"]()


def worker_of(config: pytest.Config) -> PytestWorker:
    """Return this process's worker. It is created when first asked for."""
    if _WORKER not in config.stash:
        worker = PytestWorker(config)
        config.stash[_WORKER] = worker
        config.add_cleanup(worker.close)
    return config.stash[_WORKER]


def guard_until_the_end(config: pytest.Config, version: SessionVersion) -> VersionGuard:
    """Keep this process to a version until pytest ends."""
    stack = ExitStack()
    config.add_cleanup(stack.close)
    return stack.enter_context(VersionGuard(version))


class PytestWorker:
    """Makes the runs that pytest gives to this process.

    Attributes:
        plan: The session's plan. ``assign_positions`` sets it at the end of the collection.
    """

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._settings = settings_of(config)
        self._channel = config.stash[WORKER_END]
        self._parent_pid = os.getppid()
        self._child = RunnerClient(should_stop=self._is_cancelled)
        self._traces = Traces(str(self._settings.folder), self._settings.trace_dir)
        self._has_checked_implementation = False
        self._needs_guard = hasattr(config, "workerinput")
        self.plan = SessionPlan(seeds=[])

        self._determinism_check: DeterminismCheck | None = None
        if self._settings.check_determinism:
            from raftkit.sessions.saved import determinism  # slow to import

            self._determinism_check = determinism.DeterminismCheck(self._is_cancelled)

    def start_child(self) -> None:
        """Get a runner child before the first run.

        ``raftkit test`` has mostly forked one already, with ``prestarted``. Otherwise a new Python starts now, and
        imports raftkit while pytest collects.
        """
        self._child.start()

    def close(self) -> None:
        """End the runner child."""
        self._child.close()
        if self._determinism_check is not None:
            self._determinism_check.close()

    def send(self, message: WorkerMessage) -> None:
        """Send a message to the controller at once."""
        self._channel.send(encode(message))

    def run(self, position: int) -> Result:
        """Make the run at a position of the plan.

        Raises:
            ContractError: The implementation cannot be loaded.
            SourceChanged: The code or a suite has changed.
            KeyboardInterrupt: The controller has cancelled the session.
        """
        run = self.plan.runs[position]
        # This only saves time. The controller applies the total limit to every result, also if the signal comes late.
        if total_limit_signal(account_of(run.part, run.seed)) in self._channel.signals:
            return run.empty_result(Verdict.NOT_RUN, "not run: an earlier test reached the total limit")

        self._begin_guarding()
        count_saves()  # after a change, no further run gets a folder
        self._check_implementation()
        trace_file = self._traces.open(self.plan.folders[position])
        request = self._settings.request(run.suite, run.test, run.seed, trace_file)
        try:
            result = self._run_and_explain(position, request)
        except SourceChanged:
            raise  # it is a kind of RunCancelled, but no interruption
        except RunCancelled:
            if self._is_orphan():
                os._exit(1)  # nobody is left to take a report
            raise KeyboardInterrupt from None

        result = self._traces.settle(result)
        if self._traces.warning:
            result = replace(result, warnings=(*result.warnings, self._traces.warning))
        return result

    def _begin_guarding(self) -> None:
        """In a process of pytest-xdist, watch the version that the controller has sent before any run could start."""
        if self._needs_guard:
            self._needs_guard = False
            (signal,) = [signal for signal in self._channel.signals.copy() if signal.startswith(VERSION)]
            guard_until_the_end(self._config, decode(signal.removeprefix(VERSION), SessionVersion))

    def _check_implementation(self) -> None:
        """Before the first run, let the child try to load the implementation."""
        if not self._has_checked_implementation:
            self._child.check(
                self._settings.spec,
                isolate=self._settings.mode.isolate,
                replace_persister=self._settings.mode.replace_persister,
            )
            self._has_checked_implementation = True

    def _run_and_explain(self, position: int, request: RunRequest) -> Result:
        """Return the complete result. A failure is also sent ahead, before each of the two searches for its cause.

        Either search may be slow, or may kill this process. The controller then keeps the last form that it has got.
        """

        def send_ahead(failure: Result) -> None:
            self.send(RunResult(position=position, result=failure, awaits_cause=True))

        run = self.plan.runs[position]
        run_info = RunInfo(part=run.part, title=run.title, servers=run.servers)
        result = self._child.run(request, run_info, on_log=self._on_log, on_failure=send_ahead)
        if self._determinism_check is not None:
            result = self._determinism_check.judge(request, run_info, result)
        if not result.verdict.is_failure:
            return result

        # This form has the cause that the trace shows. If the child has hung or died, it is the first of all.
        send_ahead(result)
        if self._settings.instruments_later:
            return marked_uninstrumented(request, result)
        try:
            return self._child.rerun_instrumented(request, result)
        except Exception as error:
            return replace(result, warnings=(*result.warnings, failed_work(SEARCH_FOR_CAUSES, error)))

    def wait_for_first_runs(self) -> bool:
        """Wait until the runs that do not wait have all passed, and return True. Return False if one has not.

        Raises:
            KeyboardInterrupt: The controller has cancelled the session.
        """
        has_first_runs = not self.plan.runs[0].waits  # the waiting runs are at the end of the plan
        while has_first_runs and START_WAITING_RUNS not in self._channel.signals:
            if SKIP_WAITING_RUNS in self._channel.signals:
                return False
            if self._is_cancelled():
                raise KeyboardInterrupt
            time.sleep(POLL_SECONDS)
        return True

    def _on_log(self, event: LogEvent) -> None:
        self._config.hook.pytest_raftkit_log(config=self._config, event=event)

    def _is_cancelled(self) -> bool:
        return CANCEL in self._channel.signals or self._is_orphan()

    def _is_orphan(self) -> bool:
        """Whether the process that has started this one has died."""
        return os.getppid() != self._parent_pid
