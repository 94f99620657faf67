"""``raftkit suites``: what is tested, and whether a suite is well formed."""

from itertools import groupby
from pathlib import Path
from typing import Annotated

import typer

from raftkit.cli.completion import complete_tests
from raftkit.cli.help_text import CommandGroup
from raftkit.cli.naming import name_tests_as_asked
from raftkit.course.names import rename_tests, shown_part
from raftkit.errors import SuiteError
from raftkit.report.screen.terminal import print_error, print_text
from raftkit.support.exit_codes import Exit
from raftkit.support.text import pluralize

NAME_WIDTH = 34

app = CommandGroup(
    help="List suites and tests, show a test, or check a suite.",
    invoke_without_command=True,
    rich_markup_mode=None,
)


@app.callback()
def suites(context: typer.Context) -> None:
    """List suites and tests, show a test, or check a suite."""
    if context.invoked_subcommand is None:
        _overview()


def _overview() -> None:
    """One line for each suite, under the name that runs it."""
    from raftkit.suite import load_suite, suites_dir

    name_tests_as_asked(None)
    print_text(f"{'suite':<18}tests")
    for path in sorted(suites_dir().rglob("*.yaml")):
        suite, name = load_suite(path), path.relative_to(suites_dir()).with_suffix("").as_posix()
        print_text(f"{shown_part(name):<18}{len(suite.tests):>5}  {suite.title}")
    print_text("to list or run a suite: `raftkit suites list storm`, `raftkit test storm`")
    print_text("to see the steps of a test: raftkit suites show TestCrashStorm")


@app.command("list", short_help="List the tests of all suites, or of some.")
def list_suites(
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="NAMES",
            autocompletion=complete_tests,
            help="Suites or files, such as 2B, chaos or my.yaml. Default: all built-in suites.",
        ),
    ] = None,
) -> None:
    """List tests, each with its name, its number of servers and its title."""
    from raftkit.suite import find_tests, load_suite, suites_dir

    name_tests_as_asked(None, *names or (), runs_tests=False)
    named = names or [str(path) for path in sorted(suites_dir().rglob("*.yaml"))]
    for path, tests in groupby(find_tests(named, suites_dir=suites_dir()), lambda test: test.suite):
        suite = load_suite(path)
        print_text(f"{shown_part(suite.part)}  {suite.title}  ({len(suite.tests)} tests)")
        for test in tests:
            name = rename_tests(test.id)
            if len(name) > NAME_WIDTH and test.clerks:  # the course's names have up to 63 characters
                name = f"{name}\n  {'':<{NAME_WIDTH}}"
            print_text(f"  {name:<{NAME_WIDTH}} {pluralize(test.servers, 'server'):<9}  {test.title}")


@app.command()
def check(
    files: Annotated[
        list[Path],
        typer.Argument(metavar="FILE", help="The suite files (YAML) to check."),
    ],
) -> int:
    """Check suites for mistakes, without running them."""
    from raftkit.suite import all_mistakes, load_suite

    refused = 0
    for path in files:
        try:
            suite = load_suite(path)
        except SuiteError as error:
            refused += 1
            for mistake in all_mistakes(error):
                print_error(str(mistake))
        else:
            print_text(f"{path}: ok, {pluralize(len(suite.tests), 'test')}")
    return Exit.USAGE if refused else Exit.PASSED


@app.command()
def schema() -> None:
    """Print the JSON schema of suites, for your editor."""
    from raftkit.suite import suites_dir

    print((suites_dir() / "schema.json").read_text(encoding="utf-8"), end="")  # no line may be wrapped


@app.command()
def show(
    name: Annotated[
        str,
        typer.Argument(
            metavar="TEST", autocompletion=complete_tests, help="The name of a test, such as TestFigure82C."
        ),
    ],
) -> None:
    """Show the steps of a test in words."""
    from raftkit.suite import describe_test, find_tests, suites_dir

    name_tests_as_asked(None, name, runs_tests=False)
    for test in find_tests([name], suites_dir=suites_dir()):
        print_text(rename_tests(describe_test(test)))
