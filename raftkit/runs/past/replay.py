"""Runs a saved failure again, with the recorded suite, seed, limits and mode, and with today's implementation."""

import shlex
import tempfile
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path

from raftkit.errors import NoSuchRun
from raftkit.model import TOTAL_LIMIT, Clock, Result, Verdict
from raftkit.report.other_simulator import both_versions
from raftkit.report.trace_diff import FirstDifference, compare
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.repeating.recipe import (
    SUITE_COPY,
    Recipe,
    SavedFailure,
    load_failure,
    use_recorded_go,
)
from raftkit.runner.repeating.tested_source import (
    Implementation,
    find_location,
    text_digest,
)
from raftkit.runner.request import GO_TEST_REMARKS, RunRequest
from raftkit.runs.past.history import SavedRun
from raftkit.support.paths import TRACE_FILE, relative_path
from raftkit.support.run_names import current_folder, run_argument
from raftkit.trace import TestEnded
from raftkit.trace.prose import QUOTES_VALUES


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplayPlan:
    """A failure, ready to be run again.

    Attributes:
        named: The implementation, as the user named it.
        request: The run, without a trace.
        changes: What is not as it was, one sentence each.
        has_other_go: Whether the Go of that run is missing. Then a pass proves nothing.
    """

    kept: SavedFailure
    named: str
    request: RunRequest
    changes: list[str]
    has_other_go: bool = False

    @property
    def is_of_finding(self) -> bool:
        """Whether a checked or slow run has failed. Few seeds may show its mistake, and any edit changes which."""
        mode, is_gotest = self.request.mode, not self.request.suite
        return bool(mode.sought_step) or (is_gotest and (mode.checks_rules or bool(mode.condition)))

    @property
    def about(self) -> RunInfo:
        """What a result says of the test when its child no longer can."""
        return RunInfo(part=self.kept.part, title=self.kept.title, servers=self.kept.servers)

    def without_isolation(self) -> "ReplayPlan":
        """Return the plan for a user who trusts the code."""
        mode = replace(self.request.mode, isolate=False)
        return replace(self, request=replace(self.request, mode=mode))


def plan_replay(run: SavedRun, *, named: str = "", spec: str = "", as_new_run: bool = False) -> ReplayPlan:
    """Look up a failure.

    Args:
        run: The failure, or a run whose first failure is meant.
        named: Another implementation to run it with, as the user named it.
        spec: The same, absolute.
        as_new_run: As for :func:`replayable_recipe`.

    Raises:
        NoSuchRun: There is no failure, or too little is known of it.
    """
    folder = run.path / run.selected_test
    kept = load_failure(folder)
    if kept.recipe is not None and not kept.recipe.suite:
        raise NoSuchRun(
            f"{kept.id} is one of the lab's own tests, and raftkit cannot change or stop their steps",
            advice=f"`raftkit replay {shlex.quote(relative_path(str(folder)))}` reruns it unchanged",
        )
    recipe = replayable_recipe(kept, folder, as_new_run=as_new_run)
    tested = Implementation(named=named, spec=spec) if spec else recipe.implementation
    changes = changes_for_replay(kept, named if spec else "")
    other_go = [] if as_new_run else use_recorded_go(recipe.implementation, spec)
    changes += other_go
    request = RunRequest(
        suite=str(_suite(recipe, folder, changes)),
        test=kept.id,
        implementation=tested.spec,
        seed=recipe.seed,
        limits=recipe.limits,
        mode=recipe.mode,
        asks_go_test=kept.kind in GO_TEST_REMARKS,
    )
    if not spec:
        # A new run stores this name along with the current folder, which may not be that of the old session.
        is_named_elsewhere = as_new_run and kept.started_in not in ("", current_folder())
        named = tested.spec if is_named_elsewhere else tested.named
    return ReplayPlan(kept=kept, named=named, request=request, changes=changes, has_other_go=bool(other_go))


def replayable_recipe(kept: SavedFailure, folder: Path, *, as_new_run: bool = False) -> Recipe:
    """Return what a failure follows from.

    Every second run of a stored failure gets its recipe here, so none can pass for a run of another simulator version.

    Args:
        as_new_run: Whether the caller takes the run for a new one, and stores it elsewhere. Then any version will do.

    Raises:
        NoSuchRun: That is not known, or does not repeat the failure.
    """
    if kept.recipe is None:
        raise NoSuchRun(
            f"{folder.name} lacks the data that a replay needs",
            advice=kept.repeat,
        )
    if kept.kind == TOTAL_LIMIT:
        raise NoSuchRun(
            f"{kept.id} itself did not fail: the total time limit was reached",
            advice=kept.repeat,
        )
    if kept.recipe.mode.clock is Clock.REAL:
        raise NoSuchRun(
            f"{kept.id} ran in real time, so raftkit cannot repeat this run exactly; you can only run the test again",
            advice=kept.repeat,
        )
    if as_new_run:
        return replace(kept.recipe, mode=kept.recipe.mode.for_new_run())
    if kept.is_of_other_simulator:
        raise NoSuchRun(
            f"{kept.id} ran with {both_versions(kept.recipe.mode.schedule)}",
            advice=f"`raftkit replay {run_argument(folder.parent, folder.name)}` makes a new run of its seed",
        )
    return kept.recipe


def changes_for_replay(kept: SavedFailure, other_implementation: str) -> list[str]:
    """Say how the code of a replay differs from that of the failure.

    Raises:
        NoSuchRun: The implementation is gone.
    """
    assert kept.recipe is not None
    if other_implementation:
        return [f"this is another implementation: {other_implementation}"]
    if kept.is_of_other_simulator:
        # That release may have recorded other files, and the run differs whether or not they have changed.
        _refuse_missing(kept.recipe.implementation)
        return []
    return changes_since(kept.recipe.implementation)


