"""``raftkit zoo``: wrong Rafts, and how many seeds it takes to convict them."""

from pathlib import Path
from typing import Annotated

import typer

from raftkit.cli.options import JobsOption, parse_jobs, parse_option, parse_or_refuse
from raftkit.cli.output_options import JSON_HELP, output_file, output_path, refuse_same_file
from raftkit.support.option_values import whole_number
from raftkit.support.output_files import ZOO_JOURNAL, ZOO_MATRIX, ZOO_PAGE, OutputFile, may_replace

USUAL_SEEDS = 20
MOST_SEEDS = 100_000


def zoo(
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="MUTANTS", help="Names of mutants. Default: all mutants, and also a correct Raft."
        ),
    ] = None,
    runs: Annotated[
        str, typer.Option("--runs", "-n", metavar="N", help=f"Use the seeds 1 to N. Default: {USUAL_SEEDS}.")
    ] = "",
    columns: Annotated[
        str,
        typer.Option(
            metavar="LIST",
            help="What to run: lab (2A to 2D with the lab's checks), oracles (2A to 2D with all checks), storm "
            "(short chaos tests), chaos (random and named scenarios), race (2A to 2D with --race) or "
            "library (reads and membership changes). Default: lab,oracles,chaos,library.",
        ),
    ] = "",
    mutants: Annotated[
        Path | None,
        typer.Option(metavar="DIR", help="The folder with the mutants. Default: impls/mutants."),
    ] = None,
    jobs: JobsOption = "",
    out: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE", parser=output_file(ZOO_PAGE), help="Write the results to FILE as Markdown."
        ),
    ] = None,
    json: Annotated[
        Path | None, typer.Option(metavar="FILE", parser=output_file(ZOO_MATRIX), help=JSON_HELP)
    ] = None,
    update: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE",
            parser=output_file(ZOO_MATRIX),
            help="Merge the results into FILE, which --json wrote earlier. Old results of a mutant are removed "
            "if its code has changed.",
        ),
    ] = None,
    headers: Annotated[
        bool,
        typer.Option(
            "--headers", help="Write the results into the comment at the top of each mutant's file."
        ),
    ] = False,
    resume: Annotated[
        bool,
        typer.Option(
            "--resume",
            help="Continue the last session. You can add seeds or mutants.",
        ),
    ] = False,
    folder: Annotated[
        Path,
        typer.Option(
            "--output",
            "-o",
            metavar="DIR",
            parser=output_path,
            help="Folder for the results that --resume needs.",
        ),
    ] = Path(".raftkit/zoo"),
) -> int:
    """Run the suites on mutants, and show which suites catch which bugs.

    A mutant is a Raft with one planted bug. For each mutant, raftkit tries one seed after another until a test
    fails.
    """
    from raftkit.commands.zoo.run_journal import RECORD_FILE
    from raftkit.commands.zoo.session import ZooOptions, run_zoo

    if not may_replace(folder / RECORD_FILE, ZOO_JOURNAL):
        raise typer.BadParameter(
            f"{folder / RECORD_FILE} exists, and is not {ZOO_JOURNAL.name}\n  try: another folder",
            param_hint="--output",
        )
    refuse_same_file({"--json": json, "--out": out})
    refuse_same_file({"--update": update, "--out": out})
    if json and not (update and json.resolve() == update.resolve()):  # --update reads its file first
        OutputFile(json, ZOO_MATRIX).remove()
    return run_zoo(
        ZooOptions(
            names=names or [],
            seeds=parse_or_refuse("-n", parse_seed_count, runs or str(USUAL_SEEDS)),
            columns=[name for name in columns.replace(" ", "").split(",") if name],
            mutants=mutants,
            jobs=parse_option("--jobs", parse_jobs, jobs),
            out=out,
            json=json,
            update=update,
            headers=headers,
            resume=resume,
            folder=folder,
        )
    )


def parse_seed_count(text: str) -> int:
    """Return a number of seeds."""
    return whole_number("number of seeds", text, MOST_SEEDS)
