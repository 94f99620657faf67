"""Which failure ``why`` and the other commands that read a run open if the user names none."""

from typing import Annotated, Any, NamedTuple

import typer

from raftkit.cli.completion import complete_runs

RUN_FORMS = (
    "A session (the runs of one command: 'last', or an id that 'raftkit runs' lists), "
    "one run (<session>/<test>-<seed>),"
)
DEFAULT_FAILURE = "Default: the last session's first failure, or else the latest unfixed failure."


def _run_or(others: str, metavar: str) -> Any:
    """Declare the argument that names a run, or one of these other things."""
    help_text = f"{RUN_FORMS} {others}. {DEFAULT_FAILURE}"
    return typer.Argument(metavar=metavar, autocompletion=complete_runs, help=help_text)


FailedRun = Annotated[str | None, _run_or("or a failure's folder", "RUN")]
RunOrTrace = Annotated[str | None, _run_or("or a trace", "RUN|FILE")]
RunOrTraceStream = Annotated[str | None, _run_or("a trace, or - for standard input", "RUN|FILE|-")]
RunOrLog = Annotated[str | None, _run_or("a trace, a log file, or - for standard input", "RUN|FILE|-")]


class ChosenRun(NamedTuple):
    """The name of a run or a failure, with a ``note`` if it is older than the user may expect."""

    name: str
    note: str = ""


def choose_failure(name: str | None) -> ChosenRun:
    """Return the name that the user has given, or else that of the default. Print the note on standard error."""
    if name is not None:
        return ChosenRun(name)

    from raftkit.report.screen.terminal import print_error
    from raftkit.sessions.saved.lookup import earlier_open_failure
    from raftkit.sessions.saved.store import LAST
    from raftkit.sessions.saved.text import start_time
    from raftkit.support.text import sanitize_line

    failure = earlier_open_failure()
    if failure is None:
        return ChosenRun(LAST)
    note = sanitize_line(
        f"note: the last session has no failure; using the unfixed failure of {failure.test} from "
        f"{start_time(failure.run)}"
    )
    print_error(note)
    return ChosenRun(str(failure.run.path / failure.run.case), note)
