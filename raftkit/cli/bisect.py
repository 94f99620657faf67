"""``raftkit bisect``: two versions of an implementation, the same seeds."""

from dataclasses import replace
from typing import Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.naming import name_tests_as_asked
from raftkit.cli.options import (
    ApartOption,
    ClockFactorOption,
    DaskOption,
    DiskOption,
    GoRunOption,
    JobsOption,
    KeywordOption,
    OraclesOption,
    PreemptOption,
    RaceOption,
    SeedsOption,
    parse_jobs,
    parse_option,
    parse_runs,
    read_filter,
    refuse_jobs_with,
    refuse_seeds_beside,
)
from raftkit.cli.output_options import JsonOption, OutputOption
from raftkit.cli.run_options import require_isolation
from raftkit.model import USUAL_MODE, OracleSet
from raftkit.sessions.options import parse_run_count
from raftkit.support.option_values import parse_seeds
from raftkit.support.output_files import remove_reports


def bisect(
    old: Annotated[
        str, typer.Argument(metavar="OLD", help="The old version: a file, a folder, or REVISION:FILE in git.")
    ],
    new: Annotated[
        str,
        typer.Argument(metavar="NEW", help="The new version, in the same form."),
    ],
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="NAMES",
            autocompletion=complete_tests,
            help="Parts (2A), tests (TestFigure82C) or files (my.yaml). Default: 2A to 2D.",
        ),
    ] = None,
    runs: Annotated[
        str, typer.Option("--runs", "-n", metavar="N", help="How many seeds to use. Default: 100.")
    ] = "",
    seeds: SeedsOption = "",
    neighbourhood: Annotated[
        str,
        typer.Option(
            metavar="K",
            help="For each seed that failed with OLD, run both versions K more times with different message "
            "delays. Default: 0.",
        ),
    ] = "",
    jobs: JobsOption = "",
    dask: DaskOption = "",
    keyword: KeywordOption = "",
    go_run: GoRunOption = "",
    isolate: Annotated[
        bool,
        typer.Option("--isolate", help="Isolate both versions. Use this for code that you do not trust."),
    ] = False,
    apart: ApartOption = False,
    oracles: OraclesOption = OracleSet.ALL,
    preempt: PreemptOption = False,
    race: RaceOption = False,
    clock_factor: ClockFactorOption = 1,
    disk: DiskOption = None,
    output: OutputOption = None,
    json: JsonOption = None,
) -> int:
    """Run two versions with the same seeds, and show which failures are fixed and which are new.

    A seed that now passes does not prove that the bug is gone; --neighbourhood tries similar runs. The exit code is
    1 if NEW fails significantly more often than OLD, or if a test fails only with NEW.
    """
    from raftkit.commands.bisect.session import run_bisect
    from raftkit.sessions.batch.plan.options import BatchOptions

    remove_reports(json)
    refuse_seeds_beside(seeds, runs)
    refuse_jobs_with(dask, jobs)
    name_tests_as_asked(new, *names or (), keyword, go_run)
    mode = replace(
        USUAL_MODE,
        isolate=isolate,
        apart=apart,
        oracles=oracles,
        preempt=preempt,
        race=race,
        clock_factor=clock_factor,
        disk=disk,
    )
    require_isolation(mode)
    return run_bisect(
        (old, new),
        parse_option("--neighbourhood", parse_run_count, neighbourhood) or 0,
        BatchOptions(
            names=names or [],
            seeds=tuple(parse_option("--seeds", parse_seeds, seeds) or ()),
            runs=parse_option("-n", parse_runs, runs),
            jobs=parse_option("--jobs", parse_jobs, jobs),
            dask=dask,
            fits=read_filter(keyword, go_run),
            mode=mode,
            output=output,
            json=json,
        ),
    )
