"""The functions of the course's code that raftkit looks for, by what they do.

Each constant is a pattern for ``Type.Method`` or ``Function``. An edition that
renames one of these functions says so in its row, as ``renamed={"InitDaemon": "RunServer"}``, and no pattern changes.
"""

import re

from raftkit.course.editions import EDITIONS

CALLS = r"ClientEnd\.Call"
CARRIES_REQUEST = r"Network\.[pP]rocessReq"
CALLS_HANDLER = r"Service\.dispatch"
CHANGES_LINKS = r"Network\.(Enable|AddServer|Serve)"
REMOVES_SERVER = r"Network\.DeleteServer"
SAVES = r"Persister\.Save\w*"
AGREES = r"\w+\.(one|agree)"

# The labrpc of impls/go and of `raftkit new --go` is built in another way than the course's.
CARRIES_INCLUDED_REQUEST = r"server\.dispatch"
SENDS_INCLUDED_REQUEST = r"Network\.count"
AWAITS_INCLUDED_REPLY = r"ClientEnd\.await"

_WITHOUT_CLERK = r"RSM\.Submit|ShardCtrler\.(InitConfig|InitController|ChangeConfigTo)"
CALLS_SERVICE = rf"Clerk\.[A-Z]\w*|{_WITHOUT_CLERK}"
_SETS_UP_NETWORK = r"Network\.(MakeEnd|NewEnd|Connect|SetUnreliable|Reliable|\w+Reordering)"

TAPPED = {
    "Make": r"raft:Make",
    "Raft": r"raft:\w+\.(Start|GetState|Snapshot|CondInstallSnapshot|Kill)",
    "Persister": rf"\w*:({SAVES}|Persister\.(Copy|Checkpoint))",
    "Clerk": rf":(Clerk\.(Get|Put|Append|Join|Leave|Move|Query)|{_WITHOUT_CLERK})",
    "Call": rf"labrpc:{CALLS}",
    "Carry": rf"labrpc:{CARRIES_REQUEST}",
    "Service": r"labrpc:MakeService",
    "Network": rf"labrpc:({_SETS_UP_NETWORK}|{CHANGES_LINKS}|{REMOVES_SERVER})",
}
"""The functions that get each tap. Before the colon stands their package: ``raft``, ``labrpc``, or nothing."""

_STARTS_DAEMON = "InitDaemon"


def usual_names() -> dict[str, str]:
    """Return the usual name of each function that some edition has renamed, by its name in that edition."""
    return {own: usual for row in EDITIONS.values() for usual, own in row.renamed.items()}


def is_function(name: str, pattern: str) -> bool:
    """Whether a name is that of one of a pattern's functions, in any edition."""
    return re.fullmatch(pattern, usual_names().get(name, name)) is not None


def daemon_starters() -> set[str]:
    """Return the names of the function that a server's program calls, if the tester starts servers as processes."""
    return {row.renamed.get(_STARTS_DAEMON, _STARTS_DAEMON) for row in EDITIONS.values()}


def may_be_daemon(text: str) -> bool:
    """Whether a file mentions that function. Other files need not be parsed."""
    return any(name in text for name in daemon_starters())
