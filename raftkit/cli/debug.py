"""``raftkit debug``, the options that it shares with ``replay``, and the debugger of ``raftkit test -s``."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Annotated

import typer

from raftkit.cli import restart_like_runner_child
from raftkit.cli.default_failure import FailedRun, choose_failure
from raftkit.cli.naming import answer_about_run
from raftkit.cli.option_groups import with_option_groups
from raftkit.cli.tracing import find_line_if_needed, is_of_other_simulator, new_failure_for, trace_if_needed
from raftkit.course.names import rename_tests
from raftkit.errors import RaftkitError
from raftkit.model import Limits, RunMode
from raftkit.report.screen.terminal import print_text
from raftkit.sessions.batch.workers.cores_and_signals import interrupt_on_signals
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import impls_dir

if TYPE_CHECKING:
    from raftkit.commands.debug.searches import DebugOptions

DELVE_PORT = 2345
"""The default of VS Code and GoLand, too."""


@dataclass(frozen=True, kw_only=True)
class ReplayOptions:
    """The options that ``debug`` and ``replay`` share: which code runs, and where a debugger stops."""

    impl: Annotated[
        str | None,
        typer.Option(
            metavar="SPEC", help="Test another implementation. Default: the implementation that failed."
        ),
    ] = None
    no_isolate: Annotated[
        bool,
        typer.Option(
            "--no-isolate",
            help="Run without isolation, even if the failed run was isolated. Use this only for code that you trust.",
        ),
    ] = False
    break_at: Annotated[
        str | None,
        typer.Option(metavar="TIME", help="Stop at this virtual time, such as 2.310s."),
    ] = None
    break_on: Annotated[
        list[str] | None,
        typer.Option(
            metavar="WHAT",
            help="Stop at each matching log line ('VOTE server=2 term=4'), or at each call of a handler "
            "('append_entries server=0').",
        ),
    ] = None
    break_before_failure: Annotated[
        bool,
        typer.Option("--break-before-failure", help="Stop 200 ms of virtual time before the failure."),
    ] = False
    server: Annotated[
        int | None,
        typer.Option(
            metavar="N",
            min=0,
            max=1_000_000,
            help="When stopping at a given time, stop in this server's code.",
        ),
    ] = None

    def for_debugger(self) -> DebugOptions:
        """Read the options.

        Raises:
            RaftkitError: A moment or a condition is not understood.
        """
        from raftkit.commands.debug.searches import DebugOptions
        from raftkit.runner.instruments.debugger import Condition, parse_time

        at_ns = None if self.break_at is None else parse_time(self.break_at)
        if self.break_at is not None and at_ns is None:
            raise RaftkitError(f"--break-at {self.break_at!r} is not a time: write 2.310s or 850ms")
        return DebugOptions(
            impl=self.impl,
            no_isolate=self.no_isolate,
            at_ns=at_ns,
            on=tuple(map(Condition.parse, self.break_on or ())),
            before_failure=self.break_before_failure,
            server=self.server,
        )


@with_option_groups()
def debug(
    shared: ReplayOptions,
    run: FailedRun = None,
    listen: Annotated[
        bool,
        typer.Option(
            "--listen",
            help="Go only. Wait for VS Code or GoLand to connect, instead of opening Delve's prompt.",
        ),
    ] = False,
    port: Annotated[
        int | None,
        typer.Option(
            metavar="N",
            min=0,
            max=65535,
            help=f"With --listen: the port on 127.0.0.1, or 0 for any free one. Default: {DELVE_PORT}.",
        ),
    ] = None,
) -> int:
    """Open pdb (Python) or Delve (Go) at the line, server and time of a failure.

    Virtual time is paused in the debugger, so no timeout fires. If the failure's report marks no line, the debugger
    stops shortly before the failure. The exit code is 1 if the run differs from the recorded run.
    """
    if port is not None and not listen:
        raise typer.BadParameter("this option works only with --listen", param_hint="--port")
    options = shared.for_debugger()
    if listen:
        options = replace(options, port=DELVE_PORT if port is None else port)
    code = open_debugger(run, options)
    return Exit.PASSED if code is Exit.INTERRUPTED else code  # most sessions end before their test does


def open_debugger(run: str | None, options: DebugOptions) -> Exit:
    """Debug the failure of this name."""
    from raftkit.commands.debug.session import debug_failure
    from raftkit.sessions.saved.lookup import find_failure

    run = choose_failure(run).name
    answer_about_run(run)
    failure = find_failure(run)
    if is_of_other_simulator(failure):
        restart_like_runner_child()  # pdb needs this, and a later restart would make the new run twice
        failure = new_failure_for("the debugger", failure, options.impl, no_isolate=options.no_isolate)
        options = replace(options, impl=None)
    else:
        trace_if_needed(run)
    if not options.names_a_stop:
        find_line_if_needed(failure)
    with interrupt_on_signals():
        return debug_failure(failure, options, restart_like_runner_child)


def debug_session(
    names: list[str],
    impl: str | None,
    seeds: list[int],
    limits: Limits,
    mode: RunMode,
    *,
    runs_pinned_seeds: bool,
) -> int:
    """Run tests one by one in this process, stopping where the implementation calls ``breakpoint()``."""

    from raftkit.contract import default_implementation, title_of, with_tested_subclass
    from raftkit.report.failure.failure_layout import failure_text
    from raftkit.report.reported_result import ReportedResult, repeat_command
    from raftkit.report.screen.lab_output import ending, heading
    from raftkit.runner.deciding_run import run_and_explain
    from raftkit.runner.instruments.debugger import Breakpoints, TimeDebugger
    from raftkit.runner.request import ForDebugger, RunRequest
    from raftkit.sessions.options import mode_options
    from raftkit.sessions.saved.test_names import test_name
    from raftkit.suite import find_tests, suites_dir
    from raftkit.worlds.python import check_implementation

    restart_like_runner_child()  # the test runs in this process
    named = impl or default_implementation()
    spec = check_implementation(named, impls=impls_dir())
    title = with_tested_subclass(impl or title_of(named), spec)
    if title != impl:
        print_text(f"raftkit: {title}")
    failed = 0
    tests = find_tests(names, suites_dir=suites_dir())
    runs = [(test, seed) for seed in seeds for test in tests]
    if runs_pinned_seeds:
        runs[:0] = [(test, seed) for test in tests for seed in test.seeds if seed not in seeds]
    for test, seed in runs:
        debugger = TimeDebugger(Breakpoints())
        request = RunRequest(
            suite=test.suite,
            test=test.id,
            implementation=spec,
            seed=seed,
            limits=limits,
            mode=mode,
            purpose=ForDebugger(debugger),
        )
        print_text(heading(test.part, test.title))
        if (result := debugger.run(partial(run_and_explain, request))) is None:
            raise KeyboardInterrupt
        print_text(ending(result))
        if result.failure is not None:
            failed += 1
            repeat = repeat_command([test_name(test.suite, test.id)], named, seed, mode_options(mode))
            record = ReportedResult(result=result, repeat=repeat, argument=None, implementation=spec)
            print_text(rename_tests(failure_text(record)))
    return Exit.FAILED if failed else Exit.PASSED
