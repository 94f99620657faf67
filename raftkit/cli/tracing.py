"""Commands that read a past run first get it what it still lacks: its trace, its line, or what it needs."""

import shlex
from collections.abc import Callable, Iterable
from contextlib import closing, suppress
from typing import TYPE_CHECKING

from msgspec import UNSET

from raftkit.errors import NoSuchRun
from raftkit.model.log_topics import LogLevel
from raftkit.sessions.batch.workers.cores_and_signals import interrupt_on_signals
from raftkit.support.text import sanitize_line

if TYPE_CHECKING:
    from raftkit.sessions.saved.history import SavedRun
    from raftkit.sessions.saved.log_source import RecordedTrace


class Notes:
    """Prints notes about a trace on standard error, and keeps their lines for a pager, which covers the screen."""

    def __init__(self) -> None:
        self.lines: list[str] = []

    def add(self, text: str) -> None:
        """Print a sentence as a note."""
        self.add_lines([sanitize_line(f"note: {text}")])

    def add_lines(self, lines: Iterable[str]) -> None:
        """Print lines that are safe for a terminal, as they are."""
        from raftkit.report.screen.terminal import print_error

        for line in lines:
            print_error(line)
            self.lines.append(line)


def trace_if_needed(name: str | None) -> None:
    """Trace the run of this name. If there is no such run, the command itself says so."""
    from raftkit.sessions.saved.log_source import is_stdin
    from raftkit.sessions.saved.lookup import find_failure
    from raftkit.support.paths import TRACE_FILE

    if is_stdin(name):
        return
    with suppress(NoSuchRun):
        run = find_failure(name or "last")
        if run.is_gotest(run.case) and not (run.path / run.case / TRACE_FILE).exists():
            from raftkit.sessions.gotest.replay import trace_saved

            with interrupt_on_signals():
                trace_saved(run.path / run.case)


def traced_source(name: str | None) -> str | None:
    """Return what to read for this name. A test that has left no trace is run again, and its new trace is returned."""
    trace = _trace_again_if_needed(name, Notes().add, UNSET)
    return name if trace is None else trace.path


def trace_for_logs(name: str | None, log_level: LogLevel, notes: Notes) -> "RecordedTrace":
    """Return what ``raftkit logs`` reads. A run is also repeated if its trace may lack the lines of ``log_level``."""
    from raftkit.commands.trace_at_level import hidden_lines_of_failure, trace_at_level
    from raftkit.report.hidden_lines import hidden_lines_note
    from raftkit.sessions.saved.log_source import RecordedTrace, resolve

    if trace := _trace_again_if_needed(name, notes.add, log_level):
        if trace.hidden_log_level is not UNSET:
            command = shlex.join(["raftkit", "logs", str(name)])
            notes.add_lines(hidden_lines_note(trace.hidden_log_level, command))
        return trace

    source = resolve(name, or_output=True)
    if log_level is UNSET:
        notes.add_lines(hidden_lines_of_failure(source, str(name)))
        return RecordedTrace(source)
    with interrupt_on_signals():
        return trace_at_level(source, log_level, notes.add)


def _trace_again_if_needed(
    name: str | None, note: Callable[[str], None], log_level: LogLevel
) -> "RecordedTrace | None":
    """Return the new trace of a test that has left none; None if the name means something else."""
    from raftkit.sessions.saved.lookup import fitting_cases, split_name

    trace_if_needed(name)
    if name is None:
        return None
    try:
        run, test = split_name(name)
    except NoSuchRun:  # it may be a file, and otherwise the command itself says so
        return None
    if not test or "/" in test or fitting_cases(run, test):
        return None

    from raftkit.commands.trace_again import trace_again

    with interrupt_on_signals():
        return trace_again(run, test, note, log_level)


def is_of_other_simulator(failure: "SavedRun") -> bool:
    """Whether the seed of a stored run gives a different run today.

    Raises:
        NoSuchRun: Its result cannot be read.
    """
    from raftkit.runner.repeating.recipe import load_failure

    return load_failure(failure.path / failure.selected_test).is_of_other_simulator


def new_failure_for(
    command: str, stored: "SavedRun", impl: str | None, *, no_isolate: bool = False
) -> "SavedRun":
    """Run the seed of a failure of another simulator version, and return the new failure, with which a command goes on.

    Raises:
        RaftkitError: The new run does not fail in the same way.
    """
    from raftkit.commands.rerun_seed import rerun_seed

    with interrupt_on_signals():
        failure = rerun_seed(stored, impl, no_isolate=no_isolate)
    if failure is None:
        raise NoSuchRun(
            f"{command} needs a failure that this raftkit can reproduce",
            advice="run the test with more seeds, and use a new failure",
        )
    return failure


def find_line_if_needed(failure: "SavedRun") -> None:
    """Make the instrumented run of a failure, if there was no time for it when the test ran."""
    from raftkit.report.screen.terminal import open_screen
    from raftkit.sessions.saved.instrumented_rerun import find_uninstrumented

    if uninstrumented := find_uninstrumented(failure):
        with closing(open_screen()) as screen, interrupt_on_signals():
            screen.live(lambda: f"running {uninstrumented.result.id} again, to find the line")
            uninstrumented.make_with_picture()


def complete_needs(failure: "SavedRun") -> list[str]:
    """Make the open search for what a defect needs. Return the lines of the row ``needs``, if that has changed."""
    from raftkit.commands.triggers.session import complete_search  # slow to import
    from raftkit.report.failure.failure_layout import needs_lines
    from raftkit.report.failure.needs import load_needs
    from raftkit.report.screen.terminal import open_screen, print_error

    folder = failure.path / failure.case
    before = load_needs(folder)
    with interrupt_on_signals():
        complete_search(failure, lambda text: print_error(f"warning: {text}"))
    needs = load_needs(folder)
    if needs is None or needs == before:
        return []
    return ["", *needs_lines(needs, open_screen().width)]
