"""``raftkit test``: run tests against an implementation."""

import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.naming import name_tests_as_asked, or_default
from raftkit.cli.option_groups import with_option_groups
from raftkit.cli.options import (
    ColorOption,
    GoRunOption,
    KeywordOption,
    LastFailedOption,
    TotalLimitOption,
    WatchOption,
    filter_options,
    parse_jobs,
    parse_option,
    parse_runs,
    read_filter,
    refuse_beside_last_failed,
    required,
)
from raftkit.cli.run_options import ClockOptions, CommonOptions, SuiteOptions, with_refusal_as_json
from raftkit.course.name_filter import NO_LAB_DEMANDS
from raftkit.model import AIMED_TEST, KV, KV_STORM, SWARM_TEST, Clock, Limits, Profile, Result
from raftkit.report.screen.color import ColorChoice
from raftkit.runs.options import RUN_OPTIONS, USUAL_LIMITS
from raftkit.support.option_values import (
    draw_seed,
    nanoseconds,
    parse_duration,
    parse_seed,
    parse_seeds,
    parse_size,
)

if TYPE_CHECKING:
    from raftkit.report.defects import Defect


@with_option_groups(
    seed=RUN_OPTIONS["--seed"],
    seeds=RUN_OPTIONS["--seeds"],
    runs="Run every test N times, each time with the next seed. For hundreds of runs, use raftkit stress.",
    jobs="How many tests to run at the same time. Default: one for each core, or fewer if the tests are short.",
    quiet="Print only failures, remarks, and one line at the end.",
    verbose="Also print what the implementation logs. Only one test runs at a time.",
)
@with_refusal_as_json
def run_tests(
    common: CommonOptions,
    suite: SuiteOptions,
    clocks: ClockOptions,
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
    last_failed: LastFailedOption = False,
    total_limit: TotalLimitOption = USUAL_LIMITS["--total-limit"],
    trace: Annotated[
        Path | None,
        typer.Option(
            metavar="DIR",
            help="Write the trace of every test to DIR. By default, only failures have a trace.",
        ),
    ] = None,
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
    watch: WatchOption = False,
    color: ColorOption = ColorChoice.AUTO,
    no_storm: Annotated[
        bool,
        typer.Option(
            "--no-storm",
            help="Run only the lab's tests. Leave out the chaos tests that otherwise follow them when you give "
            "no NAMES, or only kv.",
        ),
    ] = False,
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
) -> int:
    """Run tests on an implementation of Raft.

    Time is virtual, so the lab's tests take seconds instead of minutes. The same seed repeats a run exactly.
    Each failure is saved in .raftkit/runs/last, with a command that repeats the failure.
    """
    from raftkit.pytest_plugin.session import run_session
    from raftkit.pytest_plugin.session_options import Options

    seeds = _choose_seeds(common)
    if last_failed:
        refuse_beside_last_failed(
            {"--seed": common.seed, "--seeds": common.seeds, "-n": common.runs, "--watch": watch, "-s": stop}
        )
    limits = _read_limits(common, total_limit)
    mode = replace(suite.mode(common), clock=clocks.chosen(common.context))
    if check_determinism and mode.clock is Clock.REAL:
        raise typer.BadParameter(
            "this option does not work with --clock real: two runs in real time always differ",
            param_hint="--check-determinism",
        )
    if stop and mode.isolate:
        raise typer.BadParameter(
            "this option does not work with -s: pdb cannot stop isolated code", param_hint="--isolate"
        )
    if stop and watch:
        raise typer.BadParameter("this option does not work with -s", param_hint="--watch")

    names = _split_lists(names or [])
    name_tests_as_asked(suite.impl, *names, keyword, go_run)
    if not last_failed:
        names = or_default(names, suite.impl)
    if stop:  # pdb needs the terminal, so the tests run in this process, and without pytest
        from raftkit.cli.debug import debug_session

        return debug_session(names, suite.impl, seeds, limits, mode)

    is_whole_service = [name.lower() for name in names] == [KV]
    wants_all_tests = (is_whole_service or not names) and not (keyword or go_run or no_storm)
    if no_storm and is_whole_service:  # a service's storms are among the tests of `kv`
        keyword = _narrow(keyword, f"not {KV_STORM} and not {SWARM_TEST} and not {AIMED_TEST}")
    fits = read_filter(keyword, go_run)  # first without the profile, so that a refusal quotes the user's text
    full_keyword = keyword
    if profile is Profile.LIBRARY:
        full_keyword = _narrow(keyword, NO_LAB_DEMANDS)
        fits = read_filter(full_keyword, go_run)
    _check_folder("--trace", trace)
    jobs = 1 if common.verbose else parse_option("--jobs", parse_jobs, common.jobs)

    options = Options(
        names=names,
        storms_last=wants_all_tests,
        implementation=suite.impl,
        seeds=seeds,
        limits=limits,
        jobs=jobs,
        trace_dir=trace,
        json=common.json,
        junit=common.junit,
        fits=fits,
        filter_options=filter_options(full_keyword, go_run),
        fail_fast=common.fail_fast,
        check_determinism=check_determinism,
        mode=mode,
        quiet=common.quiet,
        verbose=common.verbose,
        on_single_failure=None if common.quiet else lambda folder: _say_when_decided(folder, jobs),
        on_defects=lambda run, defects, results, warn: _find_needs(run, defects, results, jobs, warn),
    )
    if last_failed:
        from raftkit.pytest_plugin.last_failed import last_failed_options

        options = last_failed_options(options)
        # Only now is the implementation known, and with it the edition whose names the screen uses.
        name_tests_as_asked(options.implementation, *names, keyword, go_run)
    if watch:
        from raftkit.pytest_plugin.watch import watch as watch_saves

        return watch_saves(options)
    return run_session(options)


