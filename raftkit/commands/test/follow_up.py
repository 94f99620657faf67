"""The further runs after pytest has ended: those that explain failures, and those that check the passes.

The verdicts of all tests are stored by then. Ctrl-C or an error ends a step here with a warning, and takes none back.
"""

import sys
from collections.abc import Callable

from raftkit.commands.test.options import Options
from raftkit.commands.test.reporter import Reporter
from raftkit.report.ending import RunVerdict
from raftkit.report.screen.terminal import is_silenced, is_terminal, open_screen, print_error
from raftkit.sessions.after_verdict import CHECKING, SEARCH_FOR_CAUSES, after_verdict
from raftkit.sessions.course_tests import has_course_test
from raftkit.sessions.test_session.records import has_folder
from raftkit.sessions.test_session.results import SessionResults
from raftkit.suite import Test


def follow_up(
    options: Options, tests: list[Test], results: SessionResults, reporter: Reporter, jobs: int
) -> None:
    """Make the further runs that the session's ending calls for."""
    reporter.end_progress_line()
    outcome = results.outcome
    if outcome.was_signalled:
        return

    if outcome.ending.verdict is RunVerdict.FAILED:
        has_finished = _find_lines(results, reporter, jobs)
        # Whoever repeats only the failed tests is fixing them, and should not have to wait.
        if has_finished and not options.repeat:
            _find_needed_faults(results, options.jobs, reporter.warn)
            reporter.update_failures(results.records.failures())
        if not options.quiet:
            _show_deciding_moment(results, options.jobs)
        if not has_finished or _has_reached_max_failures(options, results):
            return

    has_trouble = outcome.refusal or outcome.troubles or is_silenced(sys.stdout)
    if options.checks_some_passes and not has_trouble:
        with after_verdict(CHECKING, reporter.warn):
            from raftkit.commands.test.checking import check_passed_runs  # slow to import

            check_passed_runs(results, tests, jobs, reporter.warn, checks_all=options.checks_every_pass)


def _find_lines(results: SessionResults, reporter: Reporter, jobs: int) -> bool:
    """Repeat failures in instrumented runs, to find their lines. Return False if that was cut short."""
    has_finished = False
    with after_verdict(SEARCH_FOR_CAUSES, reporter.warn):
        from raftkit.commands.test.instrumented_reruns import rerun_session_failures  # only failures need it

        rerun_session_failures(results, jobs)
        has_finished = True
    reporter.update_failures(results.records.failures())
    return has_finished


def _find_needed_faults(results: SessionResults, jobs: int | None, warn: Callable[[str], None]) -> None:
    """For each defect that only chaos tests have found, find out which faults trigger it."""
    defects = results.records.defects()
    if all(has_course_test(record.result for record in defect.records) for defect in defects):
        return
    from raftkit.commands.triggers.session import find_needs  # slow to import

    run_results = results.ledger.complete.values()
    events = sum(result.counted_events for result in run_results)
    find_needs(results.settings.folder, defects, jobs, warn, runs=len(run_results), events=events)
    results.write_draft()


def _show_deciding_moment(results: SessionResults, jobs: int | None) -> None:
    """If exactly one test has failed, say from which moment on it was bound to fail."""
    failures = results.records.failures()
    # Only a person who has watched the test fail gains from this. A script should not wait for it.
    if len(failures) != 1 or not is_terminal(sys.stdout):
        return
    with after_verdict("the search for the deciding moment", lambda text: print_error(f"warning: {text}")):
        from raftkit.commands.when_decided.session import show_if_cheap  # slow to import

        show_if_cheap(results.settings.folder / failures[0].folder, open_screen(), jobs)


def _has_reached_max_failures(options: Options, results: SessionResults) -> bool:
    """Whether ``-x`` or ``--maxfail`` says to stop, in a session that has failed."""
    if not options.max_failures:
        return False
    failed_runs = sum(has_folder(result) for result in results.ledger.complete.values())
    # A safety rule that is broken outside the tests fails the session without a failed run.
    return max(failed_runs, 1) >= options.max_failures
