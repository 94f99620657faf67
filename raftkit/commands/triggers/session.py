"""Finds out what the defects of a run need, after their failures are shown and stored.

There is no search for a defect that fails a test of the course, or the same check as another defect, and none under
``--last-failed`` or in the repeats of ``--watch``. For tests of ``reads`` and ``members``, the result says nothing
about points.

A command searches only with a share of its work, which is counted in events. So one that repeats a single run does not
search at all. A search that this share has cut short is *open*, and ``raftkit why`` makes it in full.
"""

import os
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from pathlib import Path

import msgspec

from raftkit.commands.shrink.candidate_check import FailureKey, ShrinkTarget, TreeRunner, failure_key
from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.session import sound_for
from raftkit.commands.shrink.suite_tree import isolate_test
from raftkit.commands.triggers.repeats import START_EVENTS, Repeats, dearest_repeat
from raftkit.commands.triggers.search import NeedsSearch
from raftkit.errors import NoSuchRun, RaftkitError
from raftkit.model import DISK, DiskModel, Result, is_storm
from raftkit.report.defects import Defect
from raftkit.report.failure.needs import NEEDS_FILE, OPEN_SEARCH_FILE
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.child.client import RunCancelled
from raftkit.runner.setup.find_test import find_test
from raftkit.sessions.after_verdict import after_verdict
from raftkit.sessions.batch.workers.cores_and_signals import cores
from raftkit.sessions.chaos import TEST
from raftkit.sessions.course_tests import has_course_test
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.instrumented_rerun import is_in_place, result_to_repeat
from raftkit.sessions.saved.replay import ReplayPlan, plan_replay
from raftkit.suite import Test
from raftkit.support.files import AtomicFile

BOUND_VARIABLE, USUAL_EVENTS = "RAFTKIT_NEEDS_EVENTS", 100_000
"""The events of all runs for one defect: some 35 storms."""
SHARE_OF_WORK = 5
"""The searches of a command take at most one part in so many of its work, unless the user has set the bound."""
SEARCH = "the search for a defect's trigger"
LONGEST_RUN = 6_000
"""Events, unless the failure itself had more than half as many. Most storms are shorter."""
SECONDS_AN_EVENT = 0.002
"""A search that is slower than this is given up, and reports nothing. The reference is ten times as fast."""
MOST_DEFECTS = 3
MOST_JOBS = 4
"""Each run depends on those shortly before it, so more jobs would only make runs that are not used."""


@dataclass(frozen=True, slots=True)
class _Storm:
    """A failed storm that a report shows."""

    result: Result
    folder: Path
    plan: ReplayPlan
    test: Test
    longest: int
    """The events after which a repeat is ended."""


class _OpenSearch(msgspec.Struct, frozen=True):
    """How the failures of the defect look, and those of the others. Only the command that found them knows that."""

    own: frozenset[FailureKey]
    others: frozenset[FailureKey]


def find_needs(
    run: Path,
    defects: Sequence[Defect],
    jobs: int | None,
    warn: Callable[[str], None],
    *,
    runs: int,
    events: int,
) -> None:
    """Search for the first defects that only storms have found, and store each result in its failure's folder.

    Args:
        run: The folder that has those of the failures.
        defects: All defects of that run.
        runs: How many runs the command has made.
        events: Those of all these runs.
    """
    with after_verdict(SEARCH, warn):
        if not (bound := _bound()):
            return
        # All are noted first, so that `why` can also make those searches that Ctrl-C keeps from beginning.
        searches = _open_searches(run, defects)
        work_left = (runs * START_EVENTS + events) // SHARE_OF_WORK
        for storm, search in searches:
            allowed = bound
            if not os.environ.get(BOUND_VARIABLE):
                # The last run may begin just below the bound.
                allowed = min(bound, work_left - dearest_repeat(storm.longest))
            if allowed > 0:
                work_left -= _search(storm, search, jobs, allowed, is_last_try=allowed == bound)


def complete_search(saved: SavedRun, warn: Callable[[str], None]) -> None:
    """Make the open search for a saved failure, unless the implementation has changed since."""
    with after_verdict(SEARCH, warn):
        folder = saved.path / saved.case
        search = msgspec.json.decode((folder / OPEN_SEARCH_FILE).read_bytes(), type=_OpenSearch)
        bound = _bound()
        storm = _storm_of(saved)
        # A folder that has been moved may come from another person, and its result names the code to run.
        if bound and storm and is_in_place(storm.plan.kept, folder) and os.access(folder, os.W_OK):
            _search(storm, search, None, bound, is_last_try=True)


