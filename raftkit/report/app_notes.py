"""What ``test``, ``stress`` and ``chaos`` say about an app: what raftkit reads of it, and what a pass covers."""

from raftkit.support.text import sanitize_line

COVERED = (
    "tested: elections, the log and the commit index",
    "not tested: the app's state machine, and its answers to clients",
)


def variable_lines(variables: str) -> list[str]:
    """Return the lines that name the variables of ``Result.app_variables``."""
    return [
        "the app's state is read from:",
        *(f"  {sanitize_line(each)}" for each in variables.split(", ", 3)),
    ]
