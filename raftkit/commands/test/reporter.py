"""The output of a session of ``raftkit test``. During the tests, it takes the place of pytest's own.

It includes the lists that ``--collect-only`` and ``--durations`` print.
"""

import sys
from collections.abc import Callable, Iterable

import pytest

from raftkit.commands.test.options import Options
from raftkit.commands.test.selection import Selection, make_plan, select_tests
from raftkit.contract import locate, service_title, shown_name, title_of, with_tested_subclass
from raftkit.model import Clock, Result, Verdict
from raftkit.pytest_plugin.collection import node_id_of
from raftkit.pytest_plugin.controller import controller_of
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.console import Console, ProgressLine
from raftkit.report.screen.terminal import open_screen, print_error, print_text, say, terminal_size
from raftkit.runner.request import LogEvent
from raftkit.sessions.build_progress import go_lines
from raftkit.sessions.open_failures import other_simulator_notes, repeat_notes
from raftkit.sessions.options import run_options
from raftkit.sessions.saved.test_names import test_name
from raftkit.sessions.test_session.plan import SessionPlan, SessionRun
from raftkit.sessions.test_session.results import SessionResults
from raftkit.support.exit_codes import Exit
from raftkit.support.machine_faults import fault_of
from raftkit.support.paths import impls_dir
from raftkit.support.processes.stats import command_cpu_seconds, command_seconds
from raftkit.support.text import pluralize, sanitize_line, sanitize_lines


class Reporter:
    """Prints a session. pytest calls the methods whose names begin with ``pytest_``, on the controller only."""

    def __init__(self, options: Options, selection: Selection, plan: SessionPlan) -> None:
        self._options = options
        self._selection = selection
        self._seeds_phrase = plan.seeds_phrase
        self._location = locate(selection.implementation, impls=impls_dir())
        self._runs_by_node_id = {node_id_of(run): run for run in plan.runs}
        self._failed_node_ids: set[str] = set()
        # Usually a failure's line is printed as soon as its verdict is known. But with -v, the whole report follows the
        # test's log, and with --check-determinism, a second run can still take the verdict back.
        self._waits_for_complete_results = options.verbose or options.check_determinism

        self._screen = open_screen()
        self._progress = ProgressLine(len(plan.runs))
        size = terminal_size(sys.stdout)
        self._console = Console(
            self._screen,
            implementation=_implementation_title(options, selection),
            seeds=[*plan.pinned_seeds, *options.seeds],
            quiet=options.quiet,
            storms_last=options.wants_all_tests,
            in_full=options.verbose,
            missing=selection.missing_parts,
            height=size.lines if size else None,
            planned=plan.runs_by_part(),
        )

    # --- before pytest ---

    def print_first_lines(self) -> None:
        """Name the implementation and the seeds, and the tests that are left out."""
        options = self._options
        if not options.quiet:
            self._console.first_line(self._seeds_phrase, self._first_line_note())
            if self._location.language.is_package:
                say(go_lines(self._location.roots[0]))
        if options.repeat:
            say((note, "yellow") for note in other_simulator_notes("test", options.repeat))
        if options.repeat and not options.is_watching:
            say((note, "yellow") for note in repeat_notes("test", options.repeat))
        if self._selection.left_out_note:
            print_text(self._selection.left_out_note)

    def _first_line_note(self) -> str:
        """Return the most important thing that the user may not expect about this session, or an empty string."""
        options = self._options
        unusual_options = run_options(options.limits, options.mode)
        if options.repeat and unusual_options:
            return f"as last time, with {' '.join(unusual_options)}"
        if options.mode.clock is Clock.REAL:
            return "in real time: the seed does not repeat this run"
        if options.mode.clock_factor != 1:
            return f"the servers' clocks run {options.mode.clock_factor} times as fast"
        if self._location.language.caveat:
            return self._location.language.caveat
        if not options.implementation:
            return "no --impl given"
        return ""

    # --- pytest's hooks ---

    def pytest_sessionstart(self) -> None:
        """Begin the progress line."""
        self._screen.live(self._progress.text)

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        """Add a run to the progress line. With -v, print its title above its log."""
        run = self._runs_by_node_id[nodeid]
        self._progress.start(run.name)
        if self._options.verbose:
            self._console.started(run.test, run.part, run.title)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Note a failure for the progress line, which does not wait for the runs before it."""
        if report.failed:
            self._failed_node_ids.add(report.nodeid)

    def pytest_runtest_logfinish(self, nodeid: str) -> None:
        """Count a run as done."""
        self._progress.finish(self._runs_by_node_id[nodeid].name, passed=nodeid not in self._failed_node_ids)

    def pytest_raftkit_verdict(self, record: ReportedResult) -> None:
        """Print the line of a run."""
        if not self._waits_for_complete_results:
            self._console.result(record, is_explained_later=True)

    def pytest_raftkit_result(self, config: pytest.Config, record: ReportedResult) -> None:
        """Print the line of a run if that has waited, or else note its cause for the last screen."""
        if self._waits_for_complete_results:
            self._console.result(record)
        else:
            self._console.explained(record)

        controller = controller_of(config)
        assert controller is not None, "it has called this hook"
        assert controller.results is not None
        self._print_warnings(controller.results)
        if self._screen.is_broken:
            controller.interrupt("the output was closed")

    def pytest_raftkit_log(self, event: LogEvent) -> None:
        """Print a line that the implementation has logged."""
        self._console.log(event.at_ns, event.author, event.topic, event.text, event.fields)

    def pytest_internalerror(self, excrepr: object, excinfo: pytest.ExceptionInfo[BaseException]) -> bool:
        """Print an error in pytest or in raftkit's plugin. True keeps pytest from printing it again."""
        from raftkit.commands.test.forked_workers import worker_fault  # slow to import

        self._screen.close()
        advice = "raftkit had an internal error. This is not a result about your code. Please report the text above."
        fault = fault_of(excinfo.value) or worker_fault()
        print_error(sanitize_lines(str(fault) if fault else f"{excrepr}\n\n{advice}"))
        return True

    # --- after pytest ---

    def end_progress_line(self) -> None:
        """Remove the progress line, so that the further runs can show their own."""
        self._screen.close()

    def warn(self, text: str) -> None:
        """Print a warning, unless it has been printed before."""
        self._console.warn(text)

    def update_failures(self, records: Iterable[ReportedResult]) -> None:
        """Take the newest form of each failure, for the last screen."""
        for record in records:
            self._console.explained(record)

    def print_last_screen(self, results: SessionResults, suggest_next_step: Callable[[], str]) -> None:
        """Print the defects or the table, and the verdict. ``suggest_next_step`` is slow, and only a pass calls it."""
        self.end_progress_line()
        ending = results.outcome.ending
        if results.outcome.refusal and not ending.has_failure:
            return  # the reason for the refusal says it all
        self._print_warnings(results)

        checks = results.outcome.check_summary()
        next_step = ""
        if ending.suggests_tests and not checks.findings and not self._options.quiet:
            next_step = suggest_next_step()
        durations = []
        if self._options.durations is not None:
            durations = duration_lines(results.ledger.runs_and_results, self._options.durations)
        self._console.summary(
            ending,
            list(results.ledger.complete.values()),
            seeds=self._seeds_phrase,
            wall_seconds=command_seconds(),
            next_step=next_step,
            cpu_seconds=command_cpu_seconds(),
            checks=checks,
            durations=durations,
        )

    def _print_warnings(self, results: SessionResults) -> None:
        for warning in results.warnings:
            self.warn(warning)


