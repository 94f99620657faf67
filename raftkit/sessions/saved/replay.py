"""Runs a stored run again, with the recorded suite, seed, limits and mode, and with today's implementation.

Every command that does so takes the same steps: ``plan_replay`` looks the run up and refuses one that cannot be
repeated, ``run_in_new_child`` makes it, and ``Replay`` compares it with the stored trace. Searches with many runs give
the plan's request to their own pool. One of a Go lab's own tests is made by ``raftkit/sessions/gotest/replay.py``.
"""

import os
import shlex
import tempfile
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Self

from raftkit.contract import locate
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
from raftkit.runner.request import GO_TEST_WARNINGS, RunRequest
from raftkit.sessions.saved.history import SavedRun
from raftkit.support.paths import TRACE_FILE, impls_dir, relative_path
from raftkit.support.run_names import current_folder, run_argument
from raftkit.trace import TestEnded
from raftkit.trace.prose import QUOTES_VALUES

if TYPE_CHECKING:
    from raftkit.runner.gotest.build import Package


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplayPlan:
    """A failure, ready to be run again.

    Attributes:
        named: The implementation, as the user named it.
        request: The run, without a trace.
        changes: What is not as it was, one sentence each.
        has_other_go: Whether the Go of that run is missing. Then a pass proves nothing.
        package: The Go package, if this is one of the lab's own tests. The request then has no suite.
    """

    kept: SavedFailure
    named: str
    request: RunRequest
    changes: list[str]
    has_other_go: bool = False
    package: "Package | None" = None

    @property
    def is_of_finding(self) -> bool:
        """Whether a checked or slow run has failed. Few seeds may show its mistake, and any edit changes which."""
        mode, is_gotest = self.request.mode, not self.request.suite
        return bool(mode.sought_step) or (is_gotest and (mode.checks_rules or bool(mode.condition)))

    @property
    def about(self) -> RunInfo:
        """What a result says of the test when its child no longer can."""
        return RunInfo(part=self.kept.part, title=self.kept.title, servers=self.kept.servers)

    def passes_now(self, result: Result) -> bool:
        """Whether a test that did not pass has passed after a change."""
        had_passed = self.kept.verdict == Verdict.PASSED
        has_passed = result.verdict is Verdict.PASSED
        return bool(self.changes) and not self.has_other_go and has_passed and not had_passed


def plan_replay(
    run: SavedRun,
    impl: str | None = None,
    *,
    no_isolate: bool = False,
    as_new_run: bool = False,
    allows_gotest: bool = False,
) -> ReplayPlan:
    """Look up a failure.

    Args:
        run: The failure, or a run whose first failure is meant.
        impl: Another implementation to run it with, as the user named it.
        no_isolate: Whether a run that was isolated may now run without isolation, because the user trusts the code.
        as_new_run: Whether the caller takes the run for a new one, and stores it elsewhere. Then any simulator
            version will do.
        allows_gotest: Whether the caller can run one of the lab's own tests.

    Raises:
        NoSuchRun: There is no failure, or too little is known of it.
        ContractError: There is no such implementation.
    """
    folder = run.path / run.selected_test
    is_gotest = allows_gotest and run.is_gotest(run.selected_test)
    spec = locate(impl, impls=impls_dir()).spec if impl and not is_gotest else ""
    kept = load_failure(folder)
    if kept.recipe is not None and not kept.recipe.suite and not is_gotest:
        raise NoSuchRun(
            f"{kept.id} is one of the lab's own tests, and raftkit cannot change or stop their steps",
            advice=f"`raftkit replay {shlex.quote(relative_path(str(folder)))}` reruns it unchanged",
        )
    recipe = _replayable_recipe(kept, folder, as_new_run=as_new_run)
    tested = recipe.implementation
    changes = _changes_for_replay(kept, tested, impl)

    package = None
    named = impl or tested.named
    if is_gotest:
        package = find_stored_package(tested, impl)
        spec = str(package.folder)
        named = os.path.relpath(spec)
    elif as_new_run and not impl and kept.started_in not in ("", current_folder()):
        # A new run stores this name along with the current folder, which is not that of the old session.
        named = tested.spec

    other_go = [] if as_new_run else use_recorded_go(tested, spec)
    changes += other_go
    request = RunRequest(
        suite="" if is_gotest else str(_suite(recipe, folder, changes)),
        test=kept.id,
        implementation=spec or tested.spec,
        seed=recipe.seed,
        limits=recipe.limits,
        mode=replace(recipe.mode, isolate=recipe.mode.isolate and not no_isolate),
        asks_go_test=kept.kind in GO_TEST_WARNINGS,
    )
    return ReplayPlan(
        kept=kept, named=named, request=request, changes=changes, has_other_go=bool(other_go), package=package
    )


