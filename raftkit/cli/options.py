"""From an option's text to its value: servers, terms, times, topics. Every refusal says what is accepted."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Annotated, NoReturn, TypeVar

import typer
from msgspec import UNSET

from raftkit.course.name_filter import LAB_DEMANDS, NameFilter, parse_go_pattern, parse_keywords
from raftkit.model import LARGEST_CLOCK_FACTOR, DiskModel, Limits, OracleSet, Profile
from raftkit.model.log_topics import LogLevel, parse_log_level
from raftkit.report.screen.color import ColorChoice, set_color_choice
from raftkit.sessions.options import (
    RUN_OPTIONS,
    USUAL_LIMITS,
    XDIST_ALL_CORES,
    parse_job_count,
    parse_run_count,
)
from raftkit.support.option_values import nanoseconds, parse_duration, parse_size

_T = TypeVar("_T")


def parse_option(option: str, parse: Callable[[str], _T], text: str) -> _T | None:
    """Parse an option's text, None for an empty one; a refusal names the option."""
    return parse_or_refuse(option, parse, text) if text else None


def parse_or_refuse(option: str, parse: Callable[[str], _T], text: str) -> _T:
    """Parse an option's text, even an empty one. If that fails, refuse the option by its name."""
    try:
        return parse(text)
    except ValueError as error:
        raise typer.BadParameter(str(error), param_hint=option) from None


def log_level(text: str | None) -> LogLevel:
    """Parse the value of ``--log-level``, which is None if the option was not given."""
    if text is None:
        return UNSET
    return parse_or_refuse("--log-level", parse_log_level, text)


def servers(text: str) -> frozenset[int]:
    """Return the servers in ``0-2,4``; ``S4`` and ``0..2`` are understood too."""
    found: set[int] = set()
    for part in text.upper().replace("S", "").replace("..", "-").split(","):
        match = re.fullmatch(r"\s*(\d{1,3})(?:\s*-\s*(\d{1,3}))?\s*", part)
        if match is None:
            raise ValueError(f"{text!r} does not name servers: write 1, 0-2 or 0-2,4")
        first, last = int(match[1]), int(match[2] or match[1])
        if last < first:
            raise ValueError(f"{part.strip()!r} is in the wrong order: write {last}-{first}")
        found.update(range(first, last + 1))
    return frozenset(found)


def terms(text: str) -> tuple[int, int]:
    """Return the first and last term in ``3..5``, ``3..``, ``..5`` or ``3``."""
    match = re.fullmatch(r"\s*T?(\d{0,18})\s*(\.\.|-)?\s*T?(\d{0,18})\s*", text, re.IGNORECASE)
    if match is None or not (match[1] or match[3]) or (match[3] and not match[2]):
        raise ValueError(f"{text!r} does not name terms: write 3, 3..5, 3.. or ..5")
    first = int(match[1] or 0)
    last = int(match[3] or 2**63) if match[2] else first
    if last < first:
        raise ValueError(f"{text!r} is in the wrong order: write {last}..{first}")
    return first, last


def duration_ns(text: str) -> int:
    """Return virtual nanoseconds: ``2.1s``, ``300ms``, ``2.1``, ``0``."""
    return 0 if re.fullmatch(r"0+(\.0+)?(s|ms)?", text.strip()) else nanoseconds(parse_duration(text))


def pattern(text: str) -> re.Pattern[str]:
    """Return a compiled regular expression."""
    try:
        return re.compile(text)
    except re.error as error:
        raise ValueError(f"{text!r} is not a regular expression: {error}") from None


def topics(text: str) -> frozenset[str]:
    """Return the topics in ``VOTE,lead``."""
    return frozenset(part.strip().upper() for part in text.split(",") if part.strip())


# -- Shared options


JOBS_NAMES = ("--jobs", "-j", "-p")

