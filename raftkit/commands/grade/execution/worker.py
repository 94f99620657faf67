"""How a grading makes one run: twice if the machine may be to blame, and only with the expected isolation."""

import os
import shutil
import tempfile
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from enum import StrEnum
from functools import cache
from pathlib import Path
from typing import TypeAlias

from raftkit.commands.grade.course_tests.message_check import PassedRun, check_messages
from raftkit.commands.grade.course_tests.runs import (
    CourseBuilds,
    GradedFailure,
    course_mode,
    package_of,
    run_course_test,
)
from raftkit.commands.grade.gradebook import STARVED
from raftkit.commands.grade.submissions.layers import spec_for
from raftkit.errors import ContractError, MachineFault, NoIsolation, Refusal
from raftkit.model import MACHINE_FAULT, Failure, Result, RunMode, Verdict
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient, never_cancel
from raftkit.runner.judging.machine_check import as_error
from raftkit.runner.request import ForClaim, ForVerdict, RunRequest
from raftkit.sessions.batch.dask import ClusterError
from raftkit.sessions.batch.plan.spec import PlannedTest
from raftkit.sessions.batch.record.result_writer import remove_run_folder
from raftkit.sessions.batch.workers.task import RunTask, TaskOutcome
from raftkit.support.machine_faults import available_memory_bytes, fault_of
from raftkit.support.paths import TRACE_FILE
from raftkit.worlds.go import find_toolchain
from raftkit.worlds.sandbox import Isolation, ZygoteClient, isolation_here


class Placement(StrEnum):
    """Where the servers are in an extra run that tells whether ``apart`` causes a failure."""

    TOGETHER = "together"
    APART = "apart"


class GradingTask(RunTask, frozen=True, kw_only=True):
    """One run of a submission, or the check that it can be loaded.

    Attributes:
        student: The student's key.
        mode: Submissions are isolated by default.
        is_instrumented: Whether the run repeats a failure to find its line; then it counts for nothing.
        failed: For such a run of a course's test, the failure that it explains.
        is_trial: Whether it tries a teacher's test on one of raftkit's own designs, which ``student`` names.
        may_claim: Whether the submission's claim that the run passes is enough, until the audit.
        graded: For a test of the course, the digest of the graded copy. ``implementation`` is the lab's folder there.
        is_first_lab: Whether that is the rubric's first lab: if it does not compile, the submission is refused.
        hidden: Folders that such a test must not see.
        calm: Whether it delays no goroutine.
        passed_runs: For a task without a test: the runs of the course's tests whose messages it checks. Then the
            outcome's ``found`` is what the check has found, and ``unjudged`` its obstacle.
        comparison: None unless it is an extra run for the comparison with and without ``apart``.
    """

    student: str
    mode: RunMode = RunMode(isolate=True, apart=True)
    is_instrumented: bool = False
    failed: GradedFailure | None = None
    is_trial: bool = False
    may_claim: bool = False
    graded: str = ""
    is_first_lab: bool = False
    hidden: tuple[str, ...] = ()
    calm: bool = True
    passed_runs: tuple[PassedRun, ...] = ()
    comparison: Placement | None = None


GradingOutcome: TypeAlias = TaskOutcome[GradingTask]

CANNOT_RUN = "ContractBroken"
"""The kind of failure of a test whose lab does not compile or load."""
LOST = "each machine that tried this run stopped working, because of this run or for another reason"
VENDOR_IT = (
    "run `go mod tidy` and `go mod vendor` in the folder with go.mod, and submit the lab with its vendor/ folder. "
    "Or ask the course staff to download the modules to the grading machine"
)