def _split_lists(arguments: list[str]) -> list[str]:
    """Turn ``2A,2B`` into two names. A path may have a comma of its own, so it stays whole."""
    names = []
    for argument in arguments:
        if argument.replace(",", "").isalnum():
            names += argument.split(",")
        else:
            names.append(argument)
    return names


def _narrow(keyword: str, condition: str) -> str:
    """Return the expression for ``-k`` that also demands a condition."""
    return f"({keyword}) and {condition}" if keyword else condition


def _choose_seeds(common: CommonOptions) -> list[int]:
    if common.seeds is not None:
        if common.seed is not None or common.runs:
            other = "-n" if common.runs else "--seed"
            raise typer.BadParameter(f"use only one of {other} and --seeds", param_hint="--seeds")
        return required("--seeds", parse_seeds, common.seeds)
    first = draw_seed() if common.seed is None else required("--seed", parse_seed, common.seed)
    count = parse_option("-n", parse_runs, common.runs) or 1
    return required("-n", parse_seeds, f"{first}..{first + count - 1}")


def _read_limits(common: CommonOptions, total_limit: str) -> Limits:
    """Unlike a batch, this command refuses an empty value, such as a script's variable that was not set."""
    return Limits(
        test_ns=nanoseconds(required("--test-limit", parse_duration, common.test_limit)),
        total_ns=nanoseconds(required("--total-limit", parse_duration, total_limit)),
        cpu_seconds=required("--cpu-limit", parse_duration, common.cpu_limit),
        memory_bytes=required("--memory-limit", parse_size, common.memory_limit),
    )


def _find_needs(
    run: Path, defects: "list[Defect]", results: list[Result], jobs: int | None, warn: Callable[[str], None]
) -> None:
    from raftkit.runs.course_tests import has_course_test

    if not all(has_course_test(each.result for each in defect.records) for defect in defects):
        from raftkit.commands.needs.session import find_needs  # slow to import

        events = sum(result.counted_events for result in results)
        find_needs(run, defects, jobs, warn, runs=len(results), events=events)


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
