"""A leader that sends its log's own list, and counts what has been appended to that since."""

from collections.abc import Sequence

from raftkit.evidence import GrownEntries
from raftkit.model import seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain.causes._append_calls import AppendCall

COPY = "send a copy of the entries, such as log[i:], not the log's own list"


def sent_own_list(grown: GrownEntries | None, own: Sequence[AppendCall], index: int, at_ns: int) -> Cause:
    """Return whose entries have grown up to an index since they were sent.

    Args:
        grown: The list in its requests that has grown, if any.
        own: The accepted AppendEntries of a leader in its term.
        index: What it commits.
        at_ns: When it does.
    """
    if grown is None:
        return UNKNOWN
    target, sent, now = grown.target, grown.sent, grown.now
    for call in own:
        if (call.target, call.last - call.prev) == (target, sent) and call.last < index <= call.prev + now:
            return Cause(
                f"S{call.source} at t={seconds(at_ns)}: it commits index {index} too early. The list that it sent to "
                f"S{target} has grown from {sent} to {now} entries",
                COPY,
            )
    return UNKNOWN
