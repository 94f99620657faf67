"""``raftkit runs``: list the runs made here, newest first; show one in full; or free their space."""

from typing import Annotated

import typer

from raftkit.cli.completion import complete_runs
from raftkit.cli.help_text import CommandGroup
from raftkit.cli.naming import answer_about_run
from raftkit.course.names import rename_tests
from raftkit.report.screen.terminal import open_screen, print_error, print_text
from raftkit.support.paths import RUNS

app = CommandGroup(
    help="List, show or remove past sessions.",
    invoke_without_command=True,
    rich_markup_mode=None,
)


@app.callback()
def runs(context: typer.Context) -> None:
    """List, show or remove past sessions."""
    if context.invoked_subcommand is None:
        list_runs()


@app.command("list", short_help="List past sessions, newest first.")
def list_runs() -> None:
    """List past sessions, newest first, with verdict, tests, seed, time, and first failure or finding.

    A session is everything that one command ran.
    """
    from raftkit.sessions.saved.lookup import all_runs, last_run_id
    from raftkit.sessions.saved.text import runs_table

    found = all_runs()
    if not found:
        print_text(f"there are no sessions in {RUNS}: run `raftkit test` first")
        return
    for line in runs_table(found, last=last_run_id(), width=open_screen().width):
        print_text(line)


@app.command(short_help="Show the results of a session.")
def show(
    run: Annotated[
        str,
        typer.Argument(
            metavar="RUN",
            autocompletion=complete_runs,
            help="A session ('last' or its id), or one run (<session>/<test>-<seed>). Default: the last session.",
            show_default=False,
        ),
    ] = "last",
) -> None:
    """Show the results of a session: the first defect in full, and one line for each other defect."""
    from raftkit.sessions.saved.lookup import find_run
    from raftkit.sessions.saved.text import run_text

    answer_about_run(run)
    for line in run_text(find_run(run), open_screen().width):
        print_text(rename_tests(line))


@app.command()
def prune(
    keep: Annotated[int, typer.Option(metavar="N", min=0, help="How many of the newest sessions to keep.")],
) -> int:
    """Remove old sessions, except those still running."""
    from raftkit.sessions.saved.store import prune_runs
    from raftkit.support.exit_codes import Exit

    pruned = prune_runs(keep)
    size = f"{pruned.bytes / 1e6:.1f} MB"
    print_text(
        f"removed {pruned.removed} {'session' if pruned.removed == 1 else 'sessions'}, {size}; {pruned.kept} kept"
    )
    for refusal in pruned.refused:
        print_error(refusal)
    return Exit.FAULT if pruned.refused else Exit.PASSED
