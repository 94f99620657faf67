"""Makes the instrumented rerun of a failure that is saved in its folder, and stores what was found there."""

import math
import os
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import Path

import msgspec

from raftkit.errors import NoSuchRun
from raftkit.model import SECOND, Failure, Result, Verdict
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.explaining.rerun_limits import (
    can_be_instrumented,
    has_open_blame,
    with_reason_for_no_line,
)
from raftkit.runner.repeating.recipe import SavedFailure
from raftkit.runner.request import RunRequest
from raftkit.sessions.saved.failure_folder import replace_failure
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.replay import plan_replay
from raftkit.support.paths import RESULT_FILE, TRACE_FILE, states_file


class UninstrumentedFailure:
    """A saved failure that has had no instrumented rerun yet.

    Attributes:
        request: The run that failed.
    """

    def __init__(self, folder: Path, request: RunRequest, result: Result) -> None:
        self._folder = folder
        self.request = request
        self.result = result

    def make(self, child: RunnerClient, seconds: float = math.inf) -> Failure | None:
        """Make the rerun, and return the failure as it is stored now."""
        failure = child.rerun_instrumented(self.request, self.result, seconds).failure
        if failure is not None and failure != self.result.failure:
            with suppress(OSError):
                replace_failure(self._folder, failure)
        return failure

    def make_with_picture(self) -> None:
        """Make the rerun, however long that takes, and draw the failure's picture again."""
        from raftkit.report.timeline import draw_beside  # slow to import

        with closing(RunnerClient()) as child:
            failure = self.make(child)
        if failure != self.result.failure or states_file(self._folder / TRACE_FILE).exists():
            with suppress(OSError):
                draw_beside(self._folder / TRACE_FILE, self._folder / RESULT_FILE)


def find_uninstrumented(run: SavedRun) -> UninstrumentedFailure | None:
    """Return the named failure, if it has had no instrumented rerun and the implementation is as it was.

    A folder that has been moved gets no rerun: it may come from another person, and its result names the
    code to run.
    """
    folder = run.path / run.selected_test
    try:
        trace, plan = run.trace, plan_replay(run)
        kept, recipe = plan.kept, plan.kept.recipe
        verdict = msgspec.convert(kept.verdict, Verdict)
    except (NoSuchRun, msgspec.ValidationError):
        return None
    assert recipe is not None
    if verdict is Verdict.BUSY:
        return (
            None  # an endless loop has its line in its stack, and would take minutes in an instrumented run
        )
    if not is_in_place(kept, folder) or states_file(trace).exists() or not os.access(folder, os.W_OK):
        return None
    result = result_to_repeat(kept, trace)
    request = replace(plan.request, trace_file=str(trace))
    lacks_reason = (
        with_reason_for_no_line(request, result) != result
    )  # an instrumented rerun of it only adds that
    if recipe.implementation.changed_files or not (
        can_be_instrumented(request, result) or has_open_blame(result.failure) or lacks_reason
    ):
        return None
    return UninstrumentedFailure(folder, request, result)


def is_in_place(kept: SavedFailure, folder: Path) -> bool:
    """Whether a result is still in the folder in which it was written."""
    return os.path.isabs(kept.trace_file) and Path(kept.trace_file).is_relative_to(folder)


def result_to_repeat(kept: SavedFailure, trace: Path) -> Result:
    """Return as much of a stored result as a second run of it needs."""
    return Result(
        id=kept.id,
        part=kept.part,
        title=kept.title,
        verdict=Verdict(kept.verdict),
        seed=kept.seed,
        cpu_seconds=kept.cpu_seconds,
        slow_ns=round(kept.slow_seconds * SECOND),
        trace_digest=kept.trace_digest,
        trace_file=str(trace),
        failure=kept.failure,
    )
