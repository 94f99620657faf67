"""Commands that read a past run first get it what it still lacks: its trace, or its line."""

from contextlib import closing, suppress
from typing import TYPE_CHECKING

from raftkit.errors import NoSuchRun

if TYPE_CHECKING:
    from raftkit.runs.past.history import SavedRun


def trace_if_needed(name: str | None) -> None:
    """Trace the run of this name. If there is no such run, the command itself says so."""
    from raftkit.runs.past.history import TRACE_FILE
    from raftkit.runs.past.log_source import is_stdin
    from raftkit.runs.past.lookup import find_failure

    if is_stdin(name):
        return
    with suppress(NoSuchRun):
        run = find_failure(name or "last")
        if run.is_gotest(run.case) and not (run.path / run.case / TRACE_FILE).exists():
            from raftkit.commands.gotest.replay import trace_saved
            from raftkit.runs.batch.cores_and_signals import interrupt_on_signals

            with interrupt_on_signals():
                trace_saved(run.path / run.case)


def find_line_if_needed(failure: "SavedRun") -> None:
    """Make the instrumented run of a failure, if there was no time for it when the test ran."""
    from raftkit.report.terminal import open_screen
    from raftkit.runs.batch.cores_and_signals import interrupt_on_signals
    from raftkit.runs.past.watch_saved import find_unwatched

    if watch := find_unwatched(failure):
        with closing(open_screen()) as screen, interrupt_on_signals():
            screen.live(lambda: f"running {watch.result.id} again, to find the line")
            watch.make_with_picture()
