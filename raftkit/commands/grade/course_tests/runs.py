"""One run of a course's test in a graded copy: in virtual time, or in real time if that cannot judge it."""

import threading
from collections.abc import Callable
from copy import copy
from dataclasses import dataclass, replace
from pathlib import Path
from typing import ClassVar

from raftkit.contract import go_module
from raftkit.course.go.text import files_of_tests
from raftkit.errors import ContractError, MachineFault
from raftkit.model import Clock, Failure, Limits, Result, RunMode, Verdict
from raftkit.runner.gotest.build import BuiltProgram, Package, build_tests, daemons_of
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.tracing.tracer import Tracer
from raftkit.sessions.batch.workers.task import BatchTask, RunTask
from raftkit.sessions.gotest.worker import GoTestWorker
from raftkit.support.processes.scratch_folder import ScratchFolder

NEEDS_TRUST = "the servers must run as real processes, which the sandbox forbids: grade with --trust-go"


def course_mode(mode: RunMode, clock: Clock = Clock.VIRTUAL, *, calm: bool = True) -> RunMode:
    """Return how the course's tests run in a grading. Nothing but their own verdict counts.

    The settings that only raftkit's suites know get their defaults, because ``gotest`` has no option for them.
    """
    return replace(
        mode,
        apart=False,
        holds_calls=True,
        replace_persister=False,
        fail_on_remarks=False,
        clock=clock,
        calm=calm and clock is Clock.VIRTUAL,
    )


def package_of(task: RunTask) -> Package:
    """Return the lab of a task, whose ``implementation`` is a folder in a graded copy."""
    folder = Path(task.implementation)
    return Package(folder, *go_module(files_of_tests(folder)[0]))


def run_course_test(
    task: RunTask,
    builds: "CourseBuilds",
    digest: str,
    hidden: tuple[str, ...],
    should_stop: Callable[[], bool],
    *,
    calm: bool = True,
) -> Result:
    """Make a run; ``task.implementation`` is the lab's folder in the graded copy with this digest.

    Args:
        calm: Whether no goroutine is delayed.

    Raises:
        ContractError: The lab does not compile.
        MachineFault: The machine cannot build it.
        RunCancelled: ``should_stop`` said so.
    """
    package = package_of(task)

    def run(mode: RunMode) -> Result:
        build = builds.get(package, mode, digest)
        # A lab that never waits burns a core for as long as the test takes, also under go test.
        limits = replace(task.limits, cpu_seconds=float("inf")) if mode.clock is Clock.REAL else task.limits
        program = GoTestProgram(build.program(), mode.clock, limits, mode.isolate, hidden)
        one = BatchTask(
            implementation="", test=task.test, seed=task.seed, limits=limits, mode=mode, folder=task.folder
        )
        result = GoTestWorker(package, program, should_stop).make(one).result
        assert result is not None
        return result

    first = run(course_mode(task.mode, calm=calm))
    is_slow = first.failure is not None and first.failure.kind == "CpuLimit"
    if first.verdict not in (Verdict.NOT_APPLICABLE, Verdict.BUSY) and not is_slow:
        return first
    if task.mode.isolate and daemons_of(package, isolate=True):
        failure = Failure(kind="HarnessFault", summary=NEEDS_TRUST, observed=first.reason)
        return replace(first, verdict=Verdict.ERROR, reason=NEEDS_TRUST, failure=failure)
    real = run(course_mode(task.mode, Clock.REAL))
    return replace(real, cpu_seconds=first.cpu_seconds + real.cpu_seconds)


@dataclass(frozen=True, slots=True)
class GradedFailure:
    """A failed run, and the outline of its output. These tell any machine whether a tapped run is the same."""

    result: Result
    outline: str


class _Build:
    """A program that the first of several threads builds. It is removed when no worker holds it."""

    def __init__(self, package: Package, mode: RunMode) -> None:
        self._package, self._mode = package, mode
        self._building = threading.Lock()
        self._made: BuiltProgram | ContractError | MachineFault | None = None
        self._tracers: dict[GoTestProgram, Tracer] = {}
        self._scratch = ScratchFolder()
        self.holders = 0

    def remove(self) -> None:
        self._scratch.close()

    def program(self) -> BuiltProgram:
        with self._building:
            if self._made is None:
                try:
                    self._made = build_tests(
                        self._package, self._mode, self._scratch.path.resolve(), reuse=False
                    )
                except (ContractError, MachineFault) as error:
                    self._made = error
        if not isinstance(self._made, BuiltProgram):
            raise copy(self._made)  # several threads raise it, and each adds to its traceback
        return self._made

    def tracer(self, limits: Limits, hidden: tuple[str, ...]) -> Tracer:
        """All failures of a lab share one program with taps. They do not need the one without, so that is not built."""
        unbuilt = BuiltProgram(self._scratch.path.resolve() / "tests")
        program = GoTestProgram(unbuilt, self._mode.clock, limits, self._mode.isolate, hidden)
        tracer = Tracer(self._package, program, self._mode, shows_source=False)
        return self._tracers.setdefault(program, tracer)


_BuildKey = tuple[Package, RunMode, str]


class CourseBuilds:
    """The builds that one worker holds: those of the submission that it works on. Workers share equal builds.

    Runs are made student after student, so a build is removed as soon as the last worker has moved on.
    """

    _shared: ClassVar[dict[_BuildKey, _Build]] = {}
    _sharing = threading.Lock()

    def __init__(self) -> None:
        self._digest = ""
        self._held: dict[_BuildKey, _Build] = {}

    def get(self, package: Package, mode: RunMode, digest: str) -> _Build:
        """Return the build of a lab in the graded copy with this digest."""
        if digest != self._digest:
            self.clear()
            self._digest = digest
        key = package, mode, digest
        if key not in self._held:
            with self._sharing:
                if key not in self._shared:
                    self._shared[key] = _Build(package, mode)
                self._held[key] = self._shared[key]
                self._held[key].holders += 1
        return self._held[key]

    def clear(self) -> None:
        """Give up all builds, and remove those that no other worker holds."""
        with self._sharing:
            while self._held:
                key, build = self._held.popitem()
                build.holders -= 1
                if not build.holders:
                    self._shared.pop(key).remove()
