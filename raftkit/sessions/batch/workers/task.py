"""One run as plain data, so that a thread of this process or a worker on another machine can make it."""

from typing import Any, Generic, Protocol, TypeVar

import msgspec

from raftkit.errors import Refusal
from raftkit.model import Limits, Result, RunMode, Verdict
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.request import ForFinding, ForVerdict
from raftkit.sessions.batch.plan.extra_runs import FirstRun, FollowUps
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.tally.slowest_agreement import SlowAgreement

KEPT_OF_A_GROUP = 3
"""Traces that are kept of each kind of failure, if only a few are wanted."""


class TaskFiles(msgspec.Struct, frozen=True):
    """The files that another machine needs for a task. Consecutive tasks with equal sources share one copy.

    Attributes:
        implementations: Absolute specs.
        suites: Absolute paths of suites, or of other files. A folder stands for all files in it.
        whole_folders: Whether all files beside an implementation are sent, or only its code.
    """

    implementations: tuple[str, ...] = ()
    suites: tuple[str, ...] = ()
    whole_folders: bool = False

    @classmethod
    def of(cls, spec: BatchSpec) -> "TaskFiles":
        """Return the implementations and the suites of a batch."""
        suites = tuple(dict.fromkeys(test.suite for test in spec.tests if test.suite))
        return cls(tuple(version.spec for version in spec.versions), suites)


class RunTask(msgspec.Struct, frozen=True, kw_only=True):
    """One run to make. A task without a test only checks that the implementation can be loaded.

    Attributes:
        implementation: Absolute spec.
        folder: Where the trace is written. The worker removes this folder if the trace is not needed.
        keep: Which traces are needed; see :class:`~raftkit.sessions.batch.plan.spec.BatchSpec`.
        sources: What a Dask worker needs.
        chunk_size: How many tasks, from this one on, a Dask worker may get in one message.
    """

    implementation: str
    test: PlannedTest | None = None
    seed: int = 0
    limits: Limits = msgspec.field(default_factory=Limits)
    mode: RunMode = msgspec.field(default_factory=RunMode)
    folder: str = ""
    keep: str = "failing"
    sources: TaskFiles = TaskFiles()
    chunk_size: int = 1


class BatchTask(RunTask, frozen=True, kw_only=True):
    """One run of a batch.

    Attributes:
        version: The place of the implementation among those of the batch.
        salt: Which neighbour of the seed; 0 for the seed itself.
        follow_ups: The extra runs that the planner has chosen for this seed, if any.
    """

    version: int = 0
    salt: int = 0
    purpose: ForVerdict | ForFinding = ForVerdict()
    follow_ups: FollowUps | None = None

    def keeps_trace(self, verdict: Verdict) -> bool:
        """Return whether the run leaves a folder, at least until its group has enough. Neighbours are only counted."""
        return not self.salt and (self.keep == "all" or not verdict.is_fine)


TaskT = TypeVar("TaskT", bound=RunTask)


class OutcomeNotes(msgspec.Struct, frozen=True, kw_only=True):
    """What a worker says of a task beside its result.

    Attributes:
        refused: Why the implementation cannot be loaded; empty if it can.
        refusal: The same for programs.
        found: The first line of what the refusal has found.
        unjudged: Why the result says nothing about the implementation; empty if it counts.
        tries: How often the worker made the run.
        memory_mb: The size of the runner child after the run, in MiB; 0 if it was not measured.
        is_claim: Whether the implementation could have forged the result; see ``raftkit.runner.self_reported_runs``.
        first_run: What the planner needs to know of a run of a lab's own test.
        slow_agreement: Of a lab's own test that has passed, if it came near the deadline.
    """

    refused: str = ""
    refusal: Refusal | None = None
    found: str = ""
    unjudged: str = ""
    tries: int = 1
    memory_mb: int = 0
    is_claim: bool = False
    first_run: FirstRun | None = None
    slow_agreement: SlowAgreement | None = None

    def notes(self) -> dict[str, Any]:
        """Return the fields above by name."""
        return {name: getattr(self, name) for name in OutcomeNotes.__struct_fields__}


class TaskOutcome(OutcomeNotes, Generic[TaskT], frozen=True, kw_only=True):
    """How a task ended.

    Attributes:
        result: The run's result; None if the task has no test, was refused, or is lost.
        is_lost: Whether Dask workers died repeatedly while they had only this task.
        broke: What groups a failure with others, if the worker knows more about that than the result says.
        printed: What the test has printed, if that is to be shown.
        checks: What the extra runs of its seed have shown.
    """

    task: TaskT
    result: Result | None = None
    is_lost: bool = False
    broke: FailureSignature | None = None
    printed: str = ""
    checks: tuple[CheckedRun, ...] = ()


class TaskWorker(Protocol[TaskT]):
    """Makes one task at a time, in a runner child of its own.

    A pool creates it with a function that says whether to give up, and on Dask also with the keyword ``cwd``.
    """

    def make(self, task: TaskT) -> TaskOutcome[TaskT]:
        """Make a task.

        Raises:
            RunCancelled: The pool was closed.
            OSError: The task's folder cannot be written.
        """
        ...

    def close(self) -> None:
        """End the runner child."""
        ...
