"""The options of ``raftkit test``. ``commands/test/`` does the work."""

from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.naming import name_tests_as_asked, or_default
from raftkit.cli.option_groups import with_option_groups
from raftkit.cli.options import (
    ColorOption,
    GoRunOption,
    KeywordOption,
    LastFailedOption,
    ProfileOption,
    TotalLimitOption,
    WatchOption,
    filter_options,
    is_typed,
    parse_jobs,
    parse_option,
    parse_or_refuse,
    parse_runs,
    read_filter,
    read_limits,
    refuse_beside,
    refuse_with,
)
from raftkit.cli.output_options import output_path
from raftkit.cli.run_options import (
    ClockOptions,
    CommonOptions,
    SuiteOptions,
    require_isolation,
    with_refusal_as_json,
)
from raftkit.model import AIMED_TEST, KV, KV_STORM, SWARM_TEST, Clock, Profile
from raftkit.report.screen.color import ColorChoice
from raftkit.sessions.options import RUN_OPTIONS, USUAL_LIMITS
from raftkit.support.option_values import (
    draw_seed,
    parse_seed,
    parse_seeds,
    whole_number,
)
from raftkit.support.output_files import make_folder

LARGEST_COUNT = 1_000_000
"""The largest value of --maxfail and --durations."""


@with_option_groups(
    runs="Run each test N times, with consecutive seeds. For hundreds of runs, use raftkit stress.",
    jobs="How many tests to run in parallel. Default: one per core, or fewer if the tests are short.",
    quiet="Print only failures, warnings and the last line.",
    verbose="Also print your Raft's log messages. Tests then run one at a time.",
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
            help="Parts (2A to 2D, also called 3A to 3D; kv for the key/value lab), tests (TestFigure82C) or "
            "suite files (my.yaml, my.yaml::TestX). "
            "Default: the tests in the project's settings, or else parts 2A to 2D. "
            "If those pass, raftkit continues with chaos tests, which inject many "
            "faults, and then tests extras such as membership changes, if your Raft has them. In the folder "
            "of a key/value service, the default is kv.",
        ),
    ] = None,
    last_failed: LastFailedOption = False,
    total_limit: TotalLimitOption = USUAL_LIMITS["--total-limit"],
    trace: Annotated[
        Path | None,
        typer.Option(
            metavar="DIR",
            parser=output_path,
            help="Write every test's trace (a record of all its events) to DIR. By default, only failed tests "
            "keep a trace.",
        ),
    ] = None,
    keyword: KeywordOption = "",
    go_run: GoRunOption = "",
    profile: ProfileOption = Profile.LAB,
    collect_only: Annotated[
        bool, typer.Option("--collect-only", "--co", help="List the tests without running them.")
    ] = False,
    maxfail: Annotated[
        str | None,
        typer.Option(metavar="N", help="Stop after N failures. 0 means no limit."),
    ] = None,
    durations: Annotated[
        str | None,
        typer.Option(metavar="N", help="List the N slowest runs, by real time. 0 lists all."),
    ] = None,
    watch: WatchOption = False,
    color: ColorOption = ColorChoice.AUTO,
    no_storm: Annotated[
        bool,
        typer.Option(
            "--no-storm",
            help="Run only the lab's tests. Skip the chaos tests that follow when NAMES is empty or kv.",
        ),
    ] = False,
    check_determinism: Annotated[
        bool, typer.Option("--check-determinism", help=RUN_OPTIONS["--check-determinism"])
    ] = False,
    use_pdb: Annotated[
        bool,
        typer.Option(
            "-s",
            help="Python only. Open pdb at each breakpoint() in your code. Virtual time stops while pdb is open.",
        ),
    ] = False,
) -> int:
    """Run tests on a Raft implementation.

    Examples:
      raftkit test                         # all tests, on the Raft in this folder
      raftkit test 2C --impl my_raft.py    # part 2C, on one file
      raftkit test TestFigure82C --seed 7  # one test, with a fixed seed

    Tests run in virtual (simulated) time, so they take seconds instead of minutes. Each failure is saved in
    .raftkit/runs/last, with a command that repeats it.
    """
    # `raftkit --help` loads this module too, so the slow imports wait until here.
    from raftkit.commands.test.options import Options
    from raftkit.commands.test.session import run_session
    from raftkit.suite import PARTS

    seeds = _choose_seeds(common)
    runs_pinned_seeds = common.seed is None and common.seeds is None
    if last_failed:
        # Each of these chooses seeds or tests by itself.
        refuse_beside(
            "--last-failed",
            {
                "--seed": common.seed,
                "--seeds": common.seeds,
                "-n": common.runs,
                "--watch": watch,
                "-s": use_pdb,
            },
        )
    # Unlike a batch, this command refuses an empty value, such as a script's variable that was not set.
    limits = read_limits(
        common.test_limit, common.cpu_limit, common.memory_limit, total_limit, allows_empty=False
    )
    mode = replace(suite.mode(common), clock=clocks.chosen(common.context))
    if check_determinism and mode.clock is Clock.REAL:
        refuse_with("--check-determinism", "--clock real: two runs in real time always differ")
    if use_pdb and mode.isolate:
        refuse_with("--isolate", "-s: pdb cannot stop isolated code")
    if use_pdb and watch:
        refuse_with("--watch", "-s")
    if collect_only:
        refuse_beside(
            "--collect-only",
            {"--watch": watch, "-s": use_pdb, "--json": common.json, "--junit": common.junit},
        )

    names = _split_lists(names or [])
    # The output calls the tests 3A or 2A, as the user or the lab's edition does.
    name_tests_as_asked(suite.impl, *names, keyword, go_run)
    if not last_failed:
        names = or_default(names, suite.impl)
    if use_pdb:
        refuse_beside("-s", {"--maxfail": maxfail, "--durations": durations})
        # pdb needs the terminal, so the tests run in this process, and without pytest.
        from raftkit.cli.debug import debug_session

        return debug_session(names, suite.impl, seeds, limits, mode, runs_pinned_seeds=runs_pinned_seeds)

    is_whole_service = [name.lower() for name in names] == [KV]
    default_names = list(PARTS)
    are_defaults = bool(names) and not is_typed(common.context, "names")
    if are_defaults and not is_whole_service:
        # Typed names mean "only these". The settings' tests only replace the lab's parts, so the chaos tests follow.
        default_names = names
        names = []
    is_narrowed = bool(keyword or go_run or no_storm)
    wants_all_tests = (is_whole_service or not names) and not is_narrowed
    if no_storm and is_whole_service:
        # The storms of a Raft are in suites of their own, but those of a service are among the tests of `kv`.
        keyword = _narrow(keyword, f"not {KV_STORM} and not {SWARM_TEST} and not {AIMED_TEST}")
    name_filter = read_filter(keyword, go_run)
    profile_options = () if profile is Profile.LAB else ("--profile", profile.value)
    _check_folder("--trace", trace)
    # The log lines of several tests would be mixed up.
    jobs = 1 if common.verbose else parse_option("--jobs", parse_jobs, common.jobs)
    max_failures = _read_count("--maxfail", maxfail)
    if max_failures is None:
        max_failures = 1 if common.fail_fast else 0

    options = Options(
        names=names,
        default_names=default_names,
        wants_all_tests=wants_all_tests,
        implementation=suite.impl,
        seeds=seeds,
        runs_pinned_seeds=runs_pinned_seeds,
        limits=limits,
        jobs=jobs,
        trace_dir=trace,
        json=common.json,
        junit=common.junit,
        name_filter=name_filter,
        filter_options=(*filter_options(keyword, go_run), *profile_options),
        profile=profile,
        max_failures=max_failures,
        durations=_read_count("--durations", durations),
        check_determinism=check_determinism,
        mode=mode,
        quiet=common.quiet,
        verbose=common.verbose,
    )
    if last_failed:
        from raftkit.commands.test.last_failed import last_failed_options

        options = last_failed_options(options)
        require_isolation(options.mode)
        # Only now is the implementation known, and with it the edition whose names the output uses.
        name_tests_as_asked(options.implementation, *names, keyword, go_run)
    if collect_only:
        from raftkit.commands.test.reporter import list_tests

        return list_tests(options)
    if watch:
        from raftkit.commands.test.watch import watch as watch_saves

        return watch_saves(options)
    return run_session(options)


def _read_count(option: str, text: str | None) -> int | None:
    if text is None:
        return None
    return parse_or_refuse(option, partial(whole_number, "count", most=LARGEST_COUNT, least=0), text)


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
        return parse_or_refuse("--seeds", parse_seeds, common.seeds)
    first = draw_seed() if common.seed is None else parse_or_refuse("--seed", parse_seed, common.seed)
    count = parse_option("-n", parse_runs, common.runs) or 1
    return parse_or_refuse("-n", parse_seeds, f"{first}..{first + count - 1}")


def _check_folder(option: str, path: Path | None) -> None:
    """Create the folder of an option, and refuse it now if raftkit cannot write there."""
    try:
        if path is not None:
            make_folder(path)
    except OSError as error:
        raise typer.BadParameter(
            f"raftkit cannot write in {path}: {error.strerror}; choose another folder", param_hint=option
        ) from None