def _implementation_title(options: Options, selection: Selection) -> str:
    """Return the implementation's name for the first and the last line."""
    implementation = selection.implementation
    if all(test.clerks for test in selection.tests):
        title = service_title(implementation)
    elif implementation == options.implementation:
        title = shown_name(implementation)
    else:
        title = title_of(implementation)  # raftkit has found it, so the title may have to say more
    return with_tested_subclass(title, implementation)


def list_tests(options: Options) -> int:
    """Print the tests that a session would run, by names that the command accepts. Return the exit code.

    Raises:
        SuiteError: A name means nothing, or a suite is not well formed.
        ContractError: There is no such implementation.
    """
    selection = select_tests(options)
    if not selection.tests:
        print_error(selection.left_out_note or "no test matches")
        return Exit.NOTHING
    if selection.left_out_note:
        print_error(selection.left_out_note)

    runs = make_plan(options, selection.tests).runs
    tests = dict.fromkeys((run.suite, run.test) for run in runs)
    lines = [sanitize_line(test_name(suite, test)) for suite, test in tests]
    count = f"{pluralize(len(tests), 'test')} collected"
    if len(runs) > len(tests):
        count += f", {len(runs):,} runs"
    say((line, "") for line in [*lines, "", count])
    return Exit.PASSED


def duration_lines(runs_and_results: Iterable[tuple[SessionRun, Result]], count: int) -> list[str]:
    """Return the list of the ``count`` runs that took the most real time, or of all runs if it is 0."""
    made_runs = [(run, result) for run, result in runs_and_results if result.verdict is not Verdict.NOT_RUN]
    made_runs.sort(key=lambda run_and_result: run_and_result[1].wall_seconds, reverse=True)
    if count:
        made_runs = made_runs[:count]
    if not made_runs:
        return []

    lines = ["", f"slowest {pluralize(len(made_runs), 'run')}:"]
    for run, result in made_runs:
        lines.append(f"{result.wall_seconds:7.2f} s real {result.lab_seconds:7.1f} s virtual  {run.name}")
    return lines
