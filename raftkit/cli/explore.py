"""``raftkit explore``: every run of a small cluster within bounds, until one breaks the Raft."""

from dataclasses import replace
from pathlib import Path
from typing import Annotated

import typer

from raftkit.cli.naming import name_tests_as_asked
from raftkit.cli.options import ImplOption, JobsOption, parse_jobs, parse_option, parse_or_refuse
from raftkit.cli.output_options import output_option
from raftkit.commands.explore.bounds import ALL, KINDS, MOST_SERVERS, PARTS, Bounds, SnapshotBounds
from raftkit.support.option_values import whole_number
from raftkit.support.output_files import SUITE
from raftkit.support.paths import advice_on_code, is_code

MOST_COMMANDS, MOST_FAULTS, MOST_TIMEOUTS = 10, 4, 20


def explore(
    name: Annotated[
        str,
        typer.Argument(
            metavar="NAME",
            help="What to explore: 2A (elections), 2B (also commands), 2C (also crashes), 2D (also snapshots), "
            "or a test, such as TestRejoin2B.",
        ),
    ] = "2C",
    impl: ImplOption = None,
    servers: Annotated[
        str,
        typer.Option(
            metavar="N",
            help=f"Number of servers, 2 to {MOST_SERVERS}. Default: 3.",
        ),
    ] = "",
    commands: Annotated[
        str,
        typer.Option(
            metavar="N",
            help="Number of client commands in a run (for 2D: N groups of ten). Default: 2, or 0 for 2A.",
        ),
    ] = "",
    faults: Annotated[
        str, typer.Option(metavar="N", help=f"Maximum number of faults in one run, 0 to {MOST_FAULTS}.")
    ] = "1",
    only: Annotated[
        str,
        typer.Option(
            metavar="KINDS",
            help="Try only these faults, such as late,crash. Message faults: lost, late, twice. Server faults: "
            "crash, cut (disconnect). Default: all, but no crash for 2A and 2B.",
        ),
    ] = "",
    all_timeouts: Annotated[
        bool,
        typer.Option(
            "--all-timeouts",
            help="Try the faults with every combination of short, medium and long first election timeouts, "
            "which otherwise run only without faults. With three servers, this needs about six times as "
            "many runs.",
        ),
    ] = False,
    later_timeouts: Annotated[
        str,
        typer.Option(
            metavar="N",
            help="Also try short, medium and long values for later election timeouts. N is how many timeouts "
            f"may vary in one run: 0 to {MOST_TIMEOUTS}, or all.",
        ),
    ] = "0",
    jobs: JobsOption = "",
    resume: Annotated[
        bool,
        typer.Option("--resume", help="Continue an interrupted search, with unchanged code and options."),
    ] = False,
    output: Annotated[
        Path | None, output_option(SUITE, "Where to save the first failing run. Default: explored.yaml.")
    ] = None,
) -> int:
    """Try all runs of a small cluster, within bounds, until one fails. Python only.

    raftkit tries each order in which servers time out, and a fault at each message and each write of persistent
    state. It does not vary the order of threads. Runs with fewer faults come first. The first failing run is saved
    as a suite.

    If you name a test, raftkit adds faults to its steps, and only a safety violation or an error in the code fails a
    run. You cannot then use --servers, --commands or --all-timeouts.
    """
    from raftkit.commands.explore.session import ExploreOptions, run_explore
    from raftkit.suite import part_named

    name_tests_as_asked(impl, name)
    kinds = _kinds(only)
    most_faults = parse_or_refuse(
        "--faults", lambda text: whole_number("number of faults", text, MOST_FAULTS, 0), faults
    )
    if part := part_named(name):
        bounds = replace(
            _bounds_of_part(part, servers, commands, most_faults, kinds), all_timeouts=all_timeouts
        )
    elif all_timeouts:
        raise typer.BadParameter(
            f"this option works only with the parts {', '.join(PARTS)}, not with a single test",
            param_hint="--all-timeouts",
        )
    else:
        bounds = _bounds_of_test(name, servers, commands, most_faults, kinds)
    given = {"--servers": servers, "--commands": commands, "--only": only, "--faults": str(most_faults)}
    given["--later-timeouts"] = "" if later_timeouts == "0" else later_timeouts
    wider = _arguments(name, given | {"--faults": str(most_faults + 1)}, all_timeouts=all_timeouts)
    return run_explore(
        ExploreOptions(
            implementation=impl,
            bounds=replace(
                bounds, later_timeouts=parse_or_refuse("--later-timeouts", _timeouts, later_timeouts)
            ),
            jobs=parse_option("--jobs", parse_jobs, jobs),
            resume=resume,
            output=output,
            arguments=_arguments(name, given, all_timeouts=all_timeouts),
            wider=wider if most_faults < MOST_FAULTS else (),
        )
    )


def _arguments(name: str, values: dict[str, str], *, all_timeouts: bool) -> tuple[str, ...]:
    """Return the arguments of a search. An option with an empty value is left out."""
    arguments = [name]
    for option, value in values.items():
        if value:
            arguments += [option, value]
    if all_timeouts:
        arguments.append("--all-timeouts")
    return tuple(arguments)


def _timeouts(text: str) -> int:
    """Understand ``--later-timeouts``."""
    try:
        return ALL if text == "all" else whole_number("number of timeouts", text, MOST_TIMEOUTS, 0)
    except ValueError as error:
        raise ValueError(f"{error}, or all") from None


def _kinds(only: str) -> tuple[str, ...] | None:
    """Understand ``--only``; None when it is not there."""
    if not only:
        return None
    kinds = tuple(kind for kind in KINDS if kind in only.split(","))
    if len(kinds) != len(only.split(",")):
        raise typer.BadParameter(f"{only!r} is not known: choose from {','.join(KINDS)}", param_hint="--only")
    return kinds


def _bounds_of_part(
    part: str, servers: str, commands: str, faults: int, kinds: tuple[str, ...] | None
) -> Bounds:
    usual_commands, usual_kinds = PARTS[part]
    kind_of_bounds = SnapshotBounds if part == "2D" else Bounds
    return kind_of_bounds(
        servers=parse_or_refuse(
            "--servers", lambda text: whole_number("number of servers", text, MOST_SERVERS, 2), servers or "3"
        ),
        commands=usual_commands
        if not commands
        else parse_or_refuse(
            "--commands", lambda text: whole_number("number of commands", text, MOST_COMMANDS, 0), commands
        ),
        faults=faults,
        kinds=kinds or usual_kinds,
    )


def _bounds_of_test(
    name: str, servers: str, commands: str, faults: int, kinds: tuple[str, ...] | None
) -> Bounds:
    from raftkit.commands.explore.bounds import steps_of

    if is_code(name):
        raise typer.BadParameter(advice_on_code(name), param_hint="NAME")
    for option, given in (("--servers", servers), ("--commands", commands)):
        if given:
            raise typer.BadParameter(
                f"this option works only with the parts {', '.join(PARTS)}, not with a single test: "
                "a test has its own servers and commands",
                param_hint=option,
            )
    return steps_of(name, faults=faults, kinds=kinds)
