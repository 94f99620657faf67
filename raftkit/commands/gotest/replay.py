"""``raftkit replay`` for a lab's own test: there is no trace, so the two outputs are compared."""

import os
import shlex
from contextlib import closing, suppress
from dataclasses import replace
from itertools import zip_longest
from pathlib import Path

from raftkit.commands.gotest.go_test_output import without_dump
from raftkit.commands.gotest.labs import find_package, names_a_lab
from raftkit.commands.gotest.select import list_tests, select_tests
from raftkit.commands.gotest.session import build_program, planned_test
from raftkit.commands.gotest.worker import NOT_KEPT, GoTestWorker
from raftkit.errors import NoSuchRun
from raftkit.model import Verdict
from raftkit.model.exit_codes import Exit
from raftkit.report.failure_layout import relative_path
from raftkit.report.lab_output import ending, heading
from raftkit.report.reported_result import next_line
from raftkit.runner.child.client import never_cancel
from raftkit.runner.recipe import load_failure, use_recorded_go
from raftkit.runs.batch.session import say
from raftkit.runs.batch.task import StressTask
from raftkit.runs.options import gotest_options, one_test_limits
from raftkit.runs.past.history import OUTPUT_FILE
from raftkit.runs.past.replay import changes_since, replayable_recipe
from raftkit.support.paths import impls_dir
from raftkit.support.processes.scratch_folder import ScratchFolder
from raftkit.support.text import sanitize_line

REPLAY_FILE = "replay.txt"
"""The output of the last replay, beside the one that was recorded."""
SHOWN_CHARACTERS = 200


def replay_gotest(folder: Path, impl: str | None, *, no_isolate: bool = False) -> int:
    """Run the test of a folder again with its seed, limits and schedule, and return the exit code.

    Args:
        impl: Another copy of the lab; by default the one that ran, as it is now.

    Raises:
        RaftkitError: The run cannot be repeated, or the lab is gone or does not compile.
    """
    kept = load_failure(folder)
    recipe = replayable_recipe(kept, folder)
    if no_isolate:
        recipe = replace(recipe, mode=replace(recipe.mode, isolate=False))
    tested = recipe.implementation
    changes = [f"this is another implementation: {impl}"] if impl else changes_since(tested)
    name = Path(tested.spec).name
    package = find_package(
        impl or tested.spec, impls=impls_dir(), lab=name if impl and names_a_lab(name) else ""
    )
    named = os.path.relpath(package.folder)
    changes += (other_go := use_recorded_go(tested, str(package.folder)))
    say([(sanitize_line(f"raftkit: {named}   {kept.id}, seed {kept.seed}"), "bold")])
    say((f"note: {sanitize_line(change)}", "") for change in changes)
    with closing(ScratchFolder()) as scratch:
        program = build_program(package, recipe, scratch.path)
        (test,) = select_tests(list_tests(program), [kept.id], package)
        task = StressTask(
            implementation=str(package.folder),
            test=planned_test(test, package),
            seed=recipe.seed,
            limits=recipe.limits,
            mode=recipe.mode,
            folder=str(scratch.path / "replay"),
            keep="all",
        )
        result = GoTestWorker(package, program, never_cancel).make(task).result
        assert result is not None
        before, now = _read(folder / OUTPUT_FILE), _read(Path(task.folder, OUTPUT_FILE))
    difference = _first_difference(*(without_dump(text).replace(NOT_KEPT, "") for text in (before, now)))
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
    if changes and not other_go and result.verdict is Verdict.PASSED and kept.verdict != Verdict.PASSED:
        again = [
            "gotest",
            test,
            "--impl",
            named,
            *gotest_options(one_test_limits(recipe.limits), recipe.mode),
            "-n",
            "100",
        ]
        say(
            [
                (next_line("other seeds", again), ""),
                (f"PASSES NOW  {test} passes with seed {kept.seed}", "bold green"),
            ]
        )
    else:
        why = "" if changes else "  your files have not changed: does the lab read files, or print addresses?"
        say([(f"NOT REPEATED{why}", "bold red")])
    return Exit.FAILED


def _read(file: Path) -> str:
    try:
        return file.read_text("utf-8", "replace")
    except OSError as error:
        raise NoSuchRun(f"{file} cannot be read: {error.strerror}") from None


def _first_difference(before: str, now: str) -> list[str]:
    """The first line that differs, in both outputs; nothing if they are the same."""
    pairs = zip_longest(before.split("\n"), now.split("\n"), fillvalue="(the output ends)")
    for number, (first, second) in enumerate(pairs, 1):
        if first != second:
            shown = (f"  before  {first[:SHOWN_CHARACTERS]}", f"  now     {second[:SHOWN_CHARACTERS]}")
            return [f"line {number} of the output differs", *shown]
    return []
