"""Finds out what the defects of a run need, after their failures are shown and stored.

There is no search for a defect that fails a test of the course, or the same check as another defect, and none under
``--last-failed`` or in the repeats of ``--watch``. For tests of ``reads`` and ``members``, the result says nothing
about points.
"""

import os
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from pathlib import Path

import msgspec

from raftkit.commands.needs.repeats import Repeats
from raftkit.commands.needs.search import NeedsSearch
from raftkit.commands.shrink.candidate_check import FailureKey, ShrinkTarget, failure_key
from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.session import sound_for
from raftkit.commands.shrink.suite_tree import isolate_test
from raftkit.commands.shrink.tree_runner import TreeRunner
from raftkit.errors import NoSuchRun, RaftkitError
from raftkit.model import DISK, DiskModel, Verdict, is_storm
from raftkit.report.defects import Defect
from raftkit.report.failure.needs import NEEDS_FILE, Needs
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.child.client import RunCancelled
from raftkit.runner.setup.find_test import find_test
from raftkit.runs.after_verdict import after_verdict
from raftkit.runs.batch.workers.cores_and_signals import cores
from raftkit.runs.chaos import TEST
from raftkit.runs.course_tests import has_course_test
from raftkit.runs.past.history import SavedRun
from raftkit.runs.past.replay import ReplayPlan, plan_replay
from raftkit.suite import Test
from raftkit.support.files import AtomicFile

BOUND_VARIABLE, USUAL_EVENTS = "RAFTKIT_NEEDS_EVENTS", 100_000
"""The events of all runs for one defect: some 35 storms."""
LONGEST_RUN = 6_000
"""Events, unless the failure itself had more than half as many. Most storms are shorter."""
SECONDS_AN_EVENT = 0.002
"""A search that is slower than this is given up, and reports nothing. The reference is ten times as fast."""
MOST_DEFECTS = 3
MOST_JOBS = 4
"""Each run depends on those shortly before it, so more jobs would only make runs that are not used."""


@dataclass(frozen=True, slots=True)
class _Storm:
    """A defect whose report shows a failed storm."""

    defect: Defect
    folder: Path
    trace: Path
    plan: ReplayPlan
    test: Test


def find_needs(run: Path, defects: Sequence[Defect], jobs: int | None, warn: Callable[[str], None]) -> None:
    """Search for the first defects that only storms have found, and store each result in its failure's folder.

    Args:
        run: The folder that has those of the failures.
        defects: All defects of that run.
    """
    with after_verdict("the search for what a defect needs", warn):
        if not (events := _bound()):
            return
        storms = [storm for defect in defects if (storm := _storm_of(run, defect))]
        for storm in storms[:MOST_DEFECTS]:
            if (storm.folder / NEEDS_FILE).exists():  # a batch was continued
                continue
            others = [defect for defect in defects if defect is not storm.defect]
            if needs := _search(storm, others, min(jobs or cores(), MOST_JOBS), events):
                AtomicFile(storm.folder / NEEDS_FILE).write_value(msgspec.to_builtins(needs))


def _bound() -> int:
    text = os.environ.get(BOUND_VARIABLE) or str(USUAL_EVENTS)
    if not text.isdecimal():
        raise RaftkitError(
            f"{BOUND_VARIABLE} must be a whole number, such as {USUAL_EVENTS}, but it is `{text}`"
        )
    return int(text)


def _storm_of(run: Path, defect: Defect) -> _Storm | None:
    """A scripted scenario is left out: its title says what it does, and its steps depend on each other."""
    shown, results = defect.shown, (each.result for each in (*defect.records, *defect.likely))
    if has_course_test(results) or defect.is_inconclusive or not shown.folder:
        return None
    try:
        saved = SavedRun(run, shown.folder)
        plan, trace = plan_replay(saved), saved.trace
    except NoSuchRun:  # it was not stored, or cannot be repeated
        return None
    is_slow_to_repeat = shown.result.verdict is Verdict.BUSY or not plan.kept.trace_digest
    if plan.changes or is_slow_to_repeat:
        return None
    test = find_test(plan.request)
    is_random = test.drawn or is_storm(test.part, test.id) or test.id == TEST
    return _Storm(defect, run / shown.folder, trace, plan, test) if is_random else None


def _search(storm: _Storm, other_defects: Sequence[Defect], jobs: int, events: int) -> Needs | None:
    request, result = storm.plan.request, storm.defect.shown.result
    others = _keys(other_defects, request.implementation)
    # Repeats are not instrumented, so they cannot tell two defects apart that fail the same check.
    if failure_key(result, request.implementation) in others:
        return None
    tree = isolate_test(
        Path(request.suite), request.test, request.mode.schedule, request.seed, find_test(request).servers
    )
    ends_at = time.monotonic() + max(events, USUAL_EVENTS) * SECONDS_AN_EVENT
    with (
        closing(TreeRunner(jobs, lambda: time.monotonic() > ends_at)) as runner,
        closing(open_screen()) as screen,
        suppress(RunCancelled),
    ):
        screen.live(lambda: f"finding out what a defect needs: {runner.runs} runs so far; Ctrl-C skips this")
        repeats = Repeats(
            runner,
            ShrinkTarget(request=request, named=storm.plan.named, sound=sound_for(request)),
            own=_keys([storm.defect], request.implementation) - others,
            others=others,
            events=events,
            longest=max(LONGEST_RUN, 2 * storm.trace.read_bytes().count(b"\n")),
        )
        return NeedsSearch(
            repeats,
            Candidate(tree=tree, seed=request.seed, result=result),
            thread="goroutine" if request.location.language.is_package else "thread",
            is_like_course=_is_like_course(storm),
        ).run()
    return None


def _keys(defects: Sequence[Defect], implementation: str) -> set[FailureKey]:
    results = (record.result for defect in defects for record in defect.records)
    return {key for result in results if (key := failure_key(result, implementation))}


def _is_like_course(storm: _Storm) -> bool:
    """The course's labs have no optional parts, no files of their own, and no clocks of another speed."""
    test, mode = storm.test, storm.plan.request.mode
    has_optional_part = bool(test.needs) or test.voters is not None
    return (
        not has_optional_part and test.part != DISK and mode.disk is DiskModel.KILL and mode.clock_factor == 1
    )
