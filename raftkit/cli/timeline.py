"""``raftkit timeline``: a trace as a page to look at."""

from pathlib import Path
from typing import Annotated

import typer

from raftkit.cli.default_failure import RunOrTrace, choose_failure
from raftkit.cli.naming import answer_about_run
from raftkit.cli.output_options import output_option
from raftkit.cli.tracing import traced_source
from raftkit.errors import RaftkitError
from raftkit.report.screen.terminal import print_text
from raftkit.support.output_files import TIMELINE, free_path, may_replace
from raftkit.support.paths import RESULT_FILE, TRACE_FILE, relative_path


def timeline(
    run: RunOrTrace = None,
    output: Annotated[
        Path | None,
        output_option(TIMELINE, "Where to write the page. Default: report.html in the trace's folder."),
    ] = None,
    open_it: Annotated[bool, typer.Option("--open", help="Open the page in a browser.")] = False,
) -> None:
    """Show a run as a web page, with servers, roles, messages, faults and test steps.

    The page is a single file that works offline.
    """
    from raftkit.report.timeline import write_report
    from raftkit.sessions.saved.lookup import find_trace

    run = choose_failure(run).name
    answer_about_run(run)
    trace = find_trace(traced_source(run) or run)
    # Traces that --trace keeps lie in one folder, under names of their own, without results.
    is_in_run = trace.name == TRACE_FILE
    result = trace.with_name(RESULT_FILE)
    usual_page = trace.with_name("report.html" if is_in_run else f"{trace.stem}.html")
    page = output or free_path(usual_page, lambda path: may_replace(path, TIMELINE))
    try:
        write_report(trace, result if is_in_run and result.exists() else None, page)
    except BrokenPipeError:
        raise  # the reader has gone, which is no fault of the option
    except OSError as error:
        reason = f"{relative_path(str(page))} cannot be written: {error.strerror}"
        if output:
            raise typer.BadParameter(reason, param_hint="-o") from None
        raise RaftkitError(f"{reason}\n  try: add -o FILE, to write the page elsewhere") from None
    print_text(relative_path(str(page)))
    if open_it:
        typer.launch(page.resolve().as_uri())
