"""A session of ``raftkit test``: choose the runs, let pytest make them, explain failures, and print the last screen.

After a pass, that screen suggests a command that tests harder.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from raftkit.commands.fitting_chaos_tests import fitting_chaos_tests
from raftkit.commands.test.follow_up import follow_up
from raftkit.commands.test.last_failed import remember_failed
from raftkit.commands.test.options import Options
from raftkit.commands.test.pytest_run import close_interrupted, results_of, run_pytest
from raftkit.commands.test.reporter import Reporter
from raftkit.commands.test.selection import Selection, count_jobs, make_plan, select_tests
from raftkit.contract import edition_of, has_own_service, locate, name_for_tests
from raftkit.course.names import service_part
from raftkit.errors import ContractError
from raftkit.model import KV, STORM, Clock
from raftkit.pytest_plugin.handover import Handover
from raftkit.report.reported_result import A_WHILE, next_line
from raftkit.report.screen.terminal import print_error
from raftkit.sessions.batch.workers.cores_and_signals import defer_interrupt, interrupt_on_signals
from raftkit.sessions.open_failures import next_after_repeat
from raftkit.sessions.test_session.results import SessionResults
from raftkit.support.exit_codes import Exit
from raftkit.support.option_values import seeds_text
from raftkit.support.output_files import JUNIT_REPORT, OutputFile
from raftkit.support.paths import impls_dir
from raftkit.support.text import sanitize_lines


def run_session(options: Options) -> int:
    """Run the tests and return the exit code.

    Raises:
        SuiteError: A name means nothing, or a suite is not well formed.
        ContractError: There is no such implementation.
    """
    with interrupt_on_signals():
        selection = select_tests(options)
        if not selection.tests:
            print_error(selection.left_out_note or "no test matches")
            return Exit.NOTHING
        plan = make_plan(options, selection.tests)
        jobs = count_jobs(options, plan)
        reporter = Reporter(options, selection, plan)
        reporter.print_first_lines()

        # pytest returns only a status. The handover takes the plan in, and leads to the results afterwards.
        handover = Handover(options.make_settings(selection.implementation), plan)
        was_interrupted = False
        try:
            pytest_status = _run_plan(handover, reporter, jobs, options.max_failures)
            results = results_of(handover)
            if results is None:
                return pytest_status or Exit.NOTHING  # pytest has printed why it could not start
            with results.guard:
                follow_up(options, selection.tests, results, reporter, jobs)
        except KeyboardInterrupt:
            was_interrupted = True

        # No run is under way any more, so a further Ctrl-C could only cost the reports and the last screen.
        with defer_interrupt(lambda: None):
            if was_interrupted:
                results = close_interrupted(handover)
            assert results is not None
            _conclude(options, selection, results, reporter)
            return results.outcome.ending.exit_code


def _run_plan(handover: Handover, reporter: Reporter, jobs: int, max_failures: int) -> int:
    """Return pytest's exit status. The results are closed then."""
    try:
        return run_pytest(handover, reporter, jobs=jobs, max_failures=max_failures)
    except FileNotFoundError:
        # Before pytest ends its session, it returns to its first folder. That may have been moved, with the code in it.
        results = results_of(handover)
        if results is None or results.outcome.change is None:
            raise
        results.close(was_signalled=False)
        return Exit.FAULT


def _conclude(options: Options, selection: Selection, results: SessionResults, reporter: Reporter) -> None:
    """Remember the failures for ``--last-failed``, write the final reports, and print the last screen."""
    outcome = results.outcome
    results.note_change(results.guard.find_change())
    # Ctrl-C may have come after the last test had passed, but before the field checks.
    if outcome.was_signalled and options.checks_some_passes and outcome.ending.has_passed:
        outcome.note_missing_checks()
    remember_failed(options, selection.implementation, selection.tests, results)

    if options.junit:
        from raftkit.commands.test.junit import junit_report  # slow to import

        results.final_reports.add(
            OutputFile(options.junit, JUNIT_REPORT), partial(junit_report, results, selection.tests)
        )
    with results.final_reports.around_last_screen():
        reporter.print_last_screen(results, suggest_next_step=partial(_next_step, options, selection))
        if outcome.refusal:
            _show_refusal(outcome.refusal, selection.implementation)


