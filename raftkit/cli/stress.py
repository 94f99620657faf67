"""``raftkit stress``: many seeds on all cores."""

from typing import Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.many_runs import ManySuiteRuns, SequentialOption, with_many_runs
from raftkit.cli.naming import answer_as_asked, or_default
from raftkit.cli.options import GoRunOption, KeywordOption, TotalLimitOption


@with_many_runs
def stress(
    many: ManySuiteRuns,
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="NAMES",
            autocompletion=complete_tests,
            help="Parts (2A), tests (TestFigure82C) or files (my.yaml). Default: 2A to 2D, and the further "
            "parts that your implementation offers. With --resume, give the run that you want to continue.",
        ),
    ] = None,
    keyword: KeywordOption = "",
    go_run: GoRunOption = "",
    sequential: SequentialOption = False,
    total_limit: TotalLimitOption = "600s",
) -> int:
    """Find flaky tests: run tests with many seeds on all cores, and show how often each one fails.

    Failures with the same cause are shown as one group. Each group has a command that repeats one of its failures.
    After Ctrl-C or a crash, continue with raftkit stress --resume.
    """
    from raftkit.commands.stress.command import StressCommand
    from raftkit.runs.batch.session import run_batch

    answer_as_asked(many.impl, *names or (), keyword, go_run)
    names = names or ([] if many.resume else or_default([], many.impl))
    options = many.read(names, many.impl, many.mode, keyword, go_run, sequential, total_limit)
    return run_batch(StressCommand(options), options)
