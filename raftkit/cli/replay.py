"""``raftkit replay`` and ``raftkit diff``: run a failure again; hold two traces side by side."""

from __future__ import annotations

import shlex
from typing import TYPE_CHECKING, Annotated

import typer

from raftkit.cli.completion import complete_runs
from raftkit.cli.naming import answer_about_run
from raftkit.cli.options import parse_jobs, parse_option
from raftkit.exit_codes import Exit
from raftkit.report.terminal import print_text

if TYPE_CHECKING:
    from collections.abc import Callable

    from raftkit.past_runs.replay import Replay
    from raftkit.report.trace_diff import DifferenceText
    from raftkit.runner.debugger import TimeDebugger
    from raftkit.runner.recipe import SavedFailure

_Line = tuple[str, str]
"""A text and its style."""


def replay(
    run: Annotated[
        str,
        typer.Argument(
            metavar="RUN",
            autocompletion=complete_runs,
            help="A run ('last' or the beginning of its id), a test of a run (<run>/<test>-<seed>), or a "
            "failure's folder. Default: the first failure of the last run.",
            show_default=False,
        ),
    ] = "last",
    impl: Annotated[
        str | None,
        typer.Option(
            metavar="SPEC", help="Test another implementation. Default: the implementation that failed."
        ),
    ] = None,
    no_isolate: Annotated[
        bool,
        typer.Option(
            "--no-isolate",
            help="Do not isolate the code, even if it was isolated before. Use this option only for code "
            "that you trust.",
        ),
    ] = False,
    break_at: Annotated[
        str | None,
        typer.Option(
            metavar="TIME",
            help="Open pdb at this virtual time, such as 2.310s. Virtual time stops while pdb is open.",
        ),
    ] = None,
    break_on: Annotated[
        list[str] | None,
        typer.Option(
            metavar="WHAT",
            help="Open pdb at a log line ('VOTE server=2 term=4') or when a handler begins ('append_entries "
            "server=0').",
        ),
    ] = None,
    break_before_failure: Annotated[
        bool,
        typer.Option("--break-before-failure", help="Open pdb 200 ms before the failure, in virtual time."),
    ] = False,
    server: Annotated[
        int | None,
        typer.Option(
            metavar="N", help="With --break-at or --break-before-failure: stop in the code of this server."
        ),
    ] = None,
    when_decided: Annotated[
        bool,
        typer.Option(
            "--when-decided",
            help="Also find the moment at which the failure became almost certain. For this search, "
            "raftkit runs the test about 150 times. The option works only for Python.",
        ),
    ] = False,
    jobs: Annotated[
        str,
        typer.Option(
            "--jobs",
            "-j",
            metavar="N",
            help="With --when-decided: how many tests to run at the same time. Default: one for each "
            "core, but at most 4.",
        ),
    ] = "",
) -> int:
    """Run a failure again with its seed, limits and suite, and compare every event.

    The exit code is 0 if all events are the same. Otherwise it is 1, and raftkit shows the first difference.
    """
    from raftkit.batch.cores_and_signals import interrupt_on_signals
    from raftkit.contract import locate
    from raftkit.past_runs.lookup import find_run
    from raftkit.past_runs.replay import replay as run_again
    from raftkit.paths import impls_dir
    from raftkit.report.terminal import open_screen

    debugger_for = None
    if break_at is not None or break_on or break_before_failure:
        if when_decided:
            raise typer.BadParameter("this option does not work with a debugger", param_hint="--when-decided")
        debugger_for = _debugger_maker(break_at, break_on or [], break_before_failure, server)
    if jobs and not when_decided:
        raise typer.BadParameter("this option works only with --when-decided", param_hint="--jobs")
    workers = parse_option("--jobs", parse_jobs, jobs)
    answer_about_run(run)
    found, plan = find_run(run), None
    if debugger_for is None and not when_decided and found.is_gotest(found.selected_test):
        from raftkit.gotest.replay import replay_gotest

        with interrupt_on_signals():
            return replay_gotest(found.path / found.selected_test, impl)
    spec = locate(impl, impls=impls_dir()).spec if impl else ""
    if when_decided:
        from raftkit.when_decided.session import plan_search, show_when_decided

        plan = plan_search(found, named=impl or "", spec=spec, unlocked=no_isolate)
    with interrupt_on_signals():
        done = run_again(
            found,
            implementation_named=impl or "",
            spec=spec,
            unlocked=no_isolate,
            debugger_for=debugger_for,
        )
    screen = open_screen()
    for line, style in _replay_lines(done, is_brief=done.passes_now and screen.width is not None):
        screen.line(line, style)
    if plan is not None and not done.is_repeated:
        screen.line(
            "--when-decided needs a failure that repeats: run the test again, and use its new failure"
        )
    elif plan is not None and not screen.is_broken:
        with interrupt_on_signals():
            show_when_decided(found, plan, screen, workers)
    return Exit.PASSED if done.is_repeated else Exit.FAILED


def _debugger_maker(
    at: str | None, on: list[str], before_failure: bool, server: int | None
) -> Callable[[SavedFailure], TimeDebugger]:
    from raftkit.cli import restart_like_runner_child
    from raftkit.cli.debug import breaks
    from raftkit.runner.debugger import TimeDebugger

    restart_like_runner_child()  # the test runs in this process
    return lambda kept: TimeDebugger(breaks(at, on, before_failure, server, kept))


