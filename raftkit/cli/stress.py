"""``raftkit stress``: many seeds on all cores."""

from dataclasses import replace
from typing import Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.many_runs import ManyRuns, SequentialOption
from raftkit.cli.naming import name_tests_as_asked, or_default
from raftkit.cli.option_groups import with_option_groups
from raftkit.cli.options import GoRunOption, KeywordOption, ProfileOption, TotalLimitOption, is_typed
from raftkit.cli.run_options import CommonOptions, SuiteOptions, with_refusal_as_json
from raftkit.model import Profile
from raftkit.sessions.options import USUAL_LIMITS


@with_option_groups()
@with_refusal_as_json
def stress(
    common: CommonOptions,
    many: ManyRuns,
    suite: SuiteOptions,
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="NAMES",
            autocompletion=complete_tests,
            help="Parts (2A), tests (TestFigure82C) or suite files (my.yaml). Default: the tests in the "
            "project's settings, or else 2A to 2D, and "
            "extras such as membership changes if your Raft has them. With --resume: the results folder or id of the "
            "earlier command to continue.",
        ),
    ] = None,
    keyword: KeywordOption = "",
    go_run: GoRunOption = "",
    profile: ProfileOption = Profile.LAB,
    sequential: SequentialOption = False,
    total_limit: TotalLimitOption = USUAL_LIMITS["--total-limit"],
) -> int:
    """Find flaky tests by running them with many seeds on all cores.

    Examples:
      raftkit stress 2C                    # each test of part 2C, 100 times
      raftkit stress TestFigure82C -x      # one test, until it fails
      raftkit stress --for 10m             # all parts, for ten minutes

    raftkit shows how often each test fails. It groups failures that have the same cause, and prints a command that
    repeats one failure of each group.
    """
    from raftkit.commands.stress.command import StressCommand
    from raftkit.sessions.batch.session import run_batch

    names = names or []
    name_tests_as_asked(suite.impl, *names, keyword, go_run)
    if not many.resume:
        names = or_default(names, suite.impl)
    options = many.read(
        common, names, suite.impl, suite.mode(common), keyword, go_run, sequential, total_limit
    )
    options = replace(options, profile=profile, adds_extras=not is_typed(common.context, "names"))
    return run_batch(StressCommand(options), options)
