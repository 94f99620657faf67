"""What ``test``, ``stress`` and ``chaos`` say about an app: what raftkit reads of it, and what a pass covers."""

from raftkit.model import APP_PART_UNREAD
from raftkit.support.text import sanitize_line


def covered_lines(variables: str) -> list[str]:
    """Return the lines that say what a pass covers, if these variables were read."""
    if APP_PART_UNREAD in variables:
        return [
            "tested: elections",
            "not tested: the app's log, its state machine, and its answers to clients",
        ]
    return [
        "tested: elections, the log and the commit index",
        "not tested: the app's state machine, and its answers to clients",
    ]


def variable_lines(variables: str) -> list[str]:
    """Return the lines that name the variables of ``Result.app_variables``."""
    return [
        "the app's state is read from:",
        *(f"  {sanitize_line(each)}" for each in variables.split(", ", 3)),
    ]
