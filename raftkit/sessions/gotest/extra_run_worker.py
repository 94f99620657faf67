"""Makes the first run of a seed, and then the extra runs that its task names. What fails in those is a finding."""

import os
import shlex
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property

import msgspec

from raftkit.errors import ContractError
from raftkit.model import INVARIANT_VIOLATION, Limits, Result, RunMode, Verdict
from raftkit.model.evidence import CRASHES_CUT_SHORT
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient, prestarted
from raftkit.runner.child.process import can_copy
from raftkit.runner.explaining.failure_signature import FailureSignature, failure_signature
from raftkit.runner.explaining.safety_violations import is_safety_violation
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.check_names import all_checks
from raftkit.runner.gotest.deciding_run import ForRuleCheck, GoTestPurpose, SeedRuns, may_be_deadlocked
from raftkit.runner.gotest.labs import raft_beside, uses_raft
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.single_run import GoTestRun
from raftkit.runner.gotest.work import work_of_check, work_of_process
from raftkit.runner.repeating.one_version import SourceChanged
from raftkit.runner.request import ForVariation, RunRequest
from raftkit.sessions.batch.plan.crash_tests import (
    REFUSED_VOTES,
    WITH_SNAPSHOTS,
    WITHOUT_SNAPSHOTS,
    crash_limits,
    crash_mode,
    planned_crash_test,
)
from raftkit.sessions.batch.plan.extra_runs import (
    CrashRun,
    ExtraRun,
    HarshRun,
    NoCrashRun,
    Patience,
    RefusedVotesRun,
    TappedCheck,
)
from raftkit.sessions.batch.plan.second_runs import LONGEST_SECONDS
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.result_writer import remove_run_folder
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome
from raftkit.sessions.gotest.worker import GoTestWorker, record_of_check
from raftkit.support.paths import TRACE_FILE, relative_path

# The runs of raftkit's own tests in ``gotest``: with a crash after each kind of save, and with refused votes.
#
# The course's tester cannot crash a server there, so raftkit's own tester runs the lab's Raft. That tester is
# stricter in other ways, too. So a failure is a finding only if it needs the crashes.
#
# Such a finding is stored as a failure of the suite ``saves``.
#
# ``TestRefusedVotesChaos`` shows an election timer that restarts too often. Raft's safety does not depend on that, so
# the result is a warning. Only ``--fail-on-warnings`` makes it a finding.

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


