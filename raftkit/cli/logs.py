"""``raftkit logs``: a trace, or a log in the labs' style, one column a server."""

from dataclasses import replace
from typing import Annotated

import typer

from raftkit.cli.default_failure import RunOrLog, choose_failure
from raftkit.cli.naming import answer_about_run
from raftkit.cli.options import (
    FromOption,
    ToOption,
    duration_ns,
    log_level,
    parse_option,
    pattern,
    refuse_with,
    servers,
    terms,
    topics,
)
from raftkit.cli.tracing import Notes, trace_for_logs


def logs(
    source: RunOrLog = None,
    columns: Annotated[
        int | None,
        typer.Option(
            "--columns",
            "-c",
            metavar="N",
            min=0,
            max=1000,
            help="Show the first N servers, one column each; 0 merges all servers into one list. Default: all "
            "columns if they fit, otherwise a list.",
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
            help="Show your log messages of this level and above: DEBUG, INFO, WARNING, ERROR, CRITICAL or a "
            "number. If a Python run did not record this level, raftkit repeats the run.",
        ),
    ] = None,
    server: Annotated[str, typer.Option(metavar="LIST", help="Show only these servers, such as 0-2,4.")] = "",
    term: Annotated[
        str, typer.Option(metavar="RANGE", help="Show only these terms, such as 3, 3..5, 3.. or ..5.")
    ] = "",
    start: FromOption = "",
    end: ToOption = "",
    around_failure: Annotated[
        str,
        typer.Option(
            metavar="TIME", help="Show only the last TIME of the run, such as 300ms of virtual time."
        ),
    ] = "",
    grep: Annotated[
        str, typer.Option(metavar="REGEX", help="Show only lines that match this regular expression.")
    ] = "",
    follow: Annotated[
        bool,
        typer.Option("--follow", "-f", help="Show new lines as they are written, like tail -f."),
    ] = False,
    color: Annotated[
        bool | None,
        typer.Option(
            "--color/--no-color",
            help="Turn colours on or off. Default: on in a terminal, unless NO_COLOR or FORCE_COLOR says otherwise.",
        ),
    ] = None,
    pager: Annotated[
        bool,
        typer.Option(
            "--pager/--no-pager",
            help="Turn the pager ($RAFTKIT_PAGER, $PAGER or 'less') on or off. Default: on in a terminal.",
        ),
    ] = True,
    width: Annotated[
        int | None,
        typer.Option(
            metavar="N",
            min=20,
            max=10_000,
            help="The line width. Default: the width of the terminal.",
        ),
    ] = None,
    as_json: Annotated[
        bool,
        typer.Option(
            "--json",
            help="Print each line as JSON, with its time, server, topic, level and fields.",
        ),
    ] = False,
) -> int:
    """Show a run as text, with one column for each server.

    Examples:
      raftkit logs                         # the latest failure
      raftkit logs --around-failure 300ms  # only the last 300 ms
      raftkit logs -j VOTE,LEAD --term 3   # only the election of term 3

    The input is a trace (raftkit's record of a run), or a Go lab's log with lines such as "008258 VOTE S0 -> S1
    ...". For a failed test, the pager opens at the event that caused the failure, or at the end if the cause is
    unknown.

    Each line has a topic. If your code gives a log message no topic, its level is used, such as INFO. A lost
    message has both DROP and its usual topic.

    Topics:
      VOTE  RequestVote                  CLNT  a client's command
      LOG1  AppendEntries with entries   CMIT  an applied command
      BEAT  a heartbeat                  PERS  persisted state
      SNAP  a snapshot                   ERRO  an exception
      RPCS  any other RPC                TEST  a test step or a fault
      LEAD  a new leader                 DROP  a lost message
      TERM  other role or term changes   PRNT  text that your code prints
    """
    from raftkit.report.log_view import LogFilter
    from raftkit.sessions.saved.log_session import LogsOptions, show_logs
    from raftkit.sessions.saved.log_source import is_stdin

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
        refuse_with("--around-failure", "--follow: the file is still growing")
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
