"""``raftkit test --watch``: a process that has imported everything, and forks a session after each save.

This process never runs a test or loads the implementation. So each session begins as a fresh start would.
"""

import importlib
from contextlib import closing
from dataclasses import replace
from functools import partial
from pathlib import Path

from raftkit.commands.test.last_failed import lasting_names, options_to_repeat
from raftkit.commands.test.options import Options
from raftkit.commands.test.pytest_run import preload_modules
from raftkit.commands.test.selection import Selection, select_tests, suite_path
from raftkit.commands.test.session import run_session
from raftkit.contract import locate, shown_name, title_of
from raftkit.runner.setup.find_test import scope_for
from raftkit.sessions.batch.saved_files import SavedFiles, WatchedFiles
from raftkit.sessions.batch.watch import Watch
from raftkit.sessions.batch.workers.cores_and_signals import interrupt_on_signals
from raftkit.sessions.open_failures import FailedRuns
from raftkit.suite import load_suite
from raftkit.support.exit_codes import Exit
from raftkit.support.output_files import remove_reports
from raftkit.support.paths import impls_dir

SESSION_MODULES = (
    "_pytest.helpconfig",
    "_pytest.skipping",
    "rich.live",
    "raftkit.explain.failure",
    "raftkit.explain.instrumented.conclusion",
    "raftkit.explain.instrumented.facts",
    "raftkit.explain.instrumented.recorded_changes",
    "raftkit.report.timeline",
    "raftkit.runner.side_runs.instrumented_rerun",
)
"""What each session would import again. Most saves end with a failure, so the explainer is among them."""


def watch(options: Options) -> int:
    """Run the tests after each save, until Ctrl-C.

    Raises:
        RaftkitError: At the beginning, a name means no test or implementation.
    """
    selection = select_tests(options)
    if not selection.tests:
        return run_session(options)  # it says why
    if title_of(selection.implementation) == shown_name(selection.implementation):
        # If the file is missing for a moment, the reference must not take its place.
        options = replace(options, implementation=selection.implementation)
    watched_files = _watched_files(selection, options)
    with interrupt_on_signals(), closing(SavedFiles(watched_files)) as saves:
        _preload(selection, options)
        saves.wait()
        Watch("test", watched_files.spec, options.mode, partial(_run_round, options), saves).run()
    return Exit.INTERRUPTED


def _preload(selection: Selection, options: Options) -> None:
    """Do once what each session would otherwise do again."""
    preload_modules(jobs=options.jobs or 2)  # without -j, a session may choose several workers
    for module in SESSION_MODULES:
        importlib.import_module(module)
    for path in {suite_path(test) for test in selection.tests}:
        load_suite(path)  # it keeps what it has parsed


def _watched_files(selection: Selection, options: Options) -> WatchedFiles:
    location = locate(selection.implementation, impls=impls_dir())
    suites = {str(Path(test.suite).absolute()) for test in selection.tests}
    return WatchedFiles(location.spec, scope_for(options.mode, selection.tests), tuple(suites))


def _run_round(options: Options, repeat: FailedRuns | None) -> int:
    """Run the earlier failures in ``repeat``, or all tests if it is None."""
    remove_reports(options.json, options.junit)
    if repeat is None:
        return run_session(options)
    repeat = repeat.among(lasting_names(select_tests(options).tests))
    if not repeat.failed:
        return Exit.NOTHING
    repeat_options = options_to_repeat(repeat, options)
    return run_session(replace(repeat_options, limits=options.limits, is_watching=True))
