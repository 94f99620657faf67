"""``raftkit runs``: list the runs made here, newest first; show one in full; or free their space."""

from typing import Annotated

import typer

from raftkit.cli.completion import complete_runs
from raftkit.cli.help_text import CommandGroup
from raftkit.cli.naming import answer_about_run
from raftkit.course.names import rename_tests
from raftkit.report.screen.terminal import open_screen, print_error, print_text

app = CommandGroup(
    help="List past runs, show one, or remove old ones.", invoke_without_command=True, rich_markup_mode=None
)


@app.callback()
def runs(context: typer.Context) -> None:
    """List past runs, show one, or remove old ones."""
    if context.invoked_subcommand is None:
        list_runs()


@app.command("list", short_help="List past runs, newest first.")
def list_runs() -> None:
    """List past runs, the newest first, each with its verdict, tests, seed, time, and first failure or finding."""
    from raftkit.runs.past.lookup import all_runs, last_run_id
    from raftkit.runs.past.text import runs_table
    from raftkit.support.paths import RUNS

    found = all_runs()
    if not found:
        print_text(f"there are no runs in {RUNS}: `raftkit test` makes one")
        return
    for line in runs_table(found, last=last_run_id(), width=open_screen().width):
        print_text(line)


@app.command(short_help="Show the results of a run.")
def show(
    run: Annotated[
        str,
        typer.Argument(
            metavar="RUN",
            autocompletion=complete_runs,
            help="A run ('last' or the beginning of its id), or a test of a run (<run>/<test>-<seed>). "
            "Default: the last run.",
            show_default=False,
        ),
    ] = "last",
) -> None:
    """Show the results of a run. Of several defects, it shows the first, and a line for each of the others."""
    from raftkit.runs.past.lookup import find_run
    from raftkit.runs.past.text import run_text

    answer_about_run(run)
    for line in run_text(find_run(run), open_screen().width):
        print_text(rename_tests(line))


@app.command()
def prune(
    keep: Annotated[int, typer.Option(metavar="N", min=0, help="How many of the newest runs to keep.")],
) -> int:
    """Remove this folder's old runs, except those that are in progress."""
    from raftkit.runs.past.store import prune_runs
    from raftkit.support.exit_codes import Exit

    pruned = prune_runs(keep)
    size = f"{pruned.bytes / 1e6:.1f} MB"
    print_text(
        f"removed {pruned.removed} {'run' if pruned.removed == 1 else 'runs'}, {size}; {pruned.kept} kept"
    )
    for refusal in pruned.refused:
        print_error(refusal)
    return Exit.FAULT if pruned.refused else Exit.PASSED