def _refuse_missing(tested: Implementation) -> None:
    if find_location(tested.spec) is None:
        raise NoSuchRun(
            f"the implementation is no longer there: {tested.spec}",
            advice="add --impl and its new path",
        )


def changes_since(tested: Implementation, since: str = "the failure") -> list[str]:
    """Say which files have changed since a run.

    Raises:
        NoSuchRun: The implementation is gone.
    """
    _refuse_missing(tested)
    changed = tested.changed_files
    if not changed:
        return []
    others = f" and {len(changed) - 3} more files" if len(changed) > 3 else ""
    return [
        f"{', '.join(changed[:3])}{others} {'has' if len(changed) == 1 else 'have'} changed since {since}"
    ]


def _suite(recipe: Recipe, folder: Path, changes: list[str]) -> Path:
    """The suite as it was: where it still lies, or else the copy."""
    there, copy = Path(recipe.suite), folder / SUITE_COPY
    if text_digest(there) == recipe.suite_digest:
        return there
    if text_digest(copy) != recipe.suite_digest:
        raise NoSuchRun(
            f"{there} has changed or is missing, and its copy beside the trace is missing or damaged"
        )
    what = "has changed since the failure" if there.is_file() else "is missing"
    changes.append(f"{there.name} {what}: raftkit uses the saved copy")
    return copy


REPLAY_FILE = "replay.jsonl"
"""The trace of the last replay, beside the one that was recorded."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Replay(ReplayPlan):
    """A failure that was run again. Its ``request`` names the new trace.

    Attributes:
        result: The new result.
        trace: The recorded trace.
        parting: The first difference between the two traces, or None.
    """

    result: Result
    trace: Path
    parting: FirstDifference | None

    @property
    def is_repeated(self) -> bool:
        """Whether all events and the verdict are the same."""
        return self.parting is None and self.result.verdict.value == self.kept.verdict

    @property
    def passes_now(self) -> bool:
        """Whether a test that did not pass has passed after a change."""
        had_passed = self.kept.verdict == Verdict.PASSED.value
        return (
            bool(self.changes)
            and not self.has_other_go
            and self.result.verdict is Verdict.PASSED
            and not had_passed
        )

    @property
    def may_have_missed_finding(self) -> bool:
        """Whether the run of a finding went another way before its wrong step. Then a pass does not show a fix."""
        if not self.is_of_finding or self.parting is None or self.parting.is_in_logs:
            return False
        failure = self.kept.failure
        moment = failure.code.moment if failure and failure.code else None
        wrong_ns = moment.at_ns if moment else failure.any_evidence.rule_broken_ns if failure else None
        next_events = (*self.parting.first[:1], *self.parting.second[:1])
        return wrong_ns is None or any(event.at_ns < wrong_ns for event in next_events)

    @property
    def is_judged_earlier(self) -> bool:
        """Whether the same code did the same, and a check now fails the test before it ended at that time."""
        next_event = next(iter(self.parting.second), None) if self.parting else None
        return (
            not self.changes and isinstance(next_event, TestEnded) and self.result.verdict is Verdict.FAILED
        )


def replay(
    run: SavedRun,
    *,
    implementation_named: str = "",
    spec: str = "",
    unlocked: bool = False,
) -> Replay:
    """Run a failure again.

    Args:
        run: The failure, or a run whose first failure is meant.
        implementation_named: Another implementation to run it with, as the user named it.
        spec: The same, absolute.
        unlocked: Whether a run that was isolated may now run without isolation.

    Raises:
        NoSuchRun: There is no failure, or too little is known of it.
        ContractError: The implementation cannot be plugged in any more.
    """
    trace = run.trace
    failure = plan_replay(run, named=implementation_named, spec=spec)
    if unlocked:
        failure = failure.without_isolation()
    request = replace(failure.request, trace_file=str(replay_file(run.path / run.selected_test)))
    return compared(replace(failure, request=request), run_and_examine(request, failure.about), trace)


def compared(failure: ReplayPlan, result: Result, trace: Path) -> Replay:
    """Compare the result of a plan with the recorded trace."""
    return Replay(
        kept=failure.kept,
        named=failure.named,
        request=failure.request,
        result=result,
        trace=trace,
        parting=first_difference(trace, failure.kept.trace_digest, result),
        changes=failure.changes,
        has_other_go=failure.has_other_go,
    )


def run_and_examine(request: RunRequest, about: RunInfo) -> Result:
    """Make a run in a runner child of its own, and find the line if it fails."""
    with closing(RunnerClient()) as child:
        child.start()
        spec = child.check(
            request.implementation,
            isolate=request.mode.isolate,
            replace_persister=request.mode.replace_persister,
        )
        request = replace(request, implementation=spec)
        return child.examine(request, child.run(request, about))


def replay_file(folder: Path, name: str = REPLAY_FILE) -> Path:
    """Return where the trace of a replay is written."""
    path = folder / name
    try:
        path.touch()
    except OSError:  # another user's folder, or a full disk
        return Path(tempfile.mkdtemp(prefix="raftkit-replay-")) / TRACE_FILE
    return path


def first_difference(trace: Path, digest: str, now: Result) -> FirstDifference | None:
    """Return the first difference between a run and a recorded one, or None.

    A test that was ended from outside (it hung, it used too much memory) has no digest. It ended at a
    moment of real time, so that only what both traces have can be compared.
    """
    quotes_values = now.failure is not None and now.failure.kind == QUOTES_VALUES
    if digest and digest == now.trace_digest and not quotes_values:
        return None
    parting = compare(trace, now.trace_file)
    was_cut = not (digest and now.trace_digest)
    ends_early = parting is not None and not (parting.first and parting.second)
    return None if was_cut and ends_early else parting
