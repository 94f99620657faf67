"""Which failure ``why`` and the other commands that read a run open if the user names none."""

from typing import NamedTuple

DEFAULT_FAILURE = (
    "Default: the failure that the last run listed first, or else the last one that is still open."
)


class ChosenRun(NamedTuple):
    """The name of a run or a failure, with a ``note`` if it is older than the user may expect."""

    name: str
    note: str = ""


def choose_failure(name: str | None) -> ChosenRun:
    """Return the name that the user has given, or else that of the default. Print the note on standard error."""
    if name is not None:
        return ChosenRun(name)

    from raftkit.report.screen.terminal import print_error
    from raftkit.runs.past.open_failure import earlier_open_failure
    from raftkit.runs.past.store import LAST
    from raftkit.runs.past.text import start_time
    from raftkit.support.text import sanitize_line

    failure = earlier_open_failure()
    if failure is None:
        return ChosenRun(LAST)
    note = sanitize_line(
        f"note: the last run has no failure; this one of {failure.test}, from {start_time(failure.run)}, is still open"
    )
    print_error(note)
    return ChosenRun(str(failure.run.path / failure.run.case), note)
