"""Makes the first run of a seed, and then the extra runs that its task names. What fails in those is a finding."""

import time
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cached_property

import msgspec

from raftkit.model import INVARIANT_VIOLATION, RunMode, Verdict
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.explaining.safety_violations import is_safety_violation
from raftkit.runner.gotest.check_names import all_checks
from raftkit.runner.gotest.deciding_run import SeedRuns
from raftkit.runner.gotest.harsh import may_be_deadlocked
from raftkit.runner.gotest.labs import uses_raft
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.purpose import ForRuleCheck, GoTestPurpose
from raftkit.runner.gotest.single_run import GoTestRun
from raftkit.runner.gotest.work import work_of_check, work_of_process
from raftkit.runner.purpose import ForVariation
from raftkit.runner.repeating.one_version import SourceChanged
from raftkit.sessions.batch.plan.crash_tests import REFUSED_VOTES
from raftkit.sessions.batch.plan.extra_runs import (
    CrashRun,
    ExtraRun,
    HarshRun,
    NoCrashRun,
    Patience,
    RefusedVotesRun,
    TappedCheck,
)
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome
from raftkit.sessions.gotest.suite_runs import SuiteRuns, left_out
from raftkit.sessions.gotest.worker import GoTestWorker, record_of_check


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