class GradingWorker:
    """The :class:`~raftkit.sessions.batch.workers.task.TaskWorker` of a grading.

    Args:
        should_stop: Asked ten times a second.
        isolation: The level of isolation that this machine must have; empty if the caller has checked it.
    """

    def __init__(
        self, should_stop: Callable[[], bool] = never_cancel, *, cwd: Path | None = None, isolation: str = ""
    ) -> None:
        self._child = RunnerClient(should_stop, cwd=cwd)
        self._isolation = isolation
        self._should_stop = should_stop
        self._builds = CourseBuilds()

    def close(self) -> None:
        """End the child, and give up the built tests."""
        self._builds.clear()
        self._child.close()

    def make(self, task: GradingTask) -> GradingOutcome:
        """Make a run, or check a submission.

        Raises:
            RunCancelled: ``should_stop`` said so.
            OSError: The trace's folder cannot be made.
            NoIsolation: This machine cannot isolate submissions.
            ClusterError: This machine isolates submissions in another way than expected, or lacks Go.
        """
        if self._isolation and task.mode.isolate:
            _require_isolation(self._isolation)
        if self._isolation and (task.graded or task.implementation.endswith(".go")):
            _require_go()
        if task.passed_runs:
            check = check_messages(task, task.passed_runs, task.hidden, self._should_stop, calm=task.calm)
            return GradingOutcome(task=task, found=check.found, unjudged=check.obstacle)
        outcome = self._make(task)
        if outcome.refusal is not Refusal.UNFINISHED:
            return outcome
        outcome = self._make(task)
        if outcome.refusal is Refusal.UNFINISHED and (
            problem := machine_problem(Path(tempfile.gettempdir()))
        ):
            return _starved(task, problem)
        return outcome

    def _make(self, task: GradingTask) -> GradingOutcome:
        try:
            if task.test is None:
                self._check(task.implementation, task.mode)
                return GradingOutcome(task=task)
            if task.implementation.endswith(".go"):
                # Build it first if this machine has not: a run that seems slow gets no instrumented rerun.
                self._check(task.implementation, task.mode)
            if task.is_instrumented:
                return GradingOutcome(task=task, result=self._run(task, task.test))
            return self._claimed(task, task.test) or self._judged(task, task.test)
        except ContractError as error:
            found = error.found.partition("\n")[0].strip()
            if found and error.where.rpartition(":")[2].isdecimal():  # "raft.py:12", as for a syntax error
                found = f"{error.where}: {found}"
            if error.refusal is Refusal.MISSING_MODULE and not task.implementation.endswith(".py"):
                found = ""  # the message names the module
            return GradingOutcome(
                task=task, refused=str(_for_student(error, task)), refusal=error.refusal, found=found
            )

    def _check(self, spec: str, mode: RunMode) -> None:
        self._child.check(spec, isolate=mode.isolate, replace_persister=mode.replace_persister)

    def _claimed(self, task: GradingTask, test: PlannedTest) -> GradingOutcome | None:
        """Only a pass can be claimed: every lost point, and its evidence, comes from a run in the usual way."""
        if not task.may_claim:
            return None
        result = self._run(task, test, is_claim=True)
        if result.verdict is not Verdict.PASSED:
            return None
        remove_run_folder(task.folder)
        return GradingOutcome(task=task, result=result, is_claim=True)

    def _judged(self, task: GradingTask, test: PlannedTest) -> GradingOutcome:
        result = self._run(task, test)
        tries, unjudged = 1, ""
        if possible_machine_fault(result):
            result, tries = self._run(task, test), 2
            why = possible_machine_fault(result)
            problem = machine_problem(Path(task.folder)) if why else ""
            if why and (problem or result.verdict is Verdict.ERROR):
                unjudged = f"{why}; this happened twice" + (f", and {problem}" if problem else "")
            if result.failure is not None and result.failure.kind == MACHINE_FAULT:
                unjudged = f"{why}; {result.failure.advice}"
        if result.verdict is Verdict.PASSED:
            remove_run_folder(task.folder)
        return GradingOutcome(task=task, result=result, unjudged=unjudged, tries=tries)

    def _run(self, task: GradingTask, test: PlannedTest, *, is_claim: bool = False) -> Result:
        folder = Path(task.folder)
        folder.mkdir(parents=True, exist_ok=True)
        try:
            if failed := task.failed:
                build = self._builds.get(
                    package_of(task), course_mode(task.mode, calm=task.calm), task.graded
                )
                tracer = build.tracer(task.limits, task.hidden)
                return tracer.explain(failed.result, folder.absolute(), self._should_stop, failed.outline)
            if test.lab:
                return run_course_test(
                    task, self._builds, task.graded, task.hidden, self._should_stop, calm=task.calm
                )
            spec = task.implementation if task.is_trial else spec_for(task.implementation, test)
            if test.has_clerks:  # the check of the submission has seen only its Raft
                self._check(spec, task.mode)
        except (MachineFault, OSError) as error:
            if (fault := fault_of(error)) is None:
                raise
            # The traceback leads back to this frame, a cycle that would keep the failed build alive.
            fault.__traceback__ = None
            return as_error(_not_judged(test, task.seed, MACHINE_FAULT, fault.message), fault)
        except ContractError as error:
            if error.refusal is Refusal.UNFINISHED or task.is_first_lab:
                raise
            result = _cannot_run(test, task.seed, _for_student(error, task))
            # go test would download the module, so the staff decides.
            is_open = test.lab and error.refusal is Refusal.MISSING_MODULE
            return replace(result, verdict=Verdict.ERROR) if is_open else result
        request = RunRequest(
            suite=test.suite,
            test=test.id,
            implementation=spec,
            seed=task.seed,
            limits=task.limits,
            trace_file=str(folder / TRACE_FILE),
            mode=task.mode,
            purpose=ForClaim() if is_claim else ForVerdict(),
        )
        result = self._child.run(request, RunInfo(part=test.part, title=test.title, servers=test.servers))
        return self._child.rerun_instrumented(request, result) if task.is_instrumented else result


def _for_student(error: ContractError, task: GradingTask) -> ContractError:
    """A Go module that students download to their own machine does not reach the one that grades."""
    if error.refusal is Refusal.MISSING_MODULE and not task.implementation.endswith(".py"):
        error.advice = VENDOR_IT
    return error


