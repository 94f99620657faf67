"""``raftkit stress``: many seeds on all cores."""

from dataclasses import replace
from typing import Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.naming import answer_as_asked
from raftkit.cli.options import (
    ApartOption,
    ArchiveOption,
    ClockFactorOption,
    CpuLimitOption,
    DaskOption,
    ForOption,
    GoRunOption,
    ImplOption,
    IsolateOption,
    JobsOption,
    JsonOption,
    KeepOption,
    LoopOption,
    MemoryLimitOption,
    OraclesOption,
    OutputOption,
    PageOption,
    PreemptOption,
    RaceOption,
    RemarksOption,
    RunsOption,
    SeedsOption,
    TestLimitOption,
    UntilFailOption,
    VerboseOption,
    parse_jobs,
    parse_option,
    parse_runs,
    read_filter,
    read_limits,
    refuse_what_does_not_fit,
)
from raftkit.model import USUAL_MODE, OracleSet
from raftkit.option_values import parse_duration, parse_seeds


def stress(
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="NAMES",
            autocompletion=complete_tests,
            help="Parts (2A), tests (TestFigure82C) or files (my.yaml). Default: 2A to 2D. With "
            "--resume, give the run that you want to continue.",
        ),
    ] = None,
    impl: ImplOption = None,
    runs: RunsOption = "",
    jobs: JobsOption = "",
    dask: DaskOption = "",
    seeds: SeedsOption = "",
    duration: ForOption = "",
    until_fail: UntilFailOption = False,
    loop: LoopOption = False,
    sequential: Annotated[
        bool,
        typer.Option("--sequential", "-s", help="Run one test with all seeds before the next test begins."),
    ] = False,
    keyword: Annotated[
        str,
        typer.Option(
            "-k",
            metavar="EXPR",
            help="Run only tests whose name or title matches EXPR, such as 'Snapshot and not Crash'.",
        ),
    ] = "",
    go_run: GoRunOption = "",
    resume: Annotated[
        bool,
        typer.Option(
            "--resume",
            help="Continue the last run. To continue another run, give its id or its folder as NAMES.",
        ),
    ] = False,
    output: OutputOption = None,
    keep: KeepOption = "",
    archive: ArchiveOption = False,
    json: JsonOption = None,
    verbose: VerboseOption = False,
    page: PageOption = False,
    isolate: IsolateOption = False,
    apart: ApartOption = False,
    oracles: OraclesOption = OracleSet.ALL,
    preempt: PreemptOption = False,
    race: RaceOption = False,
    clock_factor: ClockFactorOption = 1,
    fail_on_remarks: RemarksOption = False,
    test_limit: TestLimitOption = "120s",
    cpu_limit: CpuLimitOption = "120s",
    memory_limit: MemoryLimitOption = "1GiB",
) -> int:
    """Run tests with many seeds on all cores, and show how often each test fails.

    Failures with the same cause are shown as one group. Each group has a command that repeats one of its failures.
    After Ctrl-C or a crash, continue with raftkit stress --resume.
    """
    from raftkit.stress.session import StressOptions, run_stress

    refuse_what_does_not_fit(seeds=seeds, runs=runs, dask=dask, jobs=jobs, keep=keep)
    answer_as_asked(impl, *names or (), keyword, go_run)
    return run_stress(
        StressOptions(
            names=names or [],
            implementation=impl,
            limits=read_limits(test_limit, cpu_limit, memory_limit),
            seeds=tuple(parse_option("--seeds", parse_seeds, seeds) or ()),
            runs=parse_option("-n", parse_runs, runs),
            is_endless=loop or bool(duration) or until_fail,
            seconds=parse_option("--for", parse_duration, duration),
            until_fail=until_fail,
            jobs=parse_option("--jobs", parse_jobs, jobs),
            dask=dask,
            fits=read_filter(keyword, go_run),
            resume=resume,
            output=output,
            keep="all" if archive else keep,
            in_turn=sequential,
            mode=replace(
                USUAL_MODE,
                isolate=isolate,
                apart=apart,
                oracles=oracles,
                preempt=preempt,
                race=race,
                clock_factor=clock_factor,
                fail_on_remarks=fail_on_remarks,
            ),
            json=json,
            verbose=verbose,
            page=page,
        )
    )
