"""``raftkit why``: a failure in full."""

import sys
from typing import Annotated

import typer

from raftkit.cli.completion import complete_fields, complete_runs
from raftkit.cli.default_failure import DEFAULT_FAILURE, choose_failure
from raftkit.cli.naming import answer_about_run
from raftkit.cli.tracing import complete_needs, find_line_if_needed, trace_if_needed

NEEDS_ROWS = 4
"""The usual length of the row ``needs``, with its evidence and the empty line above it."""


def why(
    run: Annotated[
        str | None,
        typer.Argument(
            metavar="RUN",
            autocompletion=complete_runs,
            help="A failure's id (k7x2m), a session ('last' or its id), a test of the last session "
            "(TestBackup2B), or one run (<session>/<test>-<seed>). " + DEFAULT_FAILURE,
            show_default=False,
        ),
    ] = None,
    field: Annotated[
        str | None,
        typer.Option(
            metavar="NAME",
            autocompletion=complete_fields,
            help="Instead, list every change to this field of your Raft or service, such as commitIndex or "
            "shards[3].State, with its time, old and new value, and source line.",
        ),
    ] = None,
    server: Annotated[
        int | None,
        typer.Option(metavar="N", min=0, help="With --field: list only the changes on this server."),
    ] = None,
) -> None:
    """Explain a failure in full: its cause, the events before it, the violated rule, and where to look.

    If necessary, raftkit repeats the test to find the line.
    """
    from raftkit.report.failure.needs import OPEN_SEARCH_FILE
    from raftkit.report.failure.source_listing import line_style
    from raftkit.report.screen.folding import fit
    from raftkit.report.screen.terminal import open_screen, terminal_size
    from raftkit.sessions.saved.lookup import find_failure
    from raftkit.sessions.saved.text import failure_in_short, failure_lines

    if server is not None and field is None:
        raise typer.BadParameter("this option needs --field NAME", param_hint="--server")
    run, note = choose_failure(run)
    answer_about_run(run)
    trace_if_needed(run)
    screen, size, failure = open_screen(), terminal_size(sys.stdout), find_failure(run)
    find_line_if_needed(failure)
    if field is not None:
        from raftkit.report.failure.field_listing import field_lines, service_field_lines
        from raftkit.sessions.saved.field_changes import load_changes

        stored = load_changes(failure)
        for row in (service_field_lines if stored.is_of_service else field_lines)(stored, field, server):
            screen.line(row)
        return
    rows = fit("\n".join(failure_lines(failure, screen.width)), screen.width).split("\n")
    for row in rows:
        screen.line(row, line_style(row))
    has_open_search = (failure.path / failure.case / OPEN_SEARCH_FILE).exists()
    rows_below = NEEDS_ROWS if has_open_search else 0
    if size and len(rows) + rows_below >= size.lines:  # the beginning leaves the screen
        screen.line("\nIn short:", "bold")
        note_rows = fit(note, size.columns).splitlines()
        room = size.lines - 1 - len(note_rows) - rows_below
        for row in (*note_rows, *failure_in_short(failure, size.columns, room)):
            screen.line(row, line_style(row))
    if has_open_search:  # it comes last, so that the user can read the report meanwhile
        for row in complete_needs(failure):
            screen.line(row)
