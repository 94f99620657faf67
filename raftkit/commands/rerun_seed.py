"""Runs the seed of a failure of another simulator version, for ``replay``, ``debug`` and ``shrink``.

The seed gives a different run today, so no event is compared, and nothing is written into the stored folder. If the new
run does not pass, it is stored as a session of its own. All commands can then open it like any failure of today.
"""

import shutil
import tempfile
from collections import Counter
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from raftkit.errors import NoSuchRun
from raftkit.model import Result
from raftkit.report.ending import CommandEnding, Counts
from raftkit.report.files.json_report import encode_test, json_report
from raftkit.report.reported_result import ReportedResult, repeat_command
from raftkit.report.screen.terminal import say
from raftkit.runner.repeating.recipe import Recipe, recipe
from raftkit.runner.repeating.tested_source import implementation
from raftkit.runner.setup.find_test import find_test, scope_for
from raftkit.sessions.batch.record.result_writer import (
    case_folder,
    repeat_gotest,
    write_run_folder,
    write_timeline,
)
from raftkit.sessions.gotest.replay import run_in_folder
from raftkit.sessions.options import run_options
from raftkit.sessions.saved.history import RUN_FILE, SavedRun
from raftkit.sessions.saved.replay import ReplayPlan, plan_replay, run_in_new_child
from raftkit.sessions.saved.replay_text import new_run_lines, new_run_notes
from raftkit.sessions.saved.store import hide_from_git
from raftkit.sessions.saved.test_names import test_name
from raftkit.support.files import AtomicFile
from raftkit.support.paths import TRACE_FILE, new_run_folder
from raftkit.support.processes.scratch_folder import ScratchFolder
from raftkit.support.run_names import run_argument, runs_folders


def rerun_seed(
    stored: SavedRun, impl: str | None, *, no_isolate: bool = False, shows_code: bool = False
) -> SavedRun | None:
    """Make the new run, and print how it ends. Return it if it fails in the same way as the stored one.

    Raises:
        RaftkitError: The seed cannot be run, or the new run cannot be stored.
    """
    plan = plan_replay(stored, impl, no_isolate=no_isolate, as_new_run=True, allows_gotest=True)
    say(new_run_notes(plan))

    session = _make_session_folder(plan.request.seed)
    folder = session / case_folder(plan.request.test, plan.request.seed)
    is_kept = False
    try:
        made_of = _recipe(plan)
        result = _run(plan, made_of, folder)
        if not result.verdict.is_fine:
            _store(folder, ReportedResult(result=result, repeat=_repeat_command(plan)), made_of)
            is_kept = True
    finally:
        if not is_kept:
            shutil.rmtree(session, ignore_errors=True)

    say(new_run_lines(plan, result, run_argument(session, folder.name), shows_code=shows_code))
    return SavedRun(session, folder.name) if plan.kept.fails_like(result) else None


def _make_session_folder(seed: int) -> Path:
    """The new session does not become ``last``: the user may go on with the other failures of the stored one."""
    runs = runs_folders()[0]
    folder = new_run_folder(seed, runs)
    try:
        folder.mkdir(parents=True)
    except OSError:  # another user's folder, or a full disk
        return Path(tempfile.mkdtemp(prefix="raftkit-replay-"))
    hide_from_git(runs.parent)
    return folder.resolve()


def _recipe(plan: ReplayPlan) -> Recipe:
    request = plan.request
    tests = [] if plan.package else [find_test(request)]
    tested = implementation(plan.named, request.implementation, scope_for(request.mode, tests))
    return recipe(tested, request.suite, request.seed, request.limits, request.mode)


def _run(plan: ReplayPlan, made_of: Recipe, folder: Path) -> Result:
    if plan.package:
        with closing(ScratchFolder()) as scratch:
            return run_in_folder(plan.package, plan.kept, made_of, scratch.path, folder)
    folder.mkdir()
    request = replace(plan.request, trace_file=str(folder / TRACE_FILE))
    return run_in_new_child(request, plan.about, finds_line=True)


def _repeat_command(plan: ReplayPlan) -> str:
    request = plan.request
    if not request.suite:
        return repeat_gotest(request.test, plan.named, request.seed, request.limits, request.mode)
    options = run_options(request.limits, request.mode)
    return repeat_command([test_name(request.suite, request.test)], plan.named, request.seed, options)


def _store(folder: Path, record: ReportedResult, made_of: Recipe) -> None:
    result = record.result
    counts = Counts.of(Counter([result.verdict]), excused=0, missing=0)
    report = json_report(
        implementation=made_of.implementation.named,
        seeds=[result.seed],
        ending=CommandEnding(counts=counts),
        wall_seconds=result.wall_seconds,
        results=[result],
        tests=[encode_test(record)],
    )
    try:
        write_run_folder(folder, result, made_of, record.repeat)
        AtomicFile(folder.parent / RUN_FILE).write(report)
    except OSError as error:
        raise NoSuchRun(f"the new run cannot be stored in {folder}: {error.strerror}") from None
    write_timeline(folder)
