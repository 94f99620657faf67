"""How one run of a lab's own test is made, and what it leaves in its folder."""

import contextlib
import shutil
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path

import msgspec

from raftkit.model import Failure, Result, RunMode, Verdict
from raftkit.runner.child.client import never_cancel
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.deciding_run import GoTestRun, SeedRunner
from raftkit.runner.gotest.go_test_output import readable_output
from raftkit.runner.gotest.history_pages import with_kept_names
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.remarks import remarks_on
from raftkit.runner.gotest.traceable import can_be_traced
from raftkit.runner.gotest.verdict import Ending
from raftkit.runner.judging.machine_check import as_error, checked_run
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.runs.batch.plan.crash_tests import (
    WITH_SNAPSHOTS,
    WITHOUT_SNAPSHOTS,
)
from raftkit.runs.batch.plan.second_runs import CheckPlan
from raftkit.runs.batch.record.checked_run import CheckedRun
from raftkit.runs.batch.record.run_folder import remove_run_folder
from raftkit.runs.batch.tally.slowest_agreement import SlowAgreement
from raftkit.runs.batch.workers.task import BatchTask, TaskOutcome
from raftkit.runs.gotest.hunt import check_seed, checks_of, kill_while_busy
from raftkit.runs.gotest.save_crashes import SaveCrashes
from raftkit.support.machine_faults import full_disk
from raftkit.support.paths import OUTPUT_FILE

SAVED_BYTES = 1 << 26
"""Of a longer output, a folder keeps the two ends."""
SHOWN_BYTES = 1 << 21