@dataclass(frozen=True)
class ExtraRunWorker:
    """The ``TaskWorker`` of ``raftkit gotest``. It chooses nothing: each task brings its follow-ups.

    Attributes:
        tests: Makes the runs of the lab's own tests.
    """

    tests: GoTestWorker

    def close(self) -> None:
        """End the runner child, if a run of raftkit's own tests has started one."""
        self._suite_runs.close()

    def make(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        """Make the runs of one task."""
        assert task.test is not None
        if task.test.suite:  # the repeat of a run of raftkit's own tests
            return self._suite_runs.make(task)
        outcome = self.tests.make(task)
        assert outcome.result is not None
        if outcome.result.verdict is Verdict.ERROR:
            return outcome

        checks = list(outcome.checks)
        if task.follow_ups is not None and outcome.first_run is not None:
            # The generator reads `checks` as it grows, and so leaves out runs if the earlier ones were costly.
            for extra_run in task.follow_ups.after(outcome.first_run, checks):
                try:
                    checks += self._make_extra_run(task, extra_run)
                except SourceChanged as change:
                    checks.append(_not_made(extra_run, change))  # the program is built, so the tests go on
        # This comes last, because any check may have had to learn the names in the lab's messages.
        result = replace(outcome.result, side_failure=self.tests.checker(task.mode).find_side_failure())
        return msgspec.structs.replace(outcome, result=result, checks=tuple(checks))

    def _make_extra_run(self, task: BatchTask, extra_run: ExtraRun) -> Iterator[CheckedRun]:
        match extra_run:
            case TappedCheck():
                yield self._check(task, extra_run)
            case HarshRun():
                yield self._harsh_run(task, extra_run)
            case CrashRun():
                yield from self._suite_runs.check(extra_run, task.limits, task.mode)
            case NoCrashRun(reason):
                yield left_out(reason)
            case RefusedVotesRun() if not uses_raft(self.tests.package):
                pass  # such as MapReduce: nobody expects its elections to be tested
            case RefusedVotesRun():
                yield self._suite_runs.check_refused_votes(extra_run, task.limits, task.mode)

    def _check(self, task: BatchTask, check: TappedCheck) -> CheckedRun:
        """Make a run as ``--oracles all`` would."""
        program = self.tests.program
        mode = replace(task.mode.under(check.condition), checks_rules=True)
        is_first_run_again = check.seed == task.seed and mode.condition == task.mode.condition
        # Without taps, only the tester can judge. It may fail another run, but it has just passed this one.
        if is_first_run_again and program.tapped is None:
            return CheckedRun(
                has_oracles=False,
                blind_spot=program.why_untapped,
                skipped_checks=tuple(sorted(program.skipped_checks)),
            )
        return self._make_and_measure(task, check, mode, ForRuleCheck(check.reads_fields))

    def _harsh_run(self, task: BatchTask, harsh_run: HarshRun) -> CheckedRun:
        """Make a run that only the tester judges. ``--harsh`` or ``--condition`` repeats it."""
        mode = replace(task.mode.under(harsh_run.condition), checks_rules=False)
        return self._make_and_measure(task, harsh_run, mode, ForVariation())

    def _make_and_measure(
        self, task: BatchTask, extra_run: TappedCheck | HarshRun, mode: RunMode, purpose: GoTestPurpose
    ) -> CheckedRun:
        """Return the record of the deciding run, with its finding and all that it has cost."""
        began, seed = time.monotonic(), extra_run.seed
        processes: list[GoTestRun] = []
        with self.tests.runs_of(task, seed, mode, purpose) as runs:

            def run_and_count(program: GoTestProgram) -> GoTestRun:
                processes.append(runs.run_program(program))
                return processes[-1]

            counted_runs = replace(runs, run_program=run_and_count)
            run = self._decide_with_patience(counted_runs, extra_run.patience)
        work = sum(map(work_of_process, processes)) + work_of_check(run)
        if isinstance(extra_run, HarshRun):
            record = CheckedRun(seed=seed, has_pauses=True, condition=mode.named_condition, has_oracles=False)
        else:
            other_seed = None if seed == task.seed else seed
            record = msgspec.structs.replace(record_of_check(run, mode), seed=other_seed)
        return msgspec.structs.replace(
            record,
            broke=finding_beside_steps(run),
            turn=extra_run.turn,
            work=work if extra_run.turn else 0,  # only a turn has to pay for its work
            wall_seconds=round(time.monotonic() - began, 6),
        )

    def _decide_with_patience(self, uncut_runs: SeedRuns, patience: Patience | None) -> GoTestRun:
        """Return the deciding run, but stop it early if it seems to be stuck."""
        if patience is None or patience.stop_ns >= uncut_runs.program.limits.test_ns:
            return uncut_runs.decide()
        stopping_program = replace(uncut_runs.program, stop_ns=patience.stop_ns)
        run = replace(uncut_runs, program=stopping_program).decide()
        if run.was_cut_short:
            return self._after_cut(run, uncut_runs, patience)
        return run

    def _after_cut(self, short: GoTestRun, uncut_runs: SeedRuns, patience: Patience) -> GoTestRun:
        """Return the run that counts in place of one that was cut short.

        Only a whole run can prove a hang. Any other finding needs one, too, because the command that repeats it makes
        the whole run, and that may end with another failure.
        """
        check = short.check
        has_stalled = check is not None and bool(check.stall)
        if has_stalled or may_be_deadlocked(short.output, self.tests.package.root):
            is_followed = patience.follows_hang or _has_evidence(short)
            return uncut_runs.decide() if is_followed else _without_findings(short)
        has_finding = short.failure is not None or (check is not None and bool(check.violations))
        return uncut_runs.decide() if has_finding else short

    @cached_property
    def _suite_runs(self) -> SuiteRuns:
        return SuiteRuns(self.tests.package, self.tests.should_stop)


def _not_made(extra_run: ExtraRun, change: SourceChanged) -> CheckedRun:
    match extra_run:
        case CrashRun():
            return left_out(str(change))
        case RefusedVotesRun():
            return left_out(str(change), REFUSED_VOTES)
    skipped = tuple(sorted(all_checks()))
    return CheckedRun(has_oracles=False, blind_spot=str(change), skipped_checks=skipped)


def _has_evidence(run: GoTestRun) -> bool:
    steps = run.check.violations if run.check else ()
    return any(map(is_safety_violation, (run.failure, *steps)))


def _without_findings(run: GoTestRun) -> GoTestRun:
    check = run.check and replace(run.check, broken_rule=None, violations=())
    return replace(run, ending=None, check=check)


def finding_beside_steps(run: GoTestRun) -> FailureSignature | None:
    """Return what an extra run has shown beside its violations.

    After a violation, a complaint or a panic is most likely its harm: a follower has deleted an entry, and then
    rightly refuses the next ones. An oracle's objection stays, and joins the step's finding if it has the same line.
    So does a failure that has the evidence which the steps lack.
    """
    if run.ending is None or run.failure is None or run.failure.kind == INVARIANT_VIOLATION:
        return None
    is_of_oracle = run.failure.any_evidence.rule_broken_ns is not None
    steps = run.check.violations if run.check else ()
    has_only_evidence = is_safety_violation(run.failure) and not any(map(is_safety_violation, steps))
    if steps and not (is_of_oracle or has_only_evidence):
        return None
    return run.ending.signature(run.ended.lab_ns)
