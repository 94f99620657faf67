"""``raftkit test``: run tests against an implementation."""

import sys
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.naming import answer_as_asked, or_default
from raftkit.cli.options import (
    ApartOption,
    ClockFactorOption,
    ClockOption,
    CpuLimitOption,
    DiskOption,
    GoRunOption,
    ImplOption,
    IsolateOption,
    JsonOption,
    JunitOption,
    KeywordOption,
    LastFailedOption,
    MemoryLimitOption,
    OraclesOption,
    PreemptOption,
    RaceOption,
    RemarksOption,
    ScheduleOption,
    TestLimitOption,
    TotalLimitOption,
    WatchOption,
    filter_options,
    is_typed,
    parse_jobs,
    parse_option,
    parse_runs,
    read_filter,
    refuse_beside_last_failed,
    required,
)
from raftkit.course.name_filter import NO_LAB_DEMANDS
from raftkit.model import (
    AIMED_TEST,
    KV,
    KV_STORM,
    SCHEDULE,
    SWARM_TEST,
    Clock,
    DiskModel,
    Limits,
    OracleSet,
    Profile,
    RunMode,
)
from raftkit.runs.options import RUN_OPTIONS
from raftkit.support.files import check_writable, remove_reports
from raftkit.support.option_values import (
    draw_seed,
    nanoseconds,
    parse_duration,
    parse_seed,
    parse_seeds,
    parse_size,
)

if TYPE_CHECKING:
    from raftkit.pytest_plugin.session import Options
    from raftkit.report.defects import Defect


def run_tests(
    context: typer.Context,
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="NAMES",
            autocompletion=complete_tests,
            help="Parts (2A or 3A, kv), tests (TestFigure82C) or files (my.yaml, my.yaml::TestX). By default, "
            "parts 2A to 2D run first. If they pass, raftkit runs chaos tests, which inject many faults. "
            "It also tests reads and membership changes if your Raft supports them. In the folder of a "
            "key/value service, the default is kv.",
        ),
    ] = None,
    impl: ImplOption = None,
    seed: Annotated[str | None, typer.Option(metavar="N", help=RUN_OPTIONS["--seed"])] = None,
    seeds: Annotated[str | None, typer.Option(metavar="LIST", help=RUN_OPTIONS["--seeds"])] = None,
    runs: Annotated[
        str,
        typer.Option(
            "--runs",
            "-n",
            metavar="N",
            help="Run every test N times, each time with the next seed. For hundreds of runs, use raftkit stress.",
        ),
    ] = "",
    last_failed: LastFailedOption = False,
    jobs: Annotated[
        str,
        typer.Option(
            "--jobs",
            "-j",
            metavar="N",
            help="How many tests to run at the same time. Default: one for each core, or fewer if the tests are short.",
        ),
    ] = "",
    test_limit: TestLimitOption = "120s",
    total_limit: TotalLimitOption = "600s",
    cpu_limit: CpuLimitOption = "120s",
    memory_limit: MemoryLimitOption = "1GiB",
    trace: Annotated[
        Path | None,
        typer.Option(
            metavar="DIR",
            help="Write the trace of every test to DIR. By default, only failures have a trace.",
        ),
    ] = None,
    json: JsonOption = None,
    junit: JunitOption = None,
    keyword: KeywordOption = "",
    go_run: GoRunOption = "",
    profile: Annotated[
        Profile,
        typer.Option(
            metavar="WHICH",
            help="Which tests to run: lab or library. With lab, all tests run. With library, raftkit leaves "
            "out four tests that demand optimizations which a library need not have: TestRPCBytes2B, "
            "TestCount2B, TestBackup2B and TestFigure8Unreliable2C. The other tests keep their time "
            "limits. So a library that is slow to repair a follower's log can still fail one, such as "
            "TestReliableChurn2C.",
        ),
    ] = Profile.LAB,
    fail_fast: Annotated[bool, typer.Option("--fail-fast", "-x", help="Stop at the first failure.")] = False,
    watch: WatchOption = False,
    no_storm: Annotated[
        bool,
        typer.Option(
            "--no-storm",
            help="Run only the lab's tests. Leave out the chaos tests that otherwise follow them when you give "
            "no NAMES, or only kv.",
        ),
    ] = False,
    isolate: IsolateOption = False,
    apart: ApartOption = False,
    oracles: OraclesOption = OracleSet.ALL,
    preempt: PreemptOption = False,
    race: RaceOption = False,
    clock_factor: ClockFactorOption = 1,
    disk: DiskOption = DiskModel.KILL,
    fail_on_remarks: RemarksOption = False,
    clock: ClockOption = Clock.VIRTUAL,
    schedule: ScheduleOption = SCHEDULE,
    check_determinism: Annotated[
        bool, typer.Option("--check-determinism", help=RUN_OPTIONS["--check-determinism"])
    ] = False,
    stop: Annotated[
        bool,
        typer.Option(
            "-s",
            help="Python only. Open pdb at each breakpoint() in your code. Virtual time stops while pdb is open.",
        ),
    ] = False,
    quiet: Annotated[
        bool, typer.Option("--quiet", "-q", help="Print only failures, remarks, and one line at the end.")
    ] = False,
    verbose: Annotated[
        bool,
        typer.Option(
            "--verbose", "-v", help="Also print what the implementation logs. Only one test runs at a time."
        ),
    ] = False,
) -> int:
    """Run tests on an implementation of Raft.

    Time is virtual, so the lab's tests take seconds instead of minutes. The same seed repeats a run exactly.
    Each failure is saved in .raftkit/runs/last, with a command that repeats the failure.
    """
    from raftkit.pytest_plugin.session import Options, run_session

    remove_reports(json, junit)
    names = [
        part
        for name in names or []
        for part in (name.split(",") if name.replace(",", "").isalnum() else [name])
    ]
    chosen = _choose_seeds(seed, seeds, runs)
    if last_failed:
        refuse_beside_last_failed(
            {"--seed": seed, "--seeds": seeds, "-n": runs, "--watch": watch, "-s": stop}
        )
    if quiet and verbose:
        raise typer.BadParameter("use only one of --quiet and --verbose", param_hint="--quiet")
    limits = Limits(
        test_ns=nanoseconds(required("--test-limit", parse_duration, test_limit)),
        total_ns=nanoseconds(required("--total-limit", parse_duration, total_limit)),
        cpu_seconds=required("--cpu-limit", parse_duration, cpu_limit),
        memory_bytes=required("--memory-limit", parse_size, memory_limit),
    )
    mode = RunMode(
        isolate=isolate,
        apart=apart,
        oracles=oracles,
        checks_rules=oracles is OracleSet.ALL and is_typed(context, "oracles"),
        preempt=preempt,
        race=race,
        clock_factor=clock_factor,
        disk=disk,
        clock=clock,
        schedule=schedule,
        fail_on_remarks=fail_on_remarks,
    )
    if check_determinism and clock is Clock.REAL:
        raise typer.BadParameter(
            "this option does not work with --clock real: two runs in real time always differ",
            param_hint="--check-determinism",
        )
    if stop and isolate:
        raise typer.BadParameter(
            "this option does not work with -s: pdb cannot stop isolated code", param_hint="--isolate"
        )
    if stop and watch:
        raise typer.BadParameter("this option does not work with -s", param_hint="--watch")
    answer_as_asked(impl, *names, keyword, go_run)
    names = names if last_failed else or_default(names, impl)
    is_whole_service = [name.lower() for name in names] == [KV]
    if stop:
        from raftkit.cli.debug import debug_session

        return debug_session(names, impl, chosen, limits, mode)
    if no_storm and is_whole_service:
        no_storms = f"not {KV_STORM} and not {SWARM_TEST} and not {AIMED_TEST}"
        keyword = f"({keyword}) and {no_storms}" if keyword else no_storms
    wanted, fits = keyword, read_filter(keyword, go_run)
    if profile is Profile.LIBRARY:
        wanted = f"({keyword}) and {NO_LAB_DEMANDS}" if keyword else NO_LAB_DEMANDS
        fits = read_filter(wanted, go_run)
    for option, path in (("--json", json), ("--junit", junit)):
        check_writable(option, path)
    _check_folder("--trace", trace)
    workers = 1 if verbose else parse_option("--jobs", parse_jobs, jobs or "")
    options = Options(
        names=names,
        storms_last=(is_whole_service or not names) and not (keyword or go_run or no_storm),
        implementation=impl,
        seeds=chosen,
        limits=limits,
        jobs=workers,
        trace_dir=trace,
        json=json,
        junit=junit,
        fits=fits,
        filter_options=filter_options(wanted, go_run),
        fail_fast=fail_fast,
        check_determinism=check_determinism,
        mode=mode,
        quiet=quiet,
        verbose=verbose,
        on_single_failure=None if quiet else lambda folder: _say_when_decided(folder, workers),
        on_defects=lambda run, defects, warn: _find_needs(run, defects, workers, warn),
    )
    if last_failed:
        from raftkit.pytest_plugin.last_failed import last_failed_options

        options = last_failed_options(options)
        answer_as_asked(options.implementation, *names, keyword, go_run)
    return _watch(options) if watch else run_session(options)