def _next_step(options: Options, selection: Selection) -> str:
    """Return the line that says what to run after a pass."""
    if options.is_watching:
        return ""  # the watch goes on with all tests by itself
    if options.repeat:
        return next_after_repeat("test", options.repeat)
    return next_step(options, selection.implementation)


def _show_refusal(reason: str, implementation: str) -> None:
    from raftkit.report.files.github import publish_refusal

    publish_refusal(reason, str(locate(implementation, impls=impls_dir()).path))
    print_error(sanitize_lines(reason))


def next_step(options: Options, implementation: str) -> str:
    """Return the line with that command: storms that were left out, Go's races, or else many seeds."""
    from raftkit.sessions.options import run_options

    if line := _service_left_out(options) or _storms_left_out(options, implementation):
        return line
    same = [*options.names, *options.filter_options, "--impl", implementation]
    if _lacks_races(options, implementation):
        with_races = run_options(options.limits, replace(options.mode, race=True))
        return next_line("look for data races", ["test", *same, *with_races])
    if options.mode.clock is Clock.REAL:  # stress has no real clock
        seeds = ["--seeds", f"1..{10 * len(options.seeds)}"]
        return next_line("try more runs", ["test", *same, *run_options(options.limits, options.mode), *seeds])
    return next_line(
        "try many seeds", ["stress", *same, *run_options(options.limits, options.mode), *A_WHILE]
    )


def _lacks_races(options: Options, implementation: str) -> bool:
    """Whether a Go lab has run without ``--race``. Its course asks for that in every part."""
    from raftkit.runner.setup.unsupported_tests import can_seek_races

    location = locate(implementation, impls=impls_dir())
    return location.language.is_package and not options.mode.race and can_seek_races(location, options.mode)


def _service_left_out(options: Options) -> str:
    """Return a line that says how to test the user's key/value service, after all tests of its Raft have passed."""
    from raftkit.sessions.options import run_options

    if options.names or KV in options.default_names or not options.wants_all_tests:
        return ""
    try:
        named = name_for_tests(options.implementation, service=True)
        if not has_own_service(locate(named, impls=impls_dir(), service=True)):
            return ""
    except ContractError:  # there is none, or there are several
        return ""
    command = ["test", KV, "--impl", named, *run_options(options.limits, options.mode)]
    return next_line("test the key/value service", command)


def _storms_left_out(options: Options, implementation: str) -> str:
    """Return a line that says how to run them; empty when the run had them, or had no part that they build on."""
    from raftkit.runner.setup.unsupported_tests import runnable_tests
    from raftkit.sessions.options import run_options
    from raftkit.sessions.test_session.plan import storm_seeds
    from raftkit.suite import find_tests, part_named, suites_dir

    parts = {
        "" if service_part(name) else part_named(name) for name in options.names or options.default_names
    }
    if options.wants_all_tests or options.name_filter is not None or STORM in map(str.lower, options.names):
        return ""
    if max(parts) < "2B":  # every storm builds on it, and reading the storms takes time
        return ""
    storms = find_tests([STORM], suites_dir=suites_dir())
    possible, _ = runnable_tests(edition_of(locate(implementation, impls=impls_dir())), storms)
    last_part = find_tests([max(parts)], suites_dir=suites_dir())
    fitting = [test.id for test in fitting_chaos_tests(possible, last_part)]
    if not fitting:
        return ""
    command = [
        *("test", *([STORM] if len(fitting) == len(possible) else fitting)),
        *("--impl", implementation, "--seeds", seeds_text(storm_seeds(options.seeds))),
        *run_options(options.limits, options.mode),
    ]
    return next_line("run the chaos tests", command)
