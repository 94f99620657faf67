"""How one run of a lab's own test is made, and what it leaves in its folder. ``grade`` and ``replay`` use this, too."""

import contextlib
import shutil
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path

import msgspec

from raftkit.contract import has_make
from raftkit.model import BehaviourWarning, Failure, Result, RunMode, Verdict
from raftkit.runner.child.client import never_cancel
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.deciding_run import GoTestPurpose, SeedRuns
from raftkit.runner.gotest.go_test_output import readable_output
from raftkit.runner.gotest.lab_warnings import warnings_on
from raftkit.runner.gotest.labs import raft_beside
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.rule_checker import RuleChecker
from raftkit.runner.gotest.single_run import GoTestRun, GoTestRunner, with_kept_names
from raftkit.runner.gotest.traceable import can_be_traced
from raftkit.runner.gotest.verdict import Ending
from raftkit.runner.gotest.work import BYTES_AN_EVENT, EVENTS_AN_RPC, work_of_process
from raftkit.runner.judging.machine_check import as_error, run_with_machine_check
from raftkit.sessions.batch.plan.extra_runs import FirstRun
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.result_writer import remove_run_folder
from raftkit.sessions.batch.tally.slowest_agreement import SlowAgreement
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome
from raftkit.support.machine_faults import full_disk
from raftkit.support.paths import OUTPUT_FILE

SAVED_BYTES = 1 << 26
"""Of a longer output, a folder keeps the two ends."""
SHOWN_BYTES = 1 << 21
RPCS_A_SECOND = 200
"""Assumed if the tester prints no numbers, as before 2018. Figure 8 on the unreliable network has about that many."""


