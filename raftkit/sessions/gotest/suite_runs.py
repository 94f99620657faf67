"""The runs of raftkit's own tests in ``gotest``: with a crash after each kind of save, and with refused votes.

The course's tester cannot crash a server there, so raftkit's own tester runs the lab's Raft. That tester is stricter in
other ways, too. So a failure is a finding only if it needs the crashes.

Such a finding is stored as a failure of the suite ``saves``.

``TestRefusedVotesChaos`` shows an election timer that restarts too often. Raft's safety does not depend on that, so the
result is a warning. Only ``--fail-on-warnings`` makes it a finding.
"""

import os
import shlex
import time
from collections.abc import Callable, Iterator
from dataclasses import replace

import msgspec

from raftkit.errors import ContractError
from raftkit.model import Limits, Result, RunMode, Verdict
from raftkit.model.evidence import CRASHES_CUT_SHORT
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient, prestarted
from raftkit.runner.child.process import can_copy
from raftkit.runner.explaining.failure_signature import failure_signature
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.labs import raft_beside
from raftkit.runner.request import RunRequest
from raftkit.sessions.batch.plan.crash_tests import (
    REFUSED_VOTES,
    WITH_SNAPSHOTS,
    WITHOUT_SNAPSHOTS,
    crash_limits,
    crash_mode,
    planned_crash_test,
)
from raftkit.sessions.batch.plan.extra_runs import CrashRun, RefusedVotesRun
from raftkit.sessions.batch.plan.second_runs import LONGEST_SECONDS
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.run_folder import remove_run_folder
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome
from raftkit.support.paths import TRACE_FILE, relative_path

_OF_STEP = "CheckFailed"
"""The kind of the warning that a step of a suite makes."""
_TIMER_RULE = "a server with an up-to-date log can win an election (Raft §5.2, Figure 2)"


class SuiteRuns:
    """Makes these runs for one worker, in a runner child that starts with the first of them."""

    def __init__(self, package: Package, should_stop: Callable[[], bool]) -> None:
        self._package = package
        self._child = RunnerClient(should_stop)
        self._raft = ""
        self.close = self._child.close

    def check(self, run: CrashRun, limits: Limits, mode: RunMode) -> Iterator[CheckedRun]:
        """Make a run. If one with snapshots says nothing, the saves without them are still worth a second one."""
        if run.takes_snapshots:
            check = self._check(WITH_SNAPSHOTS, run.seed, limits, mode)
            yield check
            if not check.blind_spot:
                return
        yield self._check(WITHOUT_SNAPSHOTS, run.seed, limits, mode)

    def _check(self, test: str, seed: int, limits: Limits, mode: RunMode) -> CheckedRun:
        """Return the finding of one run, or why it says nothing."""
        from raftkit.runner.side_runs.fewer_crashes import CrashTrials  # slow to import

        began, broke, reason = time.monotonic(), None, ""
        try:
            request = self._request(test, seed, limits, mode)
            result = self._run(request)
            if not result.verdict.is_failure:
                reason = result.failure.summary if result.failure else _cut_short(result)
            elif CrashTrials(request, result, self._run).needs_crashes():
                broke = failure_signature(result, request.implementation)
            else:
                reason = f"`raftkit test {test} --seed {seed}` fails, perhaps for another reason"
        except ContractError as error:
            reason = _cannot_run(error)
        seconds = round(time.monotonic() - began, 6)
        return CheckedRun(seed=seed, crash_test=test, broke=broke, blind_spot=reason, wall_seconds=seconds)

    def check_refused_votes(self, run: RefusedVotesRun, limits: Limits, mode: RunMode) -> CheckedRun:
        """Return the warning of the scenario, or why it says nothing."""
        began = time.monotonic()
        record = CheckedRun(seed=run.seed, crash_test=REFUSED_VOTES)
        try:
            record = self._with_refused_votes(record, self._request(REFUSED_VOTES, run.seed, limits, mode))
        except ContractError as error:
            record = msgspec.structs.replace(record, blind_spot=_cannot_run(error))
        return msgspec.structs.replace(record, wall_seconds=round(time.monotonic() - began, 6))

    def _with_refused_votes(self, record: CheckedRun, request: RunRequest) -> CheckedRun:
        result = self._run(replace(request, mode=replace(request.mode, fail_on_remarks=False)))
        implementation = shlex.quote(relative_path(request.implementation))
        command = f"`raftkit test {REFUSED_VOTES} --impl {implementation} --seed {request.seed}`"
        if result.verdict is not Verdict.PASSED:
            # An unfinished lab ends here, and so may one that relies on its own tester.
            return msgspec.structs.replace(record, blind_spot=f"{command} does not pass: {result.reason}")

        # The oracles' warnings, as on the number of heartbeats, are not what this run is for.
        warning = next((warning for warning in result.remarks if warning.kind == _OF_STEP), None)
        if warning is None:
            return record
        if request.mode.fail_on_remarks:
            broke = failure_signature(self._run(request), request.implementation)
            return msgspec.structs.replace(record, broke=broke)
        observed = f"in one of raftkit's own tests; repeat it with {command}"
        warning = replace(warning, expected=_TIMER_RULE, observed=observed)
        return msgspec.structs.replace(record, warning=warning)

    def make(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        """Make the run of a finding, with its trace and its cause."""
        assert task.test is not None
        os.makedirs(task.folder, exist_ok=True)
        try:
            request = self._request(task.test.id, task.seed, task.limits, task.mode)
            request = replace(request, trace_file=os.path.join(task.folder, TRACE_FILE))
            result = self._child.rerun_instrumented(request, self._run(request), LONGEST_SECONDS)
        except ContractError as error:
            return TaskOutcome(task=task, refused=str(error))
        if result.failure:  # or the explainer of the lab's own tests would take it up
            result = replace(result, failure=replace(result.failure, is_watch_deferred=False))
        if not task.keeps_trace(result.verdict):
            remove_run_folder(task.folder)
        return TaskOutcome(task=task, result=result)

    def _request(self, test: str, seed: int, limits: Limits, mode: RunMode) -> RunRequest:
        if not self._raft:
            if can_copy():  # a new Python would spend as long on its imports as a run takes
                with prestarted(1):
                    self._child.start()
            raft = raft_beside(self._package)
            self._raft = self._child.check(
                str(raft.path.parent if raft else self._package.folder), isolate=mode.isolate
            )
        return RunRequest(
            suite=planned_crash_test(test).suite,
            test=test,
            implementation=self._raft,
            seed=seed,
            limits=crash_limits(limits),
            mode=crash_mode(mode, test),
        )

    def _run(self, request: RunRequest) -> Result:
        test = planned_crash_test(request.test)
        return self._child.run(request, RunInfo(part=test.part, title=test.title, servers=test.servers))


def left_out(reason: str, test: str = WITHOUT_SNAPSHOTS) -> CheckedRun:
    """Return the record of a run that was due, and was not made."""
    return CheckedRun(crash_test=test, blind_spot=reason)


def _cannot_run(error: ContractError) -> str:
    return f"`raftkit test` cannot run this Raft: {error.message}"


def _cut_short(result: Result) -> str:
    return CRASHES_CUT_SHORT if any(CRASHES_CUT_SHORT in each for each in result.warnings) else ""
