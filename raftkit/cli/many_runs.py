"""The options of a batch, declared once for ``raftkit stress``, ``chaos`` and ``gotest``."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, Annotated

import typer

from raftkit.cli.help_text import options
from raftkit.cli.options import (
    DaskOption,
    PageOption,
    filter_options,
    is_typed,
    parse_jobs,
    parse_option,
    parse_runs,
    read_filter,
    read_limits,
    refuse_jobs_with,
    refuse_seeds_beside,
)
from raftkit.cli.output_options import OutputOption
from raftkit.cli.run_options import CommonOptions
from raftkit.model import RunMode
from raftkit.support.option_values import parse_duration, parse_seed, parse_seeds

if TYPE_CHECKING:
    from raftkit.sessions.batch.plan.options import BatchOptions

KEEPS = ("few", "failing", "all")
SequentialOption = Annotated[
    bool,
    typer.Option("--sequential", "-s", help="Finish all seeds of one test before starting the next test."),
]


@dataclass(frozen=True, kw_only=True)
class ManyRuns:
    """The options that a batch has beside the common ones. Most short names are those of the script ``dstest``."""

    duration: Annotated[
        str, typer.Option("--for", metavar="TIME", help="Stop after this much real time, such as 10m or 8h.")
    ] = ""
    loop: Annotated[bool, typer.Option("--loop", "-l", help="Run until Ctrl-C.")] = False
    resume: Annotated[
        bool,
        typer.Option(
            "--resume",
            help="Continue the last session. For an earlier one, also give its results folder, or its id from "
            "'raftkit runs'. stress can continue a chaos session, but chaos only its own.",
        ),
    ] = False
    dask: DaskOption = ""
    output: OutputOption = None
    keep: Annotated[
        str,
        typer.Option(
            metavar="WHICH",
            help="Which runs keep their trace or output: few (three per kind of failure), failing or all. "
            "Default: few.",
        ),
    ] = ""
    archive: Annotated[bool, typer.Option("--archive", "-a", hidden=True, help="The same as --keep all.")] = (
        False
    )
    page: PageOption = False

    def __post_init__(self) -> None:
        if self.keep and self.keep not in KEEPS:
            raise typer.BadParameter(
                f"{self.keep!r} is not known: choose from {', '.join(KEEPS)}", param_hint="--keep"
            )

    def read(
        self,
        common: CommonOptions,
        names: list[str],
        impl: str | None,
        mode: RunMode,
        keyword: str = "",
        go_run: str = "",
        in_turn: bool = False,
        total_limit: str = "",
    ) -> "BatchOptions":
        """Parse these options and the common ones, and add the command's own arguments and options."""
        from raftkit.sessions.batch.plan.options import BatchOptions, StopCondition

        refuse_seeds_beside(common.seeds, common.runs, common.seed)
        refuse_jobs_with(self.dask, common.jobs)
        return BatchOptions(
            names=names,
            implementation=impl,
            fits=read_filter(keyword, go_run),
            filter_options=filter_options(keyword, go_run),
            seed=parse_option("--seed", parse_seed, common.seed or ""),
            seeds=tuple(parse_option("--seeds", parse_seeds, common.seeds or "") or ()),
            runs=parse_option("-n", parse_runs, common.runs),
            loop=self.loop,
            until=StopCondition(
                seconds=parse_option("--for", parse_duration, self.duration), failure=common.fail_fast
            ),
            resume=self.resume,
            in_turn=in_turn,
            jobs=parse_option("--jobs", parse_jobs, common.jobs),
            dask=self.dask,
            mode=mode,
            limits=read_limits(common.test_limit, common.cpu_limit, common.memory_limit, total_limit),
            output=self.output,
            keep="all" if self.archive else self.keep,
            json=common.json,
            junit=common.junit,
            verbose=common.verbose,
            quiet=common.quiet,
            page=self.page,
            given=_given_options(common.context),
        )


def _given_options(context: typer.Context) -> tuple[str, ...]:
    """Return the longest name of each option that was typed, or comes from the project's settings."""
    settings = context.default_map or {}
    given = [
        option
        for option in options(context.command)
        if option.name in settings or is_typed(context, option.name)
    ]
    return tuple(max(option.opts, key=len) for option in given)
