"""``raftkit stress``: many seeds on all cores."""

from dataclasses import replace
from typing import Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.many_runs import ManyRuns, SequentialOption, with_many_runs
from raftkit.cli.naming import answer_as_asked, or_default
from raftkit.cli.options import GoRunOption, KeywordOption, read_filter


@with_many_runs
def stress(
    many: ManyRuns,
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="NAMES",
            autocompletion=complete_tests,
            help="Parts (2A), tests (TestFigure82C) or files (my.yaml). Default: 2A to 2D. With "
            "--resume, give the run that you want to continue.",
        ),
    ] = None,
    keyword: KeywordOption = "",
    go_run: GoRunOption = "",
    sequential: SequentialOption = False,
) -> int:
    """Find flaky tests: run tests with many seeds on all cores, and show how often each one fails.

    Failures with the same cause are shown as one group. Each group has a command that repeats one of its failures.
    After Ctrl-C or a crash, continue with raftkit stress --resume.
    """
    from raftkit.commands.stress.session import run_stress

    answer_as_asked(many.impl, *names or (), keyword, go_run)
    names = names or ([] if many.resume else or_default([], many.impl))
    return run_stress(replace(many.read(names), fits=read_filter(keyword, go_run), in_turn=sequential))
