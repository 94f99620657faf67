"""The options that ``raftkit test``, ``stress``, ``chaos`` and ``gotest`` share, each declared once.

``option_groups.py`` gives these groups to a command. ``many_runs.py`` has a further one, for batches.
"""

import functools
from dataclasses import dataclass, replace
from typing import Annotated, Any

import typer

from raftkit.cli.option_groups import Command
from raftkit.cli.options import (
    ApartOption,
    ClockFactorOption,
    CpuLimitOption,
    DiskOption,
    FailOnWarningsOption,
    ImplOption,
    IsolateOption,
    JobsOption,
    LatencyOption,
    MemoryLimitOption,
    OraclesOption,
    PreemptOption,
    RaceOption,
    ScheduleOption,
    TestLimitOption,
    is_typed,
    log_level,
    parse_option,
)
from raftkit.cli.output_options import JsonOption, JunitOption, refuse_same_file
from raftkit.errors import RaftkitError, refuse_other_simulator
from raftkit.model import SIMULATOR_VERSION, Clock, OracleSet, RunMode
from raftkit.sessions.options import RUN_OPTIONS, USUAL_LIMITS
from raftkit.support.option_values import parse_latency
from raftkit.support.output_files import remove_reports


@dataclass(frozen=True, kw_only=True)
class CommonOptions:
    """The options of all four commands, as the user has typed them. Each field but the first is an option."""

    context: typer.Context
    runs: Annotated[
        str,
        typer.Option(
            "--runs",
            "-n",
            metavar="N",
            help="Run each test N times, with consecutive seeds. Default: 100, or no limit with --for, -x or -l.",
        ),
    ] = ""
    seed: Annotated[
        str | None,
        typer.Option(
            metavar="N",
            help="The random seed; with -n, the first seed. The same seed repeats a run exactly. Default: random.",
        ),
    ] = None
    seeds: Annotated[
        str | None,
        typer.Option(
            metavar="LIST", help="Which seeds to use, such as 1000..1999 or 1,2,5. Default: random."
        ),
    ] = None
    fail_fast: Annotated[
        bool, typer.Option("--fail-fast", "--until-fail", "-x", help="Stop at the first failure.")
    ] = False
    jobs: JobsOption = ""
    isolate: IsolateOption = False
    fail_on_warnings: FailOnWarningsOption = False
    schedule: ScheduleOption = SIMULATOR_VERSION
    test_limit: TestLimitOption = USUAL_LIMITS["--test-limit"]
    cpu_limit: CpuLimitOption = USUAL_LIMITS["--cpu-limit"]
    memory_limit: MemoryLimitOption = USUAL_LIMITS["--memory-limit"]
    json: JsonOption = None
    junit: JunitOption = None
    quiet: Annotated[
        bool,
        typer.Option("--quiet", "-q", help="Print only failures, findings, warnings and the summary."),
    ] = False
    verbose: Annotated[
        bool,
        typer.Option(
            "--verbose",
            "-v",
            help="Print every failure, not only the first of each kind. gotest also prints the output of "
            "every test.",
        ),
    ] = False

    def __post_init__(self) -> None:
        # This comes first: after any later refusal, nobody may take an earlier report for this command's.
        remove_reports(self.json, self.junit)
        if self.quiet and self.verbose:
            raise typer.BadParameter("use only one of --quiet and --verbose", param_hint="--quiet")
        refuse_same_file({"--json": self.json, "--junit": self.junit})

    def complete_mode(self, mode: RunMode) -> RunMode:
        """Add these options to the mode that a command has made of its other options."""
        refuse_other_simulator(self.schedule, f"--schedule={self.schedule}")
        mode = replace(mode, isolate=self.isolate, fail_on_remarks=self.fail_on_warnings)
        require_isolation(mode)
        return mode


def require_isolation(mode: RunMode) -> None:
    """Refuse before a session begins if its runs must be isolated, and this machine cannot do that."""
    if mode.isolate:
        from raftkit.worlds.sandbox import isolation_here  # slow to import

        isolation_here().require()


def with_refusal_as_json(command: Command) -> Command:
    """Let a command with the parameter ``common`` tell the reader of ``--json -`` why it cannot run its tests."""

    @functools.wraps(command)
    def run(**values: Any) -> int:
        try:
            return command(**values)
        except RaftkitError as error:
            from raftkit.report.files.json_report import write_refusal

            write_refusal(error, values["common"].json)
            raise

    return run


@dataclass(frozen=True, kw_only=True)
class SuiteOptions:
    """The options of the commands that run raftkit's own tests: all but ``gotest``."""

    impl: ImplOption = None
    apart: ApartOption = False
    oracles: OraclesOption = OracleSet.ALL
    preempt: PreemptOption = False
    no_held_calls: Annotated[bool, typer.Option("--no-held-calls", help=RUN_OPTIONS["--no-held-calls"])] = (
        False
    )
    replace_persister: Annotated[
        bool, typer.Option("--replace-persister", help=RUN_OPTIONS["--replace-persister"])
    ] = False
    race: RaceOption = False
    clock_factor: ClockFactorOption = 1
    latency: LatencyOption = ""
    disk: DiskOption = None
    log_level: Annotated[str | None, typer.Option(metavar="LEVEL", help=RUN_OPTIONS["--log-level"])] = None

    def mode(self, common: CommonOptions) -> RunMode:
        """Return the mode that these options and the common ones ask for."""
        mode = RunMode(
            apart=self.apart,
            oracles=self.oracles,
            # `all` is also the default, which checks only a sample of the runs.
            checks_rules=self.oracles is OracleSet.ALL and is_typed(common.context, "oracles"),
            preempt=self.preempt,
            holds_calls=not self.no_held_calls,
            replace_persister=self.replace_persister,
            race=self.race,
            clock_factor=self.clock_factor,
            latency=parse_option("--latency", parse_latency, self.latency),
            disk=self.disk,
            log_level=log_level(self.log_level),
        )
        return common.complete_mode(mode)


@dataclass(frozen=True, kw_only=True)
class ClockOptions:
    """The two ways to ask ``test`` and ``gotest`` for real time."""

    clock: Annotated[Clock, typer.Option(metavar="WHICH", help=RUN_OPTIONS["--clock"])] = Clock.VIRTUAL
    real: Annotated[bool, typer.Option("--real", help="The same as --clock real.")] = False

    def chosen(self, context: typer.Context) -> Clock:
        """Return the clock that the user has asked for."""
        if not self.real:
            return self.clock
        if self.clock is Clock.VIRTUAL and is_typed(context, "clock"):
            raise typer.BadParameter("use only one of --real and --clock virtual", param_hint="--real")
        return Clock.REAL
