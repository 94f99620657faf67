"""What people may fix of a drawn scenario, on the command line."""

from collections.abc import Callable, Collection
from typing import Annotated

import typer

from raftkit.cli.options import parse_option
from raftkit.sessions.chaos import (
    LEAST_SERVERS,
    MOST_SERVERS,
    NEMESES,
    NO_PARTS,
    OPTIONAL_PARTS,
    SERVICES,
    WORKLOADS,
    ChaosOptions,
    HarshSeeds,
)
from raftkit.support.option_values import whole_number

ServersOption = Annotated[
    str,
    typer.Option(
        metavar="N",
        help=f"Number of servers, {LEAST_SERVERS} to {MOST_SERVERS}. Default: 2 to 7 at random.",
    ),
]
WorkloadOption = Annotated[
    str,
    typer.Option(
        metavar="NAME",
        help="What clients do: kv (read and write keys), append (add to lists) or plain (only send "
        "commands). Default: random.",
    ),
]
ServiceOption = Annotated[
    str,
    typer.Option(
        metavar="NAME",
        help="The service on top of Raft: plain (no snapshots), snapshotting, or staggered (snapshots at "
        "different indexes on each server). Default: random.",
    ),
]
NemesisOption = Annotated[
    str,
    typer.Option(
        metavar="NAMES",
        help=f"Inject exactly these faults in every run. Default: each seed picks some of {', '.join(NEMESES)}. "
        "`raftkit docs commands` describes them.",
    ),
]
WithoutOption = Annotated[
    str,
    typer.Option(
        metavar="NAMES",
        help="Never inject these faults. A Go lab never gets `clock`, and gets `freeze` only with --apart.",
    ),
]
PartsOption = Annotated[
    str,
    typer.Option(
        metavar="NAMES",
        help=f"Which optional features to test: {', '.join(OPTIONAL_PARTS)}, or {NO_PARTS}. These are reads that "
        "bypass the log, membership changes, and leadership transfer. Default: all that your Raft "
        "supports.",
    ),
]
HARSH = "Use two to five kinds of faults, and shorten the faults and the gaps between them to a third."


def read_chaos_options(
    servers: str, workload: str, service: str, nemesis: str, without: str, harsh: bool, parts: str = ""
) -> ChaosOptions:
    """Understand these options.

    Raises:
        typer.BadParameter: One of them means nothing, or two do not fit.
    """
    options = ChaosOptions(
        servers=parse_option("--servers", _cluster_size, servers) or 0,
        workload=parse_option("--workload", _one_of(WORKLOADS), workload) or "",
        service=parse_option("--service", _one_of(SERVICES), service) or "",
        nemeses=parse_option("--nemesis", _some_nemeses, nemesis) or (),
        without=parse_option("--without", _some_nemeses, without) or (),
        harsh=HarshSeeds.ALL if harsh else HarshSeeds.NONE,
        parts=parse_option("--parts", _some_parts, parts) or (),
    )
    if options.nemeses and options.without:
        raise typer.BadParameter("use only one of --nemesis and --without", param_hint="--without")
    for name in options.nemeses:
        if options.servers and NEMESES[name].least > options.servers:
            raise typer.BadParameter(
                f"{name} needs {NEMESES[name].least} servers or more", param_hint="--servers"
            )
    return options


def _cluster_size(text: str) -> int:
    return whole_number("size of a cluster", text, MOST_SERVERS, LEAST_SERVERS)


def _some_nemeses(text: str) -> tuple[str, ...]:
    return tuple(_one_of(NEMESES)(name.strip()) for name in text.split(","))


def _some_parts(text: str) -> tuple[str, ...]:
    return (
        (text,)
        if text == NO_PARTS
        else tuple(_one_of(OPTIONAL_PARTS)(name.strip()) for name in text.split(","))
    )


def _one_of(known: Collection[str]) -> Callable[[str], str]:
    def parse(name: str) -> str:
        if name not in known:
            raise ValueError(f"{name!r} is not known: choose from {', '.join(known)}")
        return name

    return parse
