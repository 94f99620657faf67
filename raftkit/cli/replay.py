"""``raftkit replay`` and ``raftkit diff``: run a failure again; hold two traces side by side."""

from __future__ import annotations

from typing import Annotated

import typer

from raftkit.cli.completion import complete_runs
from raftkit.cli.debug import (
    ReplayOptions,
    open_debugger,
)
from raftkit.cli.default_failure import RUN_FORMS, FailedRun, choose_failure
from raftkit.cli.naming import answer_about_run
from raftkit.cli.option_groups import with_option_groups
from raftkit.cli.options import JOBS_NAMES, parse_jobs, parse_option, refuse_with
from raftkit.cli.tracing import is_of_other_simulator, new_failure_for, trace_if_needed
from raftkit.report.screen.terminal import open_screen, print_text
from raftkit.sessions.batch.workers.cores_and_signals import interrupt_on_signals
from raftkit.support.exit_codes import Exit


@with_option_groups()
def replay(
    shared: ReplayOptions,
    run: FailedRun = None,
    when_decided: Annotated[
        bool,
        typer.Option(
            "--when-decided",
            help="Python only. Also find the moment at which the failure became almost certain. This runs the "
            "test about 150 times.",
        ),
    ] = False,
    jobs: Annotated[
        str,
        typer.Option(
            *JOBS_NAMES,
            metavar="N",
            help="With --when-decided: how many tests to run in parallel. Default: one per core, at most 4.",
        ),
    ] = "",
) -> int:
    """Run a failure again with its seed, limits and suite, and compare every event.

    If an event differs, raftkit shows the first difference, and the exit code is 1. If another simulator version has
    stored the failure, raftkit makes a new run of its seed, and compares only the kind of failure.
    """
    from raftkit.sessions.saved.lookup import find_run
    from raftkit.sessions.saved.replay import replay_suite
    from raftkit.sessions.saved.replay_text import show_replay

    if jobs and not when_decided:
        raise typer.BadParameter("this option works only with --when-decided", param_hint="--jobs")
    if shared.break_at is not None or shared.break_on or shared.break_before_failure:
        if when_decided:
            refuse_with("--when-decided", "a debugger")
        return open_debugger(run, shared.for_debugger())
    workers = parse_option("--jobs", parse_jobs, jobs)
    run = choose_failure(run).name
    answer_about_run(run)
    found = find_run(run)
    impl = shared.impl
    with interrupt_on_signals():
        if is_of_other_simulator(found):
            if not when_decided:
                from raftkit.commands.rerun_seed import rerun_seed

                new_failure = rerun_seed(found, impl, no_isolate=shared.no_isolate, shows_code=True)
                return Exit.PASSED if new_failure else Exit.FAILED
            found, impl = new_failure_for("--when-decided", found, impl, no_isolate=shared.no_isolate), None

        if when_decided:
            from raftkit.commands.when_decided.session import replay_and_search

            return replay_and_search(found, impl, workers, no_isolate=shared.no_isolate)
        if found.is_gotest(found.selected_test):
            from raftkit.sessions.gotest.replay import replay_gotest

            return replay_gotest(found, impl, no_isolate=shared.no_isolate)
        return show_replay(replay_suite(found, impl, no_isolate=shared.no_isolate), open_screen())


def diff(
    first: Annotated[
        str,
        typer.Argument(
            metavar="RUN",
            autocompletion=complete_runs,
            help=f"{RUN_FORMS} or a trace file.",
        ),
    ],
    second: Annotated[
        str,
        typer.Argument(
            metavar="OTHER",
            autocompletion=complete_runs,
            help="The session, run or trace file to compare with RUN.",
        ),
    ],
) -> int:
    """Show the first event that differs between two runs. If one does, the exit code is 1."""
    from raftkit.report.trace_diff import compare, describe_difference
    from raftkit.sessions.saved.lookup import find_trace
    from raftkit.sessions.saved.replay_text import difference_lines

    for run in (first, second):
        trace_if_needed(run)
    parting = compare(find_trace(first), find_trace(second))
    if parting is None:
        print_text("both runs are the same")
        return Exit.PASSED
    for line in difference_lines(describe_difference(parting)):
        print_text(line)
    if "schedule" in parting.chosen:
        print_text(
            "these runs have different simulator versions, so even the same seed may give different events"
        )
    elif parting.chosen.keys() & {"test", "seed", "servers"}:
        print_text(
            "runs with different settings always differ: compare two runs of the same test with the same seed"
        )
    return Exit.FAILED
