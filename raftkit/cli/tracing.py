"""Commands that read a past run first get it what it still lacks: its trace, its line, or what it needs."""

from contextlib import closing, suppress
from typing import TYPE_CHECKING

from raftkit.errors import NoSuchRun

if TYPE_CHECKING:
    from raftkit.runs.past.history import SavedRun


def trace_if_needed(name: str | None) -> None:
    """Trace the run of this name. If there is no such run, the command itself says so."""
    from raftkit.runs.past.log_source import is_stdin
    from raftkit.runs.past.lookup import find_failure
    from raftkit.support.paths import TRACE_FILE

    if is_stdin(name):
        return
    with suppress(NoSuchRun):
        run = find_failure(name or "last")
        if run.is_gotest(run.case) and not (run.path / run.case / TRACE_FILE).exists():
            from raftkit.runs.batch.workers.cores_and_signals import interrupt_on_signals
            from raftkit.runs.gotest.replay import trace_saved

            with interrupt_on_signals():
                trace_saved(run.path / run.case)


def traced_source(name: str | None, notes: list[str] | None = None) -> str | None:
    """Return what to read for this name. A test that has left no trace is run again, and its new trace is returned.

    Notes on that run are printed, and also added to ``notes``.
    """
    from raftkit.runs.past.lookup import fitting_cases, split_name

    trace_if_needed(name)
    if name is None:
        return None
    try:
        run, test = split_name(name)
    except NoSuchRun:  # it may be a file, and otherwise the command itself says so
        return name
    if not test or "/" in test or fitting_cases(run, test):
        return name

    from raftkit.commands.trace_again import trace_again
    from raftkit.report.screen.terminal import print_error
    from raftkit.runs.batch.workers.cores_and_signals import interrupt_on_signals
    from raftkit.runs.gotest.replay import run_traced
    from raftkit.support.text import sanitize_line

    def note(text: str) -> None:
        line = sanitize_line(f"note: {text}")
        print_error(line)
        if notes is not None:
            notes.append(line)

    with interrupt_on_signals():
        trace = trace_again(run, test, note, run_traced)
    return str(trace or name)


def find_line_if_needed(failure: "SavedRun") -> None:
    """Make the instrumented run of a failure, if there was no time for it when the test ran."""
    from raftkit.report.screen.terminal import open_screen
    from raftkit.runs.batch.workers.cores_and_signals import interrupt_on_signals
    from raftkit.runs.past.examine_saved import find_unexamined

    if unexamined := find_unexamined(failure):
        with closing(open_screen()) as screen, interrupt_on_signals():
            screen.live(lambda: f"running {unexamined.result.id} again, to find the line")
            unexamined.make_with_picture()


def complete_needs(failure: "SavedRun") -> list[str]:
    """Make the open search for what a defect needs. Return the lines of the row ``needs``, if that has changed."""
    from raftkit.commands.needs.session import complete_search  # slow to import
    from raftkit.report.failure.failure_layout import needs_lines
    from raftkit.report.failure.needs import load_needs
    from raftkit.report.screen.terminal import open_screen, print_error
    from raftkit.runs.batch.workers.cores_and_signals import interrupt_on_signals

    folder = failure.path / failure.case
    before = load_needs(folder)
    with interrupt_on_signals():
        complete_search(failure, lambda text: print_error(f"warning: {text}"))
    needs = load_needs(folder)
    if needs is None or needs == before:
        return []
    return ["", *needs_lines(needs, open_screen().width)]
