"""``raftkit logs``: a trace, or a log in the labs' style, one column a server."""

from dataclasses import replace
from typing import Annotated

import typer

from raftkit.cli.completion import complete_runs
from raftkit.cli.default_failure import DEFAULT_FAILURE, choose_failure
from raftkit.cli.naming import answer_about_run
from raftkit.cli.options import duration_ns, log_level, parse_option, pattern, servers, terms, topics
from raftkit.cli.tracing import Notes, trace_for_logs


def logs(
    source: Annotated[
        str | None,
        typer.Argument(
            metavar="RUN|FILE|-",
            autocompletion=complete_runs,
            help="A run ('last' or its id), a test of a run (<run>/<test>-<seed>), a trace, a log, or - for "
            "standard input. " + DEFAULT_FAILURE,
        ),
    ] = None,
    columns: Annotated[
        int | None,
        typer.Option(
            "--columns",
            "-c",
            metavar="N",
            min=0,
            max=1000,
            help="Show the first N servers, each in a column of its own. With 0, show the lines of all servers "
            "in a single list. By default, all servers have a column. If the terminal is too narrow for "
            "that, the default is a list.",
        ),
    ] = None,
    ignore: Annotated[
        str,
        typer.Option(
            "--ignore",
            "-i",
            metavar="TOPIC,...",
            help="Hide these topics or levels, such as BEAT,debug.",
        ),
    ] = "",
    just: Annotated[
        str,
        typer.Option(
            "--just", "-j", metavar="TOPIC,...", help="Show only these topics or levels, such as VOTE,error."
        ),
    ] = "",
    level_text: Annotated[
        str | None,
        typer.Option(
            "--log-level",
            metavar="LEVEL",
            help="Show your log records of this level and above: DEBUG, INFO, WARNING, ERROR, CRITICAL or a number. "
            "If the trace of a Python Raft may lack some, raftkit repeats the run to get them.",
        ),
    ] = None,
    server: Annotated[str, typer.Option(metavar="LIST", help="Show only these servers, such as 0-2,4.")] = "",
    term: Annotated[
        str, typer.Option(metavar="RANGE", help="Show only these terms, such as 3, 3..5, 3.. or ..5.")
    ] = "",
    start: Annotated[
        str, typer.Option("--from", metavar="TIME", help="Begin at this virtual time, such as 2.1s.")
    ] = "",
    end: Annotated[
        str, typer.Option("--to", metavar="TIME", help="End at this virtual time, such as 2.4s.")
    ] = "",
    around_failure: Annotated[
        str,
        typer.Option(
            metavar="TIME", help="Show only the end of the run, such as the last 300ms of virtual time."
        ),
    ] = "",
    grep: Annotated[
        str, typer.Option(metavar="REGEX", help="Show only lines that match this regular expression.")
    ] = "",
    follow: Annotated[
        bool,
        typer.Option("--follow", "-f", help="Wait for new lines, and show them as soon as they are written."),
    ] = False,
    color: Annotated[
        bool | None,
        typer.Option(
            "--color/--no-color",
            help="Turn colours on or off. By default, they are on if the output is a terminal. "
            "NO_COLOR and FORCE_COLOR change that.",
        ),
    ] = None,
    pager: Annotated[
        bool,
        typer.Option(
            "--pager/--no-pager",
            help="Turn the pager on or off. The pager is $RAFTKIT_PAGER, $PAGER or 'less'. By default, "
            "it is on if the output is a terminal.",
        ),
    ] = True,
    width: Annotated[
        int | None,
        typer.Option(
            metavar="N",
            min=20,
            max=10_000,
            help="How many characters fit on a line. Default: the width of the terminal.",
        ),
    ] = None,
    as_json: Annotated[
        bool,
        typer.Option(
            "--json",
            help="Write each chosen line as JSON, with its time, server, topic, level and fields.",
        ),
    ] = False,
) -> int:
    """Show a run as text, with one column for each server.

    The command reads raftkit's traces. It also reads logs of Go labs with lines such as "008258 VOTE S0 -> S1 ...".
    For a failed test, the pager opens at the event that caused the failure. If raftkit found no cause, it opens at
    the end of the run.

    Each line has a topic. Lines from your own code have the topic that your code gives them, or that of their
    level. Printed text has the topic PRNT. Lines from raftkit have the following topics.
    VOTE means RequestVote, and SNAP means a snapshot. LOG1 means AppendEntries with entries,
    and BEAT means AppendEntries without entries (a heartbeat). RPCS means any other RPC. LEAD means a new leader,
    and TERM means any other change of role or term. CLNT means a command from a client, and CMIT means an applied
    command. PERS means a save, ERRO means an exception, and TEST means a step or a fault. A lost message has two
    topics: DROP, and the usual topic of the message.
    """
    from raftkit.report.log_view import LogFilter
    from raftkit.runs.past.log_session import LogsOptions, show_logs
    from raftkit.runs.past.log_source import is_stdin

    level = log_level(level_text)
    first, last = parse_option("--from", duration_ns, start), parse_option("--to", duration_ns, end)
    if first is not None and last is not None and last < first:
        raise typer.BadParameter(f"{end} is before {start}", param_hint="--to")
    wanted = LogFilter(
        just=topics(just),
        ignore=topics(ignore),
        servers=parse_option("--server", servers, server) or frozenset(),
        terms=parse_option("--term", terms, term),
        from_ns=first or 0,
        to_ns=last,
        around_end_ns=parse_option("--around-failure", duration_ns, around_failure),
        pattern=parse_option("--grep", pattern, grep),
    )
    if follow and wanted.around_end_ns is not None:
        raise typer.BadParameter(
            "this option does not work with --follow: the file still grows", param_hint="--around-failure"
        )
    notes = Notes()
    if not is_stdin(source):
        source, note = choose_failure(source)
        if note:
            notes.lines.append(note)
    answer_about_run(source or "last")
    trace = trace_for_logs(source, level, notes)
    # A run has applied its own level to the exact numbers of its records, of which a trace has only rounded names.
    if trace.log_level != level:
        wanted = replace(wanted, log_level=level)
    return show_logs(
        LogsOptions(
            source=trace.path,
            notes=tuple(notes.lines),
            wanted=wanted,
            columns=columns,
            follow=follow,
            color=color,
            pager=pager,
            width=width,
            as_json=as_json,
        )
    )