@dataclass(frozen=True, slots=True)
class GoTestWorker:
    """A :class:`~raftkit.runs.batch.workers.task.TaskWorker` that starts the test program once for each run.

    Attributes:
        is_verbose: Whether outcomes have what their tests printed.
        defers_causes: Whether to mark the failures that a second run can explain.
        built_in: The module's folder on the machine that has built the program, if that is another one.
        check_plan: That of a hunt, which checks some of the seeds that pass.
        source: What the program was built from, if the user can edit that meanwhile.
        counts_checks: Whether a summary will say how much was checked.
    """

    package: Package
    program: GoTestProgram
    should_stop: Callable[[], bool] = never_cancel
    is_verbose: bool = False
    defers_causes: bool = False
    built_in: Path | None = None
    check_plan: CheckPlan | None = None
    counts_checks: bool = False
    source: Implementation | None = None
    _crashes: list[SaveCrashes] = field(default_factory=list, init=False, compare=False)
    _runners: dict[RunMode, SeedRunner] = field(default_factory=dict, init=False, compare=False)

    def close(self) -> None:
        """End the runner child, if a hunt has started one. No test program outlives its run."""
        while self._crashes:
            self._crashes.pop().close()

    def make(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        """Make one run. Its folder is made if it failed, if all are kept, or if the tester has drawn a history."""
        assert task.test is not None
        if task.test.suite:
            return self._save_crashes().make(task)
        outcomes: list[TaskOutcome[BatchTask]] = []

        def run() -> Result:
            outcomes.append(self._run(task))
            assert outcomes[-1].result is not None
            return outcomes[-1].result

        result, outcome = checked_run(run, task.limits), outcomes[-1]
        if result.verdict.is_failure and (fault := full_disk(self.program.path.parent)):
            result = as_error(result, fault)  # testers write files, too
        if result.failure is not None and result.verdict is Verdict.ERROR:
            return TaskOutcome(task=task, result=result, broke=FailureSignature.of(result.failure))
        if self.check_plan and task.found_ns is None and result.verdict is Verdict.PASSED:
            checks = tuple(check_seed(self._runner(task.mode), self.check_plan, result))
            outcome = msgspec.structs.replace(outcome, checks=(*checks, *outcome.checks))
        if side := self._runner(task.mode).find_side_failure():
            return msgspec.structs.replace(outcome, result=replace(result, side_failure=side))
        return outcome

    def _save_crashes(self) -> SaveCrashes:
        if not self._crashes:
            self._crashes.append(SaveCrashes(self.package, self.should_stop))
        return self._crashes[0]

    def _crash_checks(self, task: BatchTask, test: str, run: GoTestRun) -> Iterator[CheckedRun]:
        """The run that has passed shows what the lab may be asked for: restarts, and perhaps snapshots."""
        if not self.check_plan or task.found_ns is not None or Note.RESTART not in run.ended.notes:
            return
        for seed in () if run.ending else self.check_plan.busy_kill_seeds(task.seed):
            yield kill_while_busy(self._runner(task.mode), test, seed)
        for seed in self.check_plan.crash_seeds(test, task.seed):
            if run.ending:
                yield _left_out("the seed that they follow has not passed")
            elif self.source and (changed := self.source.changed_files):
                yield _left_out(f"{changed[0]} has changed since the build")
            else:
                if Note.SNAPSHOT in run.ended.notes:
                    yield (check := self._save_crashes().check(WITH_SNAPSHOTS, seed, task.limits, task.mode))
                    if not check.blind_spot:
                        continue
                elif "Snapshot" in test:  # until 2020, each lab had its own name for that method
                    yield _left_out(f"{test} has called no method Snapshot of Raft")
                yield self._save_crashes().check(WITHOUT_SNAPSHOTS, seed, task.limits, task.mode)

    def _runner(self, mode: RunMode) -> SeedRunner:
        """It remembers what it has read of the lab, so it serves all runs."""
        new = SeedRunner(self.package, self.program, mode, self.should_stop, self.built_in)
        return self._runners.setdefault(mode, new)

    def _run(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        assert task.test is not None
        test = task.test.id
        runner = self._runner(task.mode)
        with runner.starting(test, task.seed) as start:
            run = runner.decide(start, task.mode, found_ns=task.found_ns)
            ended, output, ending, histories = run.ended, run.output, run.ending, run.histories
            remarks = remarks_on(ended, output, self.program.remarks)
            if ending is None and remarks and task.mode.fail_on_remarks:
                remark = remarks[0]
                failure = Failure(
                    kind=remark.kind,
                    summary=remark.summary,
                    expected=remark.expected,
                    observed=remark.observed,
                    advice=remark.advice,
                )
                ending, remarks = Ending(Verdict.FAILED, failure), ()
            verdict = ending.verdict if ending else Verdict.PASSED
            remove_run_folder(task.folder)  # of an earlier try
            if task.keeps_trace(verdict) or histories:
                _save(Path(task.folder), readable_output(ended.output, SAVED_BYTES), histories)
            printed = (
                with_kept_names(readable_output(ended.output, SHOWN_BYTES), histories)
                if self.is_verbose
                else ""
            )
        result = Result(
            id=test,
            part=task.test.part,
            title=output.title or test,
            seed=task.seed,
            verdict=verdict,
            reason=ending.failure.summary if ending else "",
            failure=ending.failure if ending else None,
            remarks=remarks,
            clock=task.mode.clock,
            lab_ns=ended.lab_ns,
            slow_ns=max(ended.lab_ns, 1) if run.has_pauses else 0,
            unpaused_ns=run.unpaused_ns,
            warnings=_warnings(test, run, task.mode),
            wall_seconds=ended.wall_seconds,
            cpu_seconds=ended.cpu_seconds,
            servers=output.numbers.servers,
            rpcs=output.numbers.rpcs,
            bytes=output.numbers.bytes,
            commits=output.numbers.commits,
        )
        if self.defers_causes and result.failure and can_be_traced(result):
            result = replace(result, failure=replace(result.failure, is_watch_deferred=True))
        broke = ending.signature(ended.lab_ns) if ending else None
        is_counted = self.counts_checks and task.mode.checks_rules and (run.check or not run.failure)
        checks, slow = [checks_of(run, self.program)] if is_counted else [], None
        checks += self._crash_checks(task, test, replace(run, ending=ending))
        if verdict is Verdict.PASSED and not run.has_pauses:
            slow = SlowAgreement.if_near(ended.notes.get(Note.AGREEMENT, [""])[-1])
        return TaskOutcome(
            task=task, result=result, broke=broke, printed=printed, checks=tuple(checks), slow_agreement=slow
        )


def _left_out(reason: str) -> CheckedRun:
    return CheckedRun(crash_test=WITHOUT_SNAPSHOTS, blind_spot=reason)


def _warnings(test: str, run: GoTestRun, mode: RunMode) -> tuple[str, ...]:
    if run.check and run.check.blind_spot and mode.checks_rules:
        return (f"not all rules of Raft were checked in {test}: {run.check.blind_spot}",)
    return ()


def _save(folder: Path, output: str, histories: dict[Path, str]) -> None:
    with contextlib.suppress(OSError):  # on a full disk, the journal reports the error
        folder.mkdir(parents=True, exist_ok=True)
        (folder / OUTPUT_FILE).write_text(with_kept_names(output, histories), "utf-8")
        for page, name in histories.items():
            shutil.copyfile(page, folder / name)
