"""Runs a saved run of a lab's own test again: for ``raftkit replay``, or to give it the trace that it lacks."""

import os
import shlex
import shutil
from contextlib import closing, suppress
from dataclasses import replace
from itertools import zip_longest
from pathlib import Path

import msgspec

from raftkit.errors import NoSuchRun
from raftkit.model import Clock, Result, Verdict
from raftkit.report.other_simulator import both_versions
from raftkit.report.screen.lab_output import ending, heading
from raftkit.report.screen.terminal import open_screen, print_error, say
from raftkit.runner.child.client import never_cancel
from raftkit.runner.child.watchdog import harness_limits
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.go_test_output import without_dump
from raftkit.runner.gotest.select import list_tests, select_tests
from raftkit.runner.gotest.single_run import NOT_KEPT
from raftkit.runner.gotest.traceable import can_be_traced
from raftkit.runner.gotest.tracing.tracer import Tracer
from raftkit.runner.repeating.recipe import Recipe, SavedFailure, load_failure, use_recorded_go
from raftkit.sessions.batch.record.result_writer import write_run_folder, write_timeline
from raftkit.sessions.batch.workers.task import BatchTask
from raftkit.sessions.gotest.extra_run_worker import ExtraRunWorker
from raftkit.sessions.gotest.preparation import build_program, planned_test
from raftkit.sessions.gotest.worker import GoTestWorker
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.replay import (
    Replay,
    changes_since,
    find_stored_package,
    plan_replay,
    replay_file,
)
from raftkit.sessions.saved.replay_text import (
    UNCHANGED,
    other_seeds_line,
    passing_lines,
    show_replay,
)
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import OUTPUT_FILE, TRACE_FILE, relative_path
from raftkit.support.processes.scratch_folder import ScratchFolder
from raftkit.support.text import sanitize_line
from raftkit.trace import TestBegan, TraceError, read_trace

REPLAY_FILE = "replay.txt"
"""The output of the last replay, beside the one that was recorded."""
SHOWN_CHARACTERS = 200
AGAIN = "again"


def replay_gotest(run: SavedRun, impl: str | None, *, no_isolate: bool) -> Exit:
    """Run a stored test again with its seed, limits and mode, print how that ends, and return the exit code.

    Raises:
        RaftkitError: The run cannot be repeated, or the lab is gone or does not compile.
    """
    folder = run.path / run.selected_test
    plan = plan_replay(run, impl, no_isolate=no_isolate, allows_gotest=True)
    kept, named, changes = plan.kept, plan.named, plan.changes
    assert plan.package is not None
    assert kept.recipe is not None
    recipe = replace(kept.recipe, mode=plan.request.mode)
    with closing(ScratchFolder()) as scratch:
        result, tracer = _run_again(plan.package, kept, recipe, scratch.path, recorded=_first_event(folder))
        if (folder / TRACE_FILE).is_file() and (result.verdict is Verdict.PASSED or can_be_traced(result)):
            result = tracer.explain(result, scratch.path / AGAIN, never_cancel)
        if result.trace_file:
            result = replace(result, trace_file=str(shutil.copyfile(result.trace_file, replay_file(folder))))
            return show_replay(Replay.of(plan, result, folder / TRACE_FILE), open_screen())
        before = read_saved_output(folder / OUTPUT_FILE)
        now = read_saved_output(scratch.path / AGAIN / OUTPUT_FILE)
    say([(sanitize_line(f"raftkit: {named}   {kept.id}, seed {kept.seed}"), "bold")])
    say((f"note: {sanitize_line(change)}", "") for change in changes)
    difference = _first_difference(before, now)
    say([(heading(result.part, result.title), ""), (ending(result), "")])
    if not difference and (result.verdict.value, result.reason) == (kept.verdict, kept.reason):
        logs = shlex.join(["raftkit", "logs", relative_path(str(folder))])
        say([(f"    {sanitize_line(result.reason)}", ""), ("", "")])
        say([(f"REPEATED  the same output: {sanitize_line(logs)}", "bold green")])
        return Exit.PASSED
    say([(f"    was: {sanitize_line(kept.reason or kept.verdict)}", "")])
    say([(f"    now: {sanitize_line(result.reason) or 'passed'}", ""), ("", "")])
    with suppress(OSError):
        (folder / REPLAY_FILE).write_text(now, "utf-8")
        difference += [f"more: {shlex.join(['raftkit', 'logs', relative_path(str(folder / REPLAY_FILE))])}"]
    say((sanitize_line(line), "") for line in difference)
    if plan.passes_now(result):
        say([(other_seeds_line(plan), ""), *passing_lines(kept, is_other_run=plan.is_of_finding)])
    else:
        why = "" if changes else f"  {UNCHANGED}: does the lab read files, or print addresses?"
        say([(f"NOT REPEATED{why}", "bold red")])
    return Exit.FAILED


