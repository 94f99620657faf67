"""Makes runs, each in a runner child; where the host may be to blame, twice. A pool makes several at a time.

Another pool, on other machines, is in :mod:`raftkit.grade.execution.dask_pool`.
"""

import contextlib
import shutil
import tempfile
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Protocol

import msgspec

from raftkit.batch.spec import PlannedTest
from raftkit.batch.worker_pool import WorkerPool
from raftkit.errors import ContractError
from raftkit.grade.execution.machine_health import machine_problem, possible_machine_fault
from raftkit.grade.gradebook import STARVED
from raftkit.model import SCHEDULE, Failure, Limits, Result, RunMode, Verdict
from raftkit.past_runs.history import TRACE_FILE
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient, never_cancel
from raftkit.runner.request import RunRequest

# -- One run as plain data, so that it can be made in this process's children or on another machine


class GradingTask(msgspec.Struct, frozen=True, kw_only=True):
    """One run to make; without a test, a look at whether the submission can be plugged in.

    Attributes:
        student: The student's key.
        implementation: Absolute path.
        test: Which test; None for the look.
        seed: Its seed.
        limits: What it may use.
        mode: How it is run; a submission is locked in unless somebody says otherwise.
        folder: Where its trace is written; empty for the look.
    """

    student: str
    implementation: str
    test: PlannedTest | None = None
    seed: int = 0
    limits: Limits = msgspec.field(default_factory=Limits)
    mode: RunMode = RunMode(isolate=True, apart=True, schedule=SCHEDULE)
    folder: str = ""


class GradingOutcome(msgspec.Struct, frozen=True, kw_only=True):
    """What came of a task.

    Attributes:
        task: The task.
        result: How the run ended; None for a look, and for what was refused.
        refused: Why the submission cannot be plugged in; empty when it can.
        unjudged: Why this says nothing about the submission; empty when it does.
        tries: How often it was made.
    """

    task: GradingTask
    result: Result | None = None
    refused: str = ""
    unjudged: str = ""
    tries: int = 1


UNFINISHED = "loading the implementation did not finish"
"""What is said of code that loops at import; and of any on a machine that is too busy."""


class GradingWorker:
    """Keeps one runner child alive; a pool has as many as it makes runs at a time."""

    def __init__(self, should_stop: Callable[[], bool] = never_cancel, *, cwd: Path | None = None) -> None:
        self._child = RunnerClient(should_stop, cwd=cwd)

    def close(self) -> None:
        """End the child."""
        self._child.close()

    def make(self, task: GradingTask) -> GradingOutcome:
        """Make a run, or a look.

        Raises:
            Stopped: ``should_stop`` said so.
            OSError: The trace's folder cannot be made.
        """
        outcome = self._make(task)
        if UNFINISHED not in outcome.refused:
            return outcome
        outcome = self._make(task)
        illness = machine_problem(Path(tempfile.gettempdir())) if UNFINISHED in outcome.refused else ""
        return _starved(task, illness) if illness else outcome

    def _make(self, task: GradingTask) -> GradingOutcome:
        try:
            if task.test is None:
                self._child.check(task.implementation, isolate=task.mode.isolate)
                return GradingOutcome(task=task)
            return self._judged(task, task.test)
        except ContractError as error:
            return GradingOutcome(task=task, refused=str(error))

    def _judged(self, task: GradingTask, test: PlannedTest) -> GradingOutcome:
        result = self._run(task, test)
        tries, unjudged = 1, ""
        if possible_machine_fault(result):
            result, tries = self._run(task, test), 2
            why = possible_machine_fault(result)
            illness = machine_problem(Path(task.folder)) if why else ""
            if why and (illness or result.verdict is Verdict.ERROR):
                unjudged = f"{why}; this happened twice" + (f", and {illness}" if illness else "")
        if result.verdict is Verdict.PASSED:
            with contextlib.suppress(OSError):
                shutil.rmtree(task.folder)
        return GradingOutcome(task=task, result=result, unjudged=unjudged, tries=tries)

    def _run(self, task: GradingTask, test: PlannedTest) -> Result:
        folder = Path(task.folder)
        folder.mkdir(parents=True, exist_ok=True)
        request = RunRequest(
            suite=test.suite,
            test=test.id,
            implementation=task.implementation,
            seed=task.seed,
            limits=task.limits,
            trace_file=str(folder / TRACE_FILE),
            mode=task.mode,
        )
        return self._child.run(request, RunInfo(part=test.part, title=test.title, servers=test.servers))


def _starved(task: GradingTask, illness: str) -> GradingOutcome:
    """Loading took too long, and the machine is to blame: a look says nothing, a run is not judged."""
    why = f"{UNFINISHED}; this happened twice, and {illness}"
    result = None if task.test is None else not_judged(task.test, task.seed, STARVED, why)
    return GradingOutcome(task=task, result=result, unjudged=why, tries=2)


def not_judged(test: PlannedTest, seed: int, kind: str, why: str) -> Result:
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


class Pool(Protocol):
    """Makes runs, in whatever order."""

    def outcomes(self, tasks: Iterable[GradingTask]) -> Iterator[GradingOutcome]:
        """Yield what came of each task, as it comes; ``tasks`` is asked only for what can be begun soon.

        Raises:
            OSError: The host has no room for more.
            RaftkitError: No more runs can be made; what is known counts.
        """
        ...

    def close(self) -> None:
        """End what is under way, at once."""
        ...


class RunnerPool(WorkerPool[GradingWorker]):
    """Runner children of this process, each spoken to by a thread of its own."""

    def __init__(self, jobs: int) -> None:
        super().__init__(jobs, GradingWorker)

    def outcomes(self, tasks: Iterable[GradingTask]) -> Iterator[GradingOutcome]:
        """Yield what came of each task, as it comes."""
        return self.each(tasks, GradingWorker.make)