ImplOption = Annotated[str | None, typer.Option(metavar="SPEC", help=RUN_OPTIONS["--impl"])]
ApartOption = Annotated[bool, typer.Option("--apart", help=RUN_OPTIONS["--apart"])]
OraclesOption = Annotated[
    OracleSet, typer.Option(metavar="WHICH", help=RUN_OPTIONS["--oracles"], show_default=False)
]
RaceOption = Annotated[bool, typer.Option("--race", help=RUN_OPTIONS["--race"])]
PreemptOption = Annotated[bool, typer.Option("--preempt", help=RUN_OPTIONS["--preempt"])]
FailOnWarningsOption = Annotated[
    bool, typer.Option("--fail-on-warnings", help=RUN_OPTIONS["--fail-on-warnings"])
]
DiskOption = Annotated[DiskModel | None, typer.Option(metavar="WHICH", help=RUN_OPTIONS["--disk"])]
ClockFactorOption = Annotated[
    int, typer.Option(metavar="N", min=1, max=LARGEST_CLOCK_FACTOR, help=RUN_OPTIONS["--clock-factor"])
]
LatencyOption = Annotated[str, typer.Option(metavar="TIME", help=RUN_OPTIONS["--latency"])]
ScheduleOption = Annotated[
    int,
    typer.Option(
        metavar="N",
        min=1,
        hidden=True,
        help=RUN_OPTIONS["--schedule"],
    ),
]
JobsOption = Annotated[
    str,
    typer.Option(
        *JOBS_NAMES,
        metavar="N",
        help="How many tests to run in parallel. Default: one per core, within a container's CPU quota.",
    ),
]
DaskOption = Annotated[
    str,
    typer.Option(
        metavar="ADDRESS",
        help="Spread the runs over several machines with Dask, a Python library for clusters. Give the address "
        "of its scheduler, such as tcp://scheduler:8786.",
    ),
]


def parse_jobs(text: str) -> int:
    """Return a number of processes. ``auto`` means one for each core."""
    if count := parse_job_count(text):
        return count
    from raftkit.sessions.batch.workers.cores_and_signals import cores

    return cores()


def refuse_jobs_with(dask: str, jobs: str) -> None:
    """Refuse a number of jobs where a cluster has its own."""
    if dask and jobs:
        refuse_with("--jobs", "--dask: the workers decide how many tests run at the same time")


SeedsOption = Annotated[
    str,
    typer.Option(metavar="LIST", help="Which seeds to use, such as 1000..1999 or 1,2,5. Default: random."),
]
ColorOption = Annotated[
    ColorChoice,
    typer.Option(
        metavar="WHEN",
        help="Colour the output: yes, no or auto (only in a terminal, unless PY_COLORS, NO_COLOR or FORCE_COLOR "
        "is set).",
        callback=set_color_choice,
    ),
]
"""A command only has to declare this option: the callback applies it."""
PageOption = Annotated[
    bool,
    typer.Option("--page", help="Also show the progress on a local web page."),
]
WatchOption = Annotated[
    bool,
    typer.Option(
        "--watch",
        help="Rerun with the same seed whenever you save a source file. Failed tests run first.",
    ),
]
LastFailedOption = Annotated[
    bool,
    typer.Option(
        "--last-failed",
        "--lf",
        help="Rerun the tests that failed or broke a rule of Raft, with the same seeds and options. Tests "
        "that have passed since then are left out.",
    ),
]
IsolateOption = Annotated[bool, typer.Option("--isolate", help=RUN_OPTIONS["--isolate"])]
TestLimitOption = Annotated[str, typer.Option(metavar="TIME", help=RUN_OPTIONS["--test-limit"])]
CpuLimitOption = Annotated[str, typer.Option(metavar="TIME", help=RUN_OPTIONS["--cpu-limit"])]
TotalLimitOption = Annotated[str, typer.Option(metavar="TIME", help=RUN_OPTIONS["--total-limit"])]
MemoryLimitOption = Annotated[str, typer.Option(metavar="SIZE", help=RUN_OPTIONS["--memory-limit"])]