def find_stored_package(tested: Implementation, impl: str | None = None) -> "Package":
    """Return the Go package of a stored run: in the lab ``impl``, or else in the lab that ran."""
    from raftkit.runner.gotest.labs import find_package, names_a_lab  # slow to import

    name = Path(tested.spec).name
    return find_package(
        impl or tested.spec, impls=impls_dir(), lab=name if impl and names_a_lab(name) else ""
    )


def _replayable_recipe(kept: SavedFailure, folder: Path, *, as_new_run: bool) -> Recipe:
    """Return what a failure follows from.

    Every second run of a stored failure gets its recipe here, so none can pass for a run of another simulator version.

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


def _changes_for_replay(
    kept: SavedFailure, tested: Implementation, other_implementation: str | None
) -> list[str]:
    """Say how the code of a replay differs from that of the failure.

    Raises:
        NoSuchRun: The implementation is gone.
    """
    if other_implementation:
        return [f"this is another implementation: {other_implementation}"]
    if kept.is_of_other_simulator:
        # That release may have recorded other files, and the run differs whether or not they have changed.
        _refuse_missing(tested)
        return []
    return changes_since(tested)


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
class Replay:
    """A failure that was run again.

    Attributes:
        result: The new result.
        trace: The recorded trace.
        parting: The first difference between the two traces, or None.
    """

    plan: ReplayPlan
    result: Result
    trace: Path
    parting: FirstDifference | None

    @classmethod
    def of(cls, plan: ReplayPlan, result: Result, trace: Path) -> Self:
        """Compare the result of a plan with the recorded trace."""
        parting = first_difference(trace, plan.kept.trace_digest, result)
        return cls(plan=plan, result=result, trace=trace, parting=parting)

    @property
    def is_repeated(self) -> bool:
        """Whether all events and the verdict are the same."""
        return self.parting is None and self.result.verdict.value == self.plan.kept.verdict

    @property
    def may_have_missed_finding(self) -> bool:
        """Whether the run of a finding went another way before its violation. Then a pass does not show a fix."""
        if not self.plan.is_of_finding or self.parting is None or self.parting.is_in_logs:
            return False
        failure = self.plan.kept.failure
        moment = failure.code.moment if failure and failure.code else None
        wrong_ns = moment.at_ns if moment else failure.any_evidence.rule_broken_ns if failure else None
        next_events = (*self.parting.first[:1], *self.parting.second[:1])
        return wrong_ns is None or any(event.at_ns < wrong_ns for event in next_events)

    @property
    def is_judged_earlier(self) -> bool:
        """Whether the same code did the same, and a check now fails the test before it ended at that time."""
        next_event = next(iter(self.parting.second), None) if self.parting else None
        has_failed = self.result.verdict is Verdict.FAILED
        return not self.plan.changes and isinstance(next_event, TestEnded) and has_failed


def replay_suite(run: SavedRun, impl: str | None, *, no_isolate: bool) -> Replay:
    """Run the failure of a suite's test again, and compare it with its trace.

    Raises:
        NoSuchRun: There is no failure, or too little is known of it.
        ContractError: The implementation cannot be plugged in any more.
    """
    trace = run.trace
    plan = plan_replay(run, impl, no_isolate=no_isolate)
    request = replace(plan.request, trace_file=str(replay_file(run.path / run.selected_test)))
    return Replay.of(plan, run_in_new_child(request, plan.about, finds_line=True), trace)


def run_in_new_child(request: RunRequest, about: RunInfo, *, finds_line: bool = False) -> Result:
    """Make a run in a runner child of its own. With ``finds_line``, a failure also gets its instrumented run.

    Raises:
        ContractError: The implementation cannot be plugged in any more.
    """
    with closing(RunnerClient()) as child:
        child.start()
        spec = child.check(
            request.implementation,
            isolate=request.mode.isolate,
            replace_persister=request.mode.replace_persister,
        )
        request = replace(request, implementation=spec)
        result = child.run(request, about)
        return child.rerun_instrumented(request, result) if finds_line else result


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