def _require_isolation(wanted: str) -> None:
    isolation = _isolation_of_machine()
    if not isolation.holds:
        raise NoIsolation(isolation.refusal("add --trust"))
    if isolation.level != wanted:
        raise ClusterError(
            "a worker's machine has a different isolation level from this machine\n"
            f"  expected   {wanted}\n"
            f"  observed   {isolation.level}\n"
            "  try        run `raftkit doctor` there: it shows what is missing"
        )


def _require_go() -> None:
    """A worker without Go must not refuse a submission."""
    try:
        find_toolchain()
    except ContractError as error:
        raise ClusterError(
            f"a worker's machine cannot build Go labs: {error.message}\n"
            "  try        run `raftkit doctor` there: it says how to install Go"
        ) from None


@cache
def _isolation_of_machine() -> Isolation:
    with closing(ZygoteClient()) as zygote:  # its own, so that no process stays behind
        return isolation_here(zygote)


def lost_outcome(task: GradingTask) -> GradingOutcome:
    """Return the outcome of a task whose Dask workers died. A lost check proves nothing; the first run repeats it."""
    if task.test is None:
        return GradingOutcome(task=task)
    result = _not_judged(task.test, task.seed, "HarnessFault", LOST)
    return GradingOutcome(task=task, result=result, unjudged=LOST)


def _starved(task: GradingTask, problem: str) -> GradingOutcome:
    """Return the outcome of a task whose loading took too long because of the machine."""
    why = f"loading the implementation did not finish; this happened twice, and {problem}"
    result = None if task.test is None else _not_judged(task.test, task.seed, STARVED, why)
    return GradingOutcome(task=task, result=result, unjudged=why, tries=2)


def _cannot_run(test: PlannedTest, seed: int, error: ContractError) -> Result:
    """The result of a test whose layer is missing or broken. The tests of the other layer still count."""
    failure = Failure(
        kind=CANNOT_RUN,
        summary=error.message,
        expected=error.wanted,
        observed=error.found,
        advice=error.advice,
        details=error.where,
    )
    return replace(
        _not_judged(test, seed, failure.kind, failure.summary), verdict=Verdict.FAILED, failure=failure
    )


def _not_judged(test: PlannedTest, seed: int, kind: str, why: str) -> Result:
    """The result of a run that says nothing about a submission."""
    return Result(
        id=test.id,
        part=test.part,
        title=test.title,
        verdict=Verdict.ERROR,
        seed=seed,
        reason=f"{kind}: {why}",
        servers=test.servers,
        failure=Failure(kind=kind, summary=why),
    )


# Whether a verdict says something about the submission, or about the machine that ran it.
#
# Every command makes an error of a run that the machine has ended (``raftkit.runner.judging.machine_check``). A grade
# needs more care: a limit on real time may also have struck because the machine was slow. Limits on virtual time follow
# from the seed, and so does processor time that was really spent. A doubtful run is made a second time. If that ends no
# better, it counts only where the machine is found in good health.

FREE_BYTES = 64 << 20
"""Disk space and memory that a host in good health has left."""
PROBE_CPU_SECONDS = 0.03
STARVED_FACTOR = 5.0
"""Wall clock in times of the processor's: from here on a host is starved."""


def possible_machine_fault(result: Result) -> str:
    """Return why the machine may have caused this result; empty if only the submission can have."""
    failure = result.failure
    kind = failure.kind if failure else ""
    if result.verdict is Verdict.ERROR:
        return result.reason or kind
    if result.verdict is Verdict.BUSY and kind == "Hung":
        return result.reason
    if kind == "CpuLimit" and result.wall_seconds > STARVED_FACTOR * result.cpu_seconds:
        return result.reason
    return ""


def machine_problem(folder: Path) -> str:
    """Say what is wrong with this host now, as seen from a folder that is written to; empty when it is well."""
    return _disk(folder) or _disk(Path(tempfile.gettempdir())) or _memory() or _processor()


def _disk(folder: Path) -> str:
    try:
        free = shutil.disk_usage(folder).free
    except OSError as error:
        return f"{folder} cannot be checked: {error.strerror}"
    return f"the disk is full: {free >> 20} MiB are left in {folder}" if free < FREE_BYTES else ""


def _memory() -> str:
    available = available_memory_bytes()
    has_run_out = available is not None and available < FREE_BYTES
    return f"memory has run out: {(available or 0) >> 20} MiB are left" if has_run_out else ""


def _processor() -> str:
    """Use a little processor time, and measure how much real time that takes."""
    wall, cpu = time.perf_counter(), time.thread_time()
    while (burned := time.thread_time() - cpu) < PROBE_CPU_SECONDS:
        pass
    factor = (time.perf_counter() - wall) / burned
    load = f" ({os.getloadavg()[0]:.0f} programs want to run)" if hasattr(os, "getloadavg") else ""
    return (
        f"the processor is too busy: work takes {factor:.0f} times as long{load}"
        if factor > STARVED_FACTOR
        else ""
    )
