"""The options of a batch, declared once for ``raftkit stress``, ``chaos`` and ``gotest``."""

import functools
import inspect
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Annotated, Any

import typer

from raftkit.cli.help_text import options
from raftkit.cli.options import (
    ApartOption,
    ClockFactorOption,
    CpuLimitOption,
    DaskOption,
    DiskOption,
    ImplOption,
    IsolateOption,
    JobsOption,
    JsonOption,
    JunitOption,
    MemoryLimitOption,
    OraclesOption,
    OutputOption,
    PageOption,
    PreemptOption,
    RaceOption,
    RemarksOption,
    ScheduleOption,
    SeedsOption,
    TestLimitOption,
    filter_options,
    is_typed,
    parse_jobs,
    parse_option,
    parse_runs,
    read_filter,
    read_limits,
    refuse_jobs_with,
)
from raftkit.model import SCHEDULE, DiskModel, OracleSet, RunMode
from raftkit.support.files import check_writable, remove_reports
from raftkit.support.option_values import parse_duration, parse_seed, parse_seeds

if TYPE_CHECKING:
    from raftkit.runs.batch.plan.options import BatchOptions

KEEPS = ("few", "failing", "all")
SequentialOption = Annotated[
    bool,
    typer.Option("--sequential", "-s", help="Run one test with all seeds before the next test begins."),
]


@dataclass(frozen=True, kw_only=True)
class ManyRuns:
    """Each field but the first is an option. Most short names are those of ``dstest``, a script for the Go lab."""

    context: typer.Context
    runs: Annotated[
        str,
        typer.Option(
            "--runs",
            "-n",
            metavar="N",
            help="How many times to run each test, each time with the next seed. Default: 1 for gotest, 100 for "
            "stress and chaos, and no limit with --for, -x or -l.",
        ),
    ] = ""
    seed: Annotated[
        str, typer.Option(metavar="N", help="The seed of each test's first run. Default: random.")
    ] = ""
    seeds: SeedsOption = ""
    duration: Annotated[
        str, typer.Option("--for", metavar="TIME", help="Stop after this much real time, such as 10m or 8h.")
    ] = ""
    until_fail: Annotated[bool, typer.Option("--until-fail", "-x", help="Stop at the first failure.")] = False
    loop: Annotated[bool, typer.Option("--loop", "-l", help="Run until Ctrl-C.")] = False
    resume: Annotated[
        bool,
        typer.Option(
            "--resume",
            help="Continue the last run. To continue another run, give its id or its folder as the argument.",
        ),
    ] = False
    jobs: JobsOption = ""
    dask: DaskOption = ""
    isolate: IsolateOption = False
    fail_on_remarks: RemarksOption = False
    schedule: ScheduleOption = SCHEDULE
    test_limit: TestLimitOption = "120s"
    cpu_limit: CpuLimitOption = "120s"
    memory_limit: MemoryLimitOption = "1GiB"
    output: OutputOption = None
    keep: Annotated[
        str,
        typer.Option(
            metavar="WHICH",
            help="Which runs keep their trace or output: few (three for each kind of failure), failing or "
            "all. Default: few, or failing for gotest with one seed.",
        ),
    ] = ""
    archive: Annotated[bool, typer.Option("--archive", "-a", hidden=True, help="The same as --keep all.")] = (
        False
    )
    json: JsonOption = None
    junit: JunitOption = None
    verbose: Annotated[
        bool,
        typer.Option(
            "--verbose",
            "-v",
            help="Print every failure, not only the first of each kind. gotest also prints the output of "
            "every test.",
        ),
    ] = False
    page: PageOption = False

    def __post_init__(self) -> None:
        remove_reports(self.json, self.junit)
        if self.seeds and (self.runs or self.seed):
            other = "-n" if self.runs else "--seed"
            raise typer.BadParameter(f"use only one of --seeds and {other}", param_hint="--seeds")
        refuse_jobs_with(self.dask, self.jobs)
        check_writable("--json", self.json)
        check_writable("--junit", self.junit)
        if self.keep and self.keep not in KEEPS:
            raise typer.BadParameter(
                f"{self.keep!r} is not known: choose from {', '.join(KEEPS)}", param_hint="--keep"
            )

    def read(
        self,
        names: list[str],
        impl: str | None,
        mode: RunMode,
        keyword: str = "",
        go_run: str = "",
        in_turn: bool = False,
        total_limit: str = "",
    ) -> "BatchOptions":
        """Parse the options' texts, and add what the command's own arguments and options say."""
        from raftkit.runs.batch.plan.options import BatchOptions, StopCondition

        return BatchOptions(
            names=names,
            implementation=impl,
            fits=read_filter(keyword, go_run),
            filter_options=filter_options(keyword, go_run),
            seed=parse_option("--seed", parse_seed, self.seed),
            seeds=tuple(parse_option("--seeds", parse_seeds, self.seeds) or ()),
            runs=parse_option("-n", parse_runs, self.runs),
            loop=self.loop,
            until=StopCondition(
                seconds=parse_option("--for", parse_duration, self.duration), failure=self.until_fail
            ),
            resume=self.resume,
            in_turn=in_turn,
            jobs=parse_option("--jobs", parse_jobs, self.jobs),
            dask=self.dask,
            mode=replace(
                mode, isolate=self.isolate, fail_on_remarks=self.fail_on_remarks, schedule=self.schedule
            ),
            limits=read_limits(self.test_limit, self.cpu_limit, self.memory_limit, total_limit),
            output=self.output,
            keep="all" if self.archive else self.keep,
            json=self.json,
            junit=self.junit,
            verbose=self.verbose,
            page=self.page,
            given=tuple(
                max(each.opts, key=len)
                for each in options(self.context.command)
                if is_typed(self.context, each.name)
            ),
        )


@dataclass(frozen=True, kw_only=True)
class ManySuiteRuns(ManyRuns):
    """With the options that only raftkit's own tests have."""

    impl: ImplOption = None
    apart: ApartOption = False
    oracles: OraclesOption = OracleSet.ALL
    preempt: PreemptOption = False
    race: RaceOption = False
    clock_factor: ClockFactorOption = 1
    disk: DiskOption = DiskModel.KILL

    @property
    def mode(self) -> RunMode:
        """What these further options say."""
        return RunMode(
            apart=self.apart,
            oracles=self.oracles,
            checks_rules=self.oracles is OracleSet.ALL and is_typed(self.context, "oracles"),
            preempt=self.preempt,
            race=self.race,
            clock_factor=self.clock_factor,
            disk=self.disk,
        )


def with_many_runs(command: Callable[..., int]) -> Callable[..., int]:
    """Give a command the fields of its first parameter's class as options. That parameter receives their values."""
    first, *own = inspect.signature(command).parameters.values()
    shared = inspect.signature(first.annotation).parameters
    parameters = [each.replace(kind=each.KEYWORD_ONLY) for each in (*shared.values(), *own)]
    parameters.sort(key=lambda each: each.name != "impl")  # the help begins with it

    @functools.wraps(command)
    def run(**values: Any) -> int:
        many = first.annotation(**{name: values.pop(name) for name in shared})
        return command(many, **values)

    # typer reads a command's options from these two attributes.
    run.__dict__["__signature__"] = inspect.Signature(parameters)
    run.__annotations__ = {each.name: each.annotation for each in parameters}
    return run