def _bound() -> int:
    text = os.environ.get(BOUND_VARIABLE) or str(USUAL_EVENTS)
    if not text.isdecimal():
        raise RaftkitError(
            f"{BOUND_VARIABLE} must be a whole number, such as {USUAL_EVENTS}, but it is `{text}`"
        )
    return int(text)


def _open_searches(run: Path, defects: Sequence[Defect]) -> list[tuple[_Storm, _OpenSearch]]:
    """Return the searches that these defects need, and note each in the folder of its failure."""
    storms = [
        (defect, storm)
        for defect in filter(_is_only_in_storms, defects)
        if (storm := _storm_of(SavedRun(run, defect.shown.folder)))
    ]
    searches = []
    for defect, storm in storms[:MOST_DEFECTS]:
        if (storm.folder / NEEDS_FILE).exists():  # a batch was continued
            continue
        implementation = storm.plan.request.implementation
        others = _keys([other for other in defects if other is not defect], implementation)
        # Repeats are not instrumented, so they cannot tell two defects apart that fail the same check.
        if failure_key(storm.result, implementation) in others:
            continue
        search = _OpenSearch(own=_keys([defect], implementation) - others, others=others)
        AtomicFile(storm.folder / OPEN_SEARCH_FILE).write(msgspec.json.encode(search))
        searches.append((storm, search))
    return searches


def _is_only_in_storms(defect: Defect) -> bool:
    results = (record.result for record in (*defect.records, *defect.likely))
    return bool(defect.shown.folder) and not (has_course_test(results) or defect.is_inconclusive)


def _storm_of(saved: SavedRun) -> _Storm | None:
    """A scripted scenario is left out: its title says what it does, and its steps depend on each other."""
    try:
        plan, trace = plan_replay(saved), saved.trace
    except NoSuchRun:  # it was not stored, or cannot be repeated
        return None
    if plan.changes or plan.kept.may_never_end:
        return None
    test = find_test(plan.request)
    if not (test.drawn or is_storm(test.part, test.id) or test.id == TEST):
        return None
    longest = max(LONGEST_RUN, 2 * trace.read_bytes().count(b"\n"))
    return _Storm(result_to_repeat(plan.kept, trace), saved.path / saved.case, plan, test, longest)


def _search(storm: _Storm, search: _OpenSearch, jobs: int | None, events: int, *, is_last_try: bool) -> int:
    """Store what the search has found, and return the events that it has used."""
    request = storm.plan.request
    tree = isolate_test(storm.test, request.seed)
    ends_at = time.monotonic() + max(events, USUAL_EVENTS) * SECONDS_AN_EVENT
    with (
        closing(TreeRunner(min(jobs or cores(), MOST_JOBS), lambda: time.monotonic() > ends_at)) as runner,
        closing(open_screen()) as screen,
    ):
        screen.live(
            lambda: f"finding out what triggers a defect: {runner.runs} runs so far; Ctrl-C skips this"
        )
        repeats = Repeats(
            runner,
            ShrinkTarget(request=request, named=storm.plan.named, sound=sound_for(request)),
            own=search.own,
            others=search.others,
            events=events,
            longest=storm.longest,
        )
        needs = None
        with suppress(RunCancelled):
            needs = NeedsSearch(
                repeats,
                Candidate(tree=tree, seed=request.seed, result=storm.result),
                thread="goroutine" if request.location.language.is_package else "thread",
                is_like_course=_is_like_course(storm),
            ).run()
    if needs:
        AtomicFile(storm.folder / NEEDS_FILE).write_value(msgspec.to_builtins(needs))
    if is_last_try or not repeats.has_reached_bound:
        (storm.folder / OPEN_SEARCH_FILE).unlink(missing_ok=True)
    return repeats.used_events


def _keys(defects: Sequence[Defect], implementation: str) -> frozenset[FailureKey]:
    results = (record.result for defect in defects for record in defect.records)
    return frozenset(key for result in results if (key := failure_key(result, implementation)))


def _is_like_course(storm: _Storm) -> bool:
    """The course's labs have no optional parts, no files of their own, no clocks of another speed, and no latency."""
    test, mode = storm.test, storm.plan.request.mode
    has_optional_part = bool(test.needs) or test.voters is not None
    tests_files = test.part == DISK or test.disk_in(mode) is not DiskModel.KILL
    return not has_optional_part and not tests_files and mode.clock_factor == 1 and mode.latency is None