@dataclass(frozen=True, slots=True)
class GoTestWorker:
    """Starts the test program once for each run. No process outlives its run, so there is nothing to close.

    Attributes:
        is_verbose: Whether outcomes have what their tests printed.
        defers_causes: Whether to mark the failures that a second run can explain.
        built_in: The module's folder on the machine that has built the program, if that is another one.
    """

    package: Package
    program: GoTestProgram
    should_stop: Callable[[], bool] = never_cancel
    is_verbose: bool = False
    defers_causes: bool = False
    built_in: Path | None = None
    _checkers: dict[RunMode, RuleChecker] = field(default_factory=dict, init=False, compare=False)

    def make(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        """Make one run. If the machine has ended it, the verdict is *error*."""
        outcomes: list[TaskOutcome[BatchTask]] = []

        def run() -> Result:
            outcomes.append(self._run(task))
            assert outcomes[-1].result is not None
            return outcomes[-1].result

        # This tries again if the process was killed from outside.
        result = run_with_machine_check(run, task.limits)
        if result.verdict.is_failure and (fault := full_disk(self.program.path.parent)):
            result = as_error(result, fault)  # testers write files, too
        if result.failure is not None and result.verdict is Verdict.ERROR:
            return TaskOutcome(task=task, result=result, broke=FailureSignature.of(result.failure))
        return outcomes[-1]

    @contextlib.contextmanager
    def runs_of(
        self, task: BatchTask, seed: int, mode: RunMode, purpose: GoTestPurpose
    ) -> Iterator[SeedRuns]:
        """Yield the runs of a task's test with a seed. Their files last until the block ends."""
        assert task.test is not None
        runner = GoTestRunner(self.package, self.should_stop, mode.race, self.built_in)
        with runner.runs_of(task.test.id, seed) as run_program:
            yield SeedRuns(
                mode=mode,
                purpose=purpose,
                program=self.program.under(mode.condition),
                run_program=run_program,
                checker=self.checker(task.mode),
            )

    def checker(self, mode: RunMode) -> RuleChecker:
        """Return the one checker for the tasks with this mode."""
        return self._checkers.setdefault(mode, RuleChecker(self.package, self.program, mode))

    def _run(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        with self.runs_of(task, task.seed, task.mode, task.purpose) as runs:
            run = runs.decide()
            behaviour_warnings = warnings_on(run.ended, run.output, self.program.behaviour_warnings)
            # The count of checks goes by the run before a warning has failed it.
            is_checked = task.mode.checks_rules and (run.check is not None or run.failure is None)
            if run.ending is None and behaviour_warnings and task.mode.fail_on_remarks:
                run = replace(run, ending=_failed_by(behaviour_warnings[0]))
                behaviour_warnings = ()
            result = self._result(task, run, behaviour_warnings)
            check = record_of_check(run, task.mode)
            if result.verdict.is_failure:  # its own report has the violations
                check = msgspec.structs.replace(check, violations=())
            _write_folder(task, run, result.verdict)
            printed = _output_of(run, SHOWN_BYTES) if self.is_verbose else ""
        return TaskOutcome(
            task=task,
            result=result,
            broke=run.ending.signature(run.ended.lab_ns) if run.ending else None,
            printed=printed,
            checks=(check,) if is_checked else (),
            first_run=_as_first_run(run, result),
            slow_agreement=_slow_agreement(run),
        )

    def _result(
        self, task: BatchTask, run: GoTestRun, behaviour_warnings: tuple[BehaviourWarning, ...]
    ) -> Result:
        assert task.test is not None
        test = task.test.id
        numbers = run.output.numbers
        result = Result(
            id=test,
            part=task.test.part,
            title=run.output.title or test,
            seed=task.seed,
            verdict=Verdict.PASSED,
            remarks=behaviour_warnings,
            clock=task.mode.clock,
            lab_ns=run.ended.lab_ns,
            slow_ns=max(run.ended.lab_ns, 1) if run.is_harsh else 0,
            unpaused_ns=run.unpaused_ns,
            warnings=_warnings(test, run, task.mode),
            wall_seconds=run.ended.wall_seconds,
            cpu_seconds=run.ended.cpu_seconds,
            servers=numbers.servers,
            rpcs=numbers.rpcs,
            bytes=numbers.bytes,
            commits=numbers.commits,
        )
        if run.ending is None:
            return result
        failure = run.ending.failure
        result = replace(result, verdict=run.ending.verdict, reason=failure.summary, failure=failure)
        if not (self.defers_causes and can_be_traced(result)):
            return result
        if obstacle := self._tracing_obstacle():  # then `raftkit why` would find no line either
            return replace(
                result, failure=replace(failure, watch_note=f"no source is shown, because {obstacle}")
            )
        return replace(result, failure=replace(failure, is_watch_deferred=True))

    def _tracing_obstacle(self) -> str:
        """Say why no run of this lab can be traced; nothing if no reason is known yet."""
        raft = raft_beside(self.package)
        if raft is None or not has_make(raft.path.parent):
            return "the module has no Raft with a Make function"
        # Tests that use no Raft have no twin for checks either, and can still be traced.
        return self.program.why_untapped if self.program.skipped_checks else ""


def record_of_check(run: GoTestRun, mode: RunMode) -> CheckedRun:
    """Return how much of a run was checked, and its violations."""
    check = run.check
    extent = CheckedRun(
        has_pauses=run.is_harsh,
        condition=mode.named_condition if run.is_harsh else None,
        has_oracles=run.program.tapped is not None,
        blind_spot=run.program.why_untapped,
        skipped_checks=tuple(sorted(run.program.skipped_checks)),
    )
    if check is None:
        return extent
    return msgspec.structs.replace(
        extent,
        violations=tuple(map(FailureSignature.of, check.violations)),
        rules=check.rules,
        has_messages=check.has_messages,
        blind_spot=check.blind_spot,
        skipped_checks=tuple(sorted(check.skipped_checks)),
        suspicions=tuple(sorted(check.suspicions)),
        could_not_start=check.could_not_start,
    )


def _failed_by(warning: BehaviourWarning) -> Ending:
    failure = Failure(
        kind=warning.kind,
        summary=warning.summary,
        expected=warning.expected,
        observed=warning.observed,
        advice=warning.advice,
    )
    return Ending(Verdict.FAILED, failure)


def estimate_events(result: Result) -> int:
    """Return about how many events a run had. It has no trace, so this goes by the numbers that its tester printed."""
    rpcs = result.rpcs or round(RPCS_A_SECOND * result.lab_seconds)
    return EVENTS_AN_RPC * rpcs + result.bytes // BYTES_AN_EVENT


def _as_first_run(run: GoTestRun, result: Result) -> FirstRun:
    return FirstRun(
        has_passed=result.verdict is Verdict.PASSED,
        events=estimate_events(result),
        work=work_of_process(run),
        lab_ns=run.ended.lab_ns,
        has_restarts=Note.RESTART in run.ended.notes,
        has_snapshots=Note.SNAPSHOT in run.ended.notes,
    )


def _slow_agreement(run: GoTestRun) -> SlowAgreement | None:
    """Return the slowest agreement of a plain pass, if it came near its deadline."""
    if run.ending is not None or run.is_harsh:
        return None
    return SlowAgreement.if_near(run.ended.notes.get(Note.AGREEMENT, [""])[-1])


def _warnings(test: str, run: GoTestRun, mode: RunMode) -> tuple[str, ...]:
    # Those of labgob do not name the test: every test has the same ones, and a screen shows each text once.
    warnings = [f"labgob: {text}" for text in run.output.labgob_warnings]
    if not run.is_harsh:  # raftkit's own pauses can make the term of a correct lab change
        warnings += [f"{test}: {text}" for text in run.output.tester_warnings]
    check = run.check
    if mode.checks_rules and check is not None and check.blind_spot and not check.could_not_start:
        warnings.append(f"not all rules of Raft were checked in {test}: {check.blind_spot}")
    return tuple(warnings)


def _output_of(run: GoTestRun, most_bytes: int) -> str:
    return with_kept_names(readable_output(run.ended.output, most_bytes), run.histories)


def _write_folder(task: BatchTask, run: GoTestRun, verdict: Verdict) -> None:
    """Make a run's folder if it has failed, if all are kept, or if the tester has drawn a history."""
    remove_run_folder(task.folder)  # that of an earlier try
    if not (task.keeps_trace(verdict) or run.histories):
        return
    folder = Path(task.folder)
    output = _output_of(run, SAVED_BYTES)
    with contextlib.suppress(OSError):  # on a full disk, the journal reports the error
        folder.mkdir(parents=True, exist_ok=True)
        (folder / OUTPUT_FILE).write_text(output, "utf-8")
        for page, name in run.histories.items():
            shutil.copyfile(page, folder / name)