def diff(
    first: Annotated[
        str,
        typer.Argument(
            metavar="RUN",
            autocompletion=complete_runs,
            help="A run ('last' or its id), a test of a run (<run>/<test>-<seed>), or a trace file.",
        ),
    ],
    second: Annotated[
        str,
        typer.Argument(
            metavar="OTHER",
            autocompletion=complete_runs,
            help="The run, test or trace file to compare with RUN.",
        ),
    ],
) -> int:
    """Show the first event that differs between two runs.

    The exit code is 0 if the runs are the same, and 1 if they differ.
    """
    from raftkit.past_runs.lookup import find_trace
    from raftkit.report.trace_diff import compare, describe_difference

    parting = compare(find_trace(first), find_trace(second))
    if parting is None:
        print_text("both runs are the same")
        return Exit.PASSED
    told = describe_difference(parting)
    for line in (*_settings(told), _difference(told), *_events(told, "first", "second")):
        print_text(line)
    if parting.chosen.keys() & {"test", "seed", "servers"}:
        print_text(
            "runs with different settings always differ: compare two runs of the same test with the same seed"
        )
    return Exit.FAILED


# --- as text ---


def _replay_lines(done: Replay, *, is_brief: bool) -> list[_Line]:
    """``is_brief`` leaves out the events around the first difference, so that the first line stays on the screen."""
    from raftkit.report.lab_output import ending, heading
    from raftkit.text import sanitize_line

    kept, result = done.kept, done.result
    passes = [(f"PASSES NOW  {sanitize_line(kept.id)} passes with seed {kept.seed}", "bold green")]
    lines = [f"raftkit: {sanitize_line(done.named)}   {kept.id}, seed {kept.seed}"]
    lines += [f"note: {sanitize_line(change)}" for change in done.changes]
    lines += [heading(result.part, result.title), ending(result)]
    rest = _repeated(done) if done.is_repeated else _not_repeated(done, is_brief)
    return [*(passes if done.passes_now else []), *_plain(*lines), *rest]


def _plain(*lines: str) -> list[_Line]:
    return [(line, "") for line in lines]


def _code_lines(done: Replay) -> list[_Line]:
    """The wrong step of the new run. The first run's is the same if neither the files nor the trace have changed."""
    from raftkit.past_runs.text import watched_lines
    from raftkit.report.short_failure import cause_and_code
    from raftkit.report.source_listing import line_style
    from raftkit.report.terminal import open_screen

    width = open_screen().width
    lines = cause_and_code(done.result.failure, done.request.implementation, 4, width)
    is_same = done.is_repeated and not done.changes
    lines = lines or (watched_lines(done.trace.parent, 4, width) if is_same else [])
    return [(line, line_style(line)) for line in (*lines, "")]


def _repeated(done: Replay) -> list[_Line]:
    from raftkit.report.failure_layout import relative_path
    from raftkit.report.server_names import short_headline
    from raftkit.text import sanitize_line

    result = done.result
    what = "the same trace" if result.trace_digest else "all events that can be compared are the same"
    return [
        (f"    {sanitize_line(short_headline(result.reason))}", ""),
        *_code_lines(done),
        (
            f"REPEATED  {what}: {shlex.join(['raftkit', 'logs', relative_path(str(done.trace))])}",
            "bold green",
        ),
        (f"smaller: {shlex.join(['raftkit', 'shrink', relative_path(str(done.trace.parent))])}", ""),
    ]


def _not_repeated(done: Replay, is_brief: bool) -> list[_Line]:
    from raftkit.report.failure_layout import relative_path
    from raftkit.report.server_names import short_headline
    from raftkit.report.trace_diff import describe_difference
    from raftkit.text import sanitize_line

    kept, result = done.kept, done.result
    head = _plain(
        f"    was: {sanitize_line(short_headline(kept.reason)) or kept.verdict}",
        f"    now: {sanitize_line(short_headline(result.reason)) or 'passed'}",
    )
    head += _code_lines(done)
    difference, lines = "the same trace, but a different verdict", []
    if done.parting is not None:
        told = describe_difference(done.parting)
        head += _plain(*_settings(told))
        difference, lines = _difference(told), [""] if is_brief else _events(told, "before", "now")
    head += [(f"NOT REPEATED  {difference}", "" if done.passes_now else "bold red")]
    if done.is_judged_earlier:
        lines += [
            "the new run fails because this version of raftkit has new checks. Before this failure, both runs are "
            "the same"
        ]
    elif not done.changes:
        lines += [
            "your files have not changed since the first run: to find the cause, run "
            "`raftkit test --check-determinism`"
        ]
    lines += [f"more: {shlex.join(['raftkit', 'logs', relative_path(result.trace_file)])}"]
    return head + _plain(*lines, *([_next_step(done)] if done.passes_now else []))


def _next_step(done: Replay) -> str:
    """One seed proves little: a change to the code moves every later message."""
    from raftkit.past_runs.test_names import test_name
    from raftkit.report.reported_result import next_line
    from raftkit.run_options import mode_options

    request = done.request
    name = test_name(request.suite, request.test)
    return next_line("other seeds", ["stress", name, "--impl", done.named, *mode_options(request.mode)])


def _settings(told: DifferenceText) -> list[str]:
    return [f"setting: {choice}" for choice in told.chosen]


def _difference(told: DifferenceText) -> str:
    from raftkit.model import seconds

    return (f"at {seconds(told.at_ns)} " if told.before or told.now else "") + told.sentence


def _events(told: DifferenceText, first: str, second: str) -> list[str]:
    lines = [""]
    for name, events in (("both", told.common), (first, told.before), (second, told.now)):
        lines += [f"  {name if place == 0 else '':<8}{event}" for place, event in enumerate(events)]
    return [*lines, ""]