def _choose_seeds(seed: str | None, seeds: str | None, runs: str) -> list[int]:
    if seeds is not None:
        if seed is not None or runs:
            other = "-n" if runs else "--seed"
            raise typer.BadParameter(f"use only one of {other} and --seeds", param_hint="--seeds")
        return required("--seeds", parse_seeds, seeds)
    first = draw_seed() if seed is None else required("--seed", parse_seed, seed)
    count = parse_option("-n", parse_runs, runs) or 1
    return required("-n", parse_seeds, f"{first}..{first + count - 1}")


def _watch(options: "Options") -> int:
    from raftkit.pytest_plugin.watch import watch

    return watch(options)


def _find_needs(run: Path, defects: "list[Defect]", jobs: int | None, warn: Callable[[str], None]) -> None:
    from raftkit.runs.course_tests import has_course_test

    if not all(has_course_test(each.result for each in defect.records) for defect in defects):
        from raftkit.commands.needs.session import find_needs  # slow to import

        find_needs(run, defects, jobs, warn)


def _say_when_decided(folder: Path, jobs: int | None) -> None:
    """Only for a person at a terminal, who has seen the test fail: a script should not wait for it."""
    from raftkit.report.screen.terminal import is_terminal, open_screen, print_error
    from raftkit.runs.after_verdict import after_verdict

    if is_terminal(sys.stdout):
        with after_verdict(
            "the search for the deciding moment", lambda text: print_error(f"warning: {text}")
        ):
            from raftkit.commands.when_decided.session import show_if_cheap

            show_if_cheap(folder, open_screen(), jobs)


def _check_folder(option: str, path: Path | None) -> None:
    """Make a folder, and refuse it now if that cannot be."""
    try:
        if path is not None:
            path.mkdir(parents=True, exist_ok=True)
            (path / ".raftkit").touch()
            (path / ".raftkit").unlink()
    except OSError as error:
        raise typer.BadParameter(
            f"raftkit cannot write in {path}: {error.strerror}; choose another folder", param_hint=option
        ) from None
