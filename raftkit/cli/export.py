"""``raftkit export``: a trace for other people's viewers."""

import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from raftkit.cli.default_failure import RunOrTraceStream, choose_failure
from raftkit.cli.options import FromOption, ToOption, duration_ns, parse_option
from raftkit.cli.output_options import output_option
from raftkit.cli.tracing import traced_source
from raftkit.support.output_files import EXPORT, OutputFile, refusal_of
from raftkit.support.workflow_commands import escape_commands

if TYPE_CHECKING:
    from raftkit.trace import Event


def export(
    source: RunOrTraceStream = None,
    shiviz: Annotated[
        bool, typer.Option("--shiviz", help="Write a log with vector clocks, for ShiViz.")
    ] = False,
    chrome: Annotated[
        bool, typer.Option("--chrome-trace", help="Write JSON, for Perfetto and chrome://tracing.")
    ] = False,
    output: Annotated[
        Path | None, output_option(EXPORT, "The output file. Default: standard output.")
    ] = None,
    start: FromOption = "",
    end: ToOption = "",
) -> int:
    """Convert a trace for the viewers ShiViz and Perfetto."""
    from raftkit.report.export import chrome_trace, shiviz_log
    from raftkit.sessions.saved.log_source import is_stdin, resolve
    from raftkit.trace import name_of, read_trace

    if shiviz == chrome:
        raise typer.BadParameter("use either --shiviz or --chrome-trace", param_hint="the format")
    first, last = parse_option("--from", duration_ns, start) or 0, parse_option("--to", duration_ns, end)
    if not is_stdin(source):
        source = choose_failure(source).name
    path = resolve(traced_source(source))
    events = _between(read_trace(path), first, last)
    _write(shiviz_log(events) if shiviz else chrome_trace(events, name_of(path)), output)
    return 0


def _between(events: Iterable["Event"], first: int, last: int | None) -> Iterator["Event"]:
    for event in events:
        if last is not None and event.at_ns > last:
            return
        if event.at_ns >= first:
            yield event


def _write(lines: Iterator[str], output: Path | None) -> None:
    """Write to standard output, or to a file that is whole or not there at all."""
    if output is None:
        for line in lines:
            sys.stdout.write(escape_commands(f"{line}\n"))
        return
    try:
        with OutputFile(output, EXPORT).open() as file:
            for line in lines:
                file.write(f"{line}\n".encode(errors="replace"))
    except BrokenPipeError:
        raise  # the reader has gone, which is no fault of the option
    except OSError as error:
        raise typer.BadParameter(refusal_of(output, error), param_hint="-o") from None
