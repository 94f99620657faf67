"""``raftkit perf``: latency, failover and traffic."""

from typing import Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.options import (
    ImplOption,
    IsolateOption,
    JobsOption,
    LatencyOption,
    SeedsOption,
    parse_jobs,
    parse_option,
    parse_runs,
    refuse_seeds_beside,
)
from raftkit.cli.output_options import JsonOption, OutputOption
from raftkit.cli.run_options import require_isolation
from raftkit.errors import RaftkitError
from raftkit.model import RunMode
from raftkit.support.option_values import parse_latency, parse_seed, parse_seeds
from raftkit.support.output_files import remove_reports


def perf(
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="NAMES",
            autocompletion=complete_tests,
            help="The workloads: tests (TestFailoverPerf) or suite files (my.yaml). Default: the suite perf.",
        ),
    ] = None,
    impl: ImplOption = None,
    against: Annotated[
        str | None,
        typer.Option(
            metavar="SPEC",
            help="Compare with this version: a file, a folder, or REVISION:FILE in git, such as HEAD:raft.py.",
        ),
    ] = None,
    latency: LatencyOption = "",
    runs: Annotated[
        str, typer.Option("--runs", "-n", metavar="N", help="How many seeds to use. Default: 10.")
    ] = "",
    seed: Annotated[str, typer.Option(metavar="N", help="The first seed. Default: random.")] = "",
    seeds: SeedsOption = "",
    jobs: JobsOption = "",
    isolate: IsolateOption = False,
    output: OutputOption = None,
    json: JsonOption = None,
) -> int:
    """Measure latency, failover and traffic in virtual time, and show what a change did to them.

    Examples:
      raftkit perf --latency 5ms                # one table, and a page with plots
      raftkit perf --against HEAD:raft.py       # compare with the last commit

    The oracles check every run, and a Raft that fails gets no figures. A slower Raft is no failure.
    """
    from raftkit.commands.perf.session import run_perf
    from raftkit.report.files.json_report import write_refusal
    from raftkit.sessions.batch.plan.options import BatchOptions

    remove_reports(json)
    refuse_seeds_beside(seeds, runs, seed)
    if against == "":  # as from an unset variable in a script
        raise typer.BadParameter("name a version, such as HEAD:raft.py", param_hint="--against")
    options = BatchOptions(
        names=names or [],
        implementation=impl,
        seed=parse_option("--seed", parse_seed, seed),
        seeds=tuple(parse_option("--seeds", parse_seeds, seeds) or ()),
        runs=parse_option("-n", parse_runs, runs),
        jobs=parse_option("--jobs", parse_jobs, jobs),
        mode=RunMode(isolate=isolate, latency=parse_option("--latency", parse_latency, latency)),
        output=output,
        json=json,
    )
    try:
        require_isolation(options.mode)
        return run_perf(against, options)
    except RaftkitError as error:
        write_refusal(error, json)
        raise
