"""A session with pdb. The test runs in this process."""

from dataclasses import replace
from pathlib import Path

from raftkit.commands.debug.first_screen import PDB_COMMANDS, show_failure, show_notes, show_stop
from raftkit.commands.debug.searches import DebugOptions, StopSearch, searches_for
from raftkit.errors import RaftkitError
from raftkit.model import Result, Verdict
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.instruments.debugger import Breakpoints, TimeDebugger
from raftkit.runner.instruments.line_visits import LineStop, Visit
from raftkit.runner.instruments.missed_saves import MissedSaves
from raftkit.runner.request import ForDebugger, RunRequest
from raftkit.sessions.saved.replay import Replay, ReplayPlan, replay_file
from raftkit.sessions.saved.replay_text import show_replay
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import TRACE_FILE


def debug_python(replay: ReplayPlan, stored: Path, options: DebugOptions) -> Exit:
    """Debug the failure in the folder ``stored``."""
    show_failure(replay)
    # A dry run finds out which tries a copy excuses, so that the debugger stops only in the one that counts.
    missed_saves = MissedSaves()
    if options.names_a_stop:
        breakpoints = options.breakpoints(replay.kept)
        if not (replay.kept.may_never_end or replay.changes):
            _run_under(TimeDebugger(Breakpoints(), is_dry_run=True), replay.request, missed_saves)
        show_stop("", PDB_COMMANDS, is_reported_run=True)
    else:
        searches = searches_for(replay.kept, stored / TRACE_FILE, options)
        breakpoints = _reported_stop(replay, searches, missed_saves)
    request = replace(replay.request, trace_file=str(replay_file(stored)))
    debugger = TimeDebugger(breakpoints)
    result = _run_under(debugger, request, missed_saves)
    if result is None:
        return Exit.INTERRUPTED
    if not debugger.has_stopped:
        show_notes("the test ended before it reached the breakpoint")
    if _lacks_last_checks(result, replay):
        show_notes(
            "the debugger skips the checks at the end of a test, so this verdict is from a run without the debugger"
        )
        result = run_and_explain(request)
    return show_replay(Replay.of(replay, result, stored / TRACE_FILE), open_screen(), may_be_brief=False)


def _run_under(debugger: TimeDebugger, request: RunRequest, missed_saves: MissedSaves) -> Result | None:
    debugged = replace(request, purpose=ForDebugger(debugger))
    return debugger.run(lambda: run_and_explain(debugged, missed_saves=missed_saves))


def _lacks_last_checks(result: Result, replay: ReplayPlan) -> bool:
    """Whether a debugged run may have passed only because it asks no copy of a server what it has saved."""
    return result.verdict is Verdict.PASSED and replay.kept.verdict != Verdict.PASSED


def _reported_stop(replay: ReplayPlan, searches: list[StopSearch], missed_saves: MissedSaves) -> Breakpoints:
    """Make the dry run, and say where the next run will stop."""
    if replay.kept.may_never_end:  # so there must be no dry run: this process has no watchdog
        before = next(each for each in searches if not each.file)
        show_stop(
            "This is shortly before the run hung or died.", PDB_COMMANDS, is_reported_run=not replay.changes
        )
        return Breakpoints(at_ns=before.at_ns, server=before.server)
    first = searches[0]
    line = LineStop(first.file, first.line, sought=Visit(first.at_ns, first.server)) if first.file else None
    counter = TimeDebugger(Breakpoints(line=line), is_dry_run=True)
    result = _run_under(counter, replay.request, missed_saves)
    if result is not None and _lacks_last_checks(result, replay):
        result = run_and_explain(replay.request)
    is_same = result is not None and result.trace_digest == replay.kept.trace_digest
    if not is_same:
        show_notes(
            "this run differs from the recorded one; to see where, run the same command with `replay` "
            "instead of `debug`"
        )
    for search in searches:
        visits = counter.visits if search.file else counter.steps
        if (index := choose_visit(search, visits)) is not None:
            show_stop(search.reason, PDB_COMMANDS, is_reported_run=is_same and not replay.changes)
            if line and search.file:
                return Breakpoints(line=replace(line, visit=index + 1))
            return Breakpoints(at_ns=visits[index].at_ns, server=visits[index].server)
    where = "" if searches[-1].server is None else f" on S{searches[-1].server}"
    raise RaftkitError(f"there is nowhere to stop: no thread of your code runs{where} in this test")


def choose_visit(search: StopSearch, visits: list[Visit]) -> int | None:
    """Return the index of the visit at which the debugger should stop, or None if the search matches none.

    A visit is one execution of the search's line. If the search has no file, it is each time that a thread goes on in
    the user's code. ``visits`` are in the order of the run. For Go, ``source/probes/dry_run.go`` does the same.
    """
    times = {index: each.at_ns for index, each in enumerate(visits) if search.server in (None, each.server)}
    if not search.looks_back:
        return next((index for index, at_ns in times.items() if at_ns >= search.at_ns), None)
    earlier = [index for index, at_ns in times.items() if at_ns < search.at_ns]
    at_that_time = [index for index, at_ns in times.items() if at_ns == search.at_ns]
    if search.visit:
        # The clock stands still while a thread runs, so a loop visits its lines many times at one moment.
        at_that_time = at_that_time[: search.visit]
    return max(earlier + at_that_time, default=None)