def read_limits(
    test_limit: str, cpu_limit: str, memory_limit: str, total_limit: str = "", *, allows_empty: bool = True
) -> Limits:
    """Understand what a test may use. If that is allowed, an empty text stands for the default."""

    def read(option: str, parse: Callable[[str], _T], text: str) -> _T:
        if allows_empty and not text:
            text = USUAL_LIMITS[option]
        return parse_or_refuse(option, parse, text)

    return Limits(
        test_ns=nanoseconds(read("--test-limit", parse_duration, test_limit)),
        total_ns=nanoseconds(read("--total-limit", parse_duration, total_limit)),
        cpu_seconds=read("--cpu-limit", parse_duration, cpu_limit),
        memory_bytes=read("--memory-limit", parse_size, memory_limit),
    )


def refuse_with(option: str, others: str) -> NoReturn:
    """Refuse an option because of others. A reason may follow their names, as in "-s: pdb cannot stop that"."""
    raise typer.BadParameter(f"this option does not work with {others}", param_hint=option)


def refuse_seeds_beside(seeds: str | None, runs: str, seed: str | None = None) -> None:
    """Refuse ``--seeds`` beside ``-n`` or ``--seed``, in a command that makes a batch."""
    if seeds and (runs or seed):
        other = "-n" if runs else "--seed"
        raise typer.BadParameter(f"use only one of --seeds and {other}", param_hint="--seeds")


def refuse_beside(option: str, other_values: dict[str, object]) -> None:
    """Refuse an option if any of these other options has a value."""
    for other_option, value in other_values.items():
        if value:
            refuse_with(option, other_option)


def parse_runs(text: str) -> int:
    """Return the value of ``-n``, which users of pytest-xdist may take for the number of workers."""
    if text in XDIST_ALL_CORES:
        raise ValueError(
            f"{text!r} is not a number of runs: -n sets how often a test runs. "
            f"To run tests on all cores, use -j {text}"
        )
    return parse_run_count(text)


FromOption = Annotated[
    str, typer.Option("--from", metavar="TIME", help="Begin at this virtual time, such as 2.1s.")
]
ToOption = Annotated[
    str, typer.Option("--to", metavar="TIME", help="End at this virtual time, such as 2.4s.")
]
KeywordOption = Annotated[
    str,
    typer.Option(
        "-k",
        metavar="EXPR",
        help="Run only tests whose name or title matches EXPR, such as 'Snapshot and not Crash'.",
    ),
]
GoRunOption = Annotated[
    str,
    typer.Option(
        "-run", metavar="REGEX", help="Run only tests whose name matches REGEX, as with go test -run."
    ),
]
ProfileOption = Annotated[
    Profile,
    typer.Option(
        metavar="WHICH",
        help="lab: run all tests. library: skip four tests of optimizations that a Raft library may lack "
        f"({', '.join(LAB_DEMANDS)}).",
    ),
]


def read_filter(keyword: str, go_run: str) -> NameFilter | None:
    """Return what ``-k`` and ``-run`` choose together; None if neither was given."""
    given = (parse_option("-k", parse_keywords, keyword), parse_option("-run", parse_go_pattern, go_run))
    filters = [fits for fits in given if fits is not None]
    return (lambda name: all(fits(name) for fits in filters)) if filters else None


def is_typed(context: typer.Context, name: str) -> bool:
    """Whether the command line has a parameter, even if its value is the default."""
    source = context.get_parameter_source(name)
    return source is not None and source.name == "COMMANDLINE" and context.params[name] != ""


def filter_options(keyword: str, go_run: str) -> tuple[str, ...]:
    """Return ``-k`` and ``-run`` as they are written in a command."""
    return (*(("-k", keyword) if keyword else ()), *(("-run", go_run) if go_run else ()))