def trace_saved(folder: Path) -> None:
    """Add the trace and the cause to a saved run that has neither yet, if its lab is as it was.

    A folder that has been moved is left alone: it may come from another person, and its result names the code to run.
    """
    kept, trace = load_failure(folder), folder.absolute() / TRACE_FILE
    is_open = (
        kept.trace_file
        and os.path.realpath(kept.trace_file) == os.path.realpath(trace)
        and not trace.exists()
    )
    recipe = kept.recipe
    if not (is_open and recipe and recipe.mode.clock is Clock.VIRTUAL and os.access(folder, os.W_OK)):
        return
    if kept.is_of_other_simulator:
        changes = [f"it ran with {both_versions(recipe.mode.schedule)}"]
    else:
        changes = changes_since(recipe.implementation) or use_recorded_go(recipe.implementation)
    if changes:
        print_error(sanitize_line(f"note: {kept.id} is not run again for its trace: {changes[0]}"))
        return
    with closing(ScratchFolder()) as scratch:
        result = run_traced(kept, recipe, scratch.path, trace.parent)
    if (result.verdict.value, result.reason) == (kept.verdict, kept.reason):
        with suppress(OSError):
            write_run_folder(folder, result, recipe, kept.repeat)
            write_timeline(folder)


def run_traced(kept: SavedFailure, recipe: Recipe, scratch: Path, folder: Path | None = None) -> Result:
    """Make a run again, and then trace it: into the folder that has its first output, or else below ``scratch``."""
    result, tracer = _run_again(find_stored_package(recipe.implementation), kept, recipe, scratch)
    with closing(open_screen()) as screen:
        screen.live(lambda: f"running {sanitize_line(kept.id)} again, for its trace")
        return tracer.explain(result, folder or scratch / AGAIN, never_cancel)


def run_in_folder(
    package: Package, kept: SavedFailure, recipe: Recipe, scratch: Path, folder: Path
) -> Result:
    """Make a new run with a stored run's test. Its output goes into ``folder``, and so does the trace of a failure."""
    result, tracer = _run_again(package, kept, recipe, scratch, folder=folder)
    return tracer.explain(result, folder, never_cancel) if can_be_traced(result) else result


def _run_again(
    package: Package,
    kept: SavedFailure,
    recipe: Recipe,
    scratch: Path,
    *,
    folder: Path | None = None,
    recorded: TestBegan | None = None,
) -> tuple[Result, Tracer]:
    """Make the run. Without a ``folder``, it gets one in ``scratch``."""
    program = build_program(package, recipe, scratch)
    (test,) = select_tests(list_tests(program), [kept.id], package)
    task = BatchTask(
        implementation=str(package.folder),
        test=msgspec.structs.replace(planned_test(test, package), part=kept.part),  # a rubric names its own
        seed=recipe.seed,
        limits=recipe.limits,
        mode=recipe.mode,
        folder=str(folder or scratch / AGAIN),
        keep="all",
    )
    result = ExtraRunWorker(GoTestWorker(package, program, never_cancel)).make(task).result
    assert result is not None
    where = failure.where if (failure := kept.failure) else None  # the trace of a grading quotes no test
    return result, Tracer(
        package,
        program,
        recipe.mode,
        shows_source=not where or bool(where.step),
        recorded=recorded,
        limits=harness_limits(recipe.limits),
    )


def _first_event(folder: Path) -> TestBegan | None:
    with suppress(TraceError):
        return next((each for each in read_trace(folder / TRACE_FILE) if type(each) is TestBegan), None)
    return None


def read_saved_output(file: Path) -> str:
    """Return what a test has printed, with its own line ends."""
    try:
        return file.read_bytes().decode("utf-8", "replace")
    except OSError as error:
        raise NoSuchRun(f"{file} cannot be read: {error.strerror}") from None


def _first_difference(before: str, now: str) -> list[str]:
    """The first line that differs, in both outputs; nothing if they are the same."""
    before, now = (without_dump(text).replace(NOT_KEPT, "") for text in (before, now))
    pairs = zip_longest(before.split("\n"), now.split("\n"), fillvalue="(the output ends)")
    for number, (first, second) in enumerate(pairs, 1):
        if first != second:
            shown = (f"  before  {first[:SHOWN_CHARACTERS]}", f"  now     {second[:SHOWN_CHARACTERS]}")
            return [f"line {number} of the output differs", *shown]
    return []
