"""The lists that ``--collect-only`` and ``--durations`` print."""

from collections.abc import Iterable

from raftkit.commands.test.options import Options
from raftkit.commands.test.selection import make_plan, select_tests
from raftkit.model import Result, Verdict
from raftkit.report.screen.terminal import print_error, say
from raftkit.sessions.saved.test_names import test_name
from raftkit.sessions.test_session.plan import SessionRun
from raftkit.support.exit_codes import Exit
from raftkit.support.text import pluralize, sanitize_line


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
