"""``raftkit shrink``: a failure, made as small as it can be, as a suite to keep."""

from pathlib import Path
from typing import Annotated

import typer

from raftkit.cli.default_failure import FailedRun, choose_failure
from raftkit.cli.naming import answer_about_run, name_tests_as_asked
from raftkit.cli.options import JobsOption, parse_jobs, parse_option
from raftkit.cli.output_options import output_option
from raftkit.cli.tracing import is_of_other_simulator, new_failure_for
from raftkit.support.option_values import parse_duration, parse_seed
from raftkit.support.output_files import SUITE

USUAL_SECONDS = 60.0


def shrink(
    run: FailedRun = None,
    test: Annotated[
        str,
        typer.Option(
            metavar="NAME",
            help="Shrink this test, such as TestFigure82C or my.yaml::TestMine, instead of a saved failure. "
            "Needs --seed.",
        ),
    ] = "",
    impl: Annotated[
        str | None,
        typer.Option(
            metavar="SPEC",
            help="Test another implementation. Default: the one that failed; with --test, as in raftkit test.",
        ),
    ] = None,
    seed: Annotated[
        str,
        typer.Option(metavar="N", help="With --test: a seed with which this test fails."),
    ] = "",
    duration: Annotated[
        str, typer.Option("--for", metavar="TIME", help="How long to search, in real time. Default: 60s.")
    ] = "",
    jobs: JobsOption = "",
    output: Annotated[
        Path | None, output_option(SUITE, "Where to save the smaller test. Default: <test>-<seed>.yaml.")
    ] = None,
) -> int:
    """Make a smaller test that fails in the same way, and save it as a suite.

    raftkit removes faults, steps and servers, and shortens times. If the reference implementation passes the
    original test, it also passes the smaller test. Ctrl-C saves the smallest test so far.
    """
    from raftkit.commands.shrink.session import ShrinkOptions, run_shrink
    from raftkit.sessions.saved.lookup import find_run

    if test and run:
        raise typer.BadParameter("use only one of RUN and --test", param_hint="--test")
    if bool(test) is not bool(seed):
        raise typer.BadParameter(
            "--test and --seed work only together", param_hint="--seed" if test else "--test"
        )
    if test:
        name_tests_as_asked(impl, test)
    else:
        run = choose_failure(run or None).name
        answer_about_run(run)
        found = find_run(run)
        # A lab's own test has no steps to remove, and `run_shrink` says so.
        if not found.is_gotest(found.selected_test) and is_of_other_simulator(found):
            new_failure = new_failure_for("shrink", found, impl)
            run, impl = str(new_failure.path / new_failure.case), None
    return run_shrink(
        ShrinkOptions(
            run=run or "last",
            test=test,
            implementation=impl,
            seed=parse_option("--seed", parse_seed, seed) or 0,
            seconds=parse_option("--for", parse_duration, duration) or USUAL_SECONDS,
            jobs=parse_option("--jobs", parse_jobs, jobs),
            output=output,
        )
    )
