"""Commands that read a past run first get it a trace, if it is one of a Go lab's own tests and has none yet."""

from contextlib import suppress

from raftkit.errors import NoSuchRun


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
