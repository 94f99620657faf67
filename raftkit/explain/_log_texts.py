"""Words for what a request shows of its sender's log. ``wording/`` has those for whole events."""

from raftkit.support.text import short_repr
from raftkit.trace.calls import Call
from raftkit.trace.messages import field, number


def entry_text(call: Call, index: int) -> str:
    """``index 1 (command 11, term 1)``; only the index if the trace has left the entry out."""
    entry = call.raw_entries().get(index)
    if (command := field(entry, "command")) is None:
        return f"index {index}"
    return f"index {index} (command {short_repr(command)}, term {number(entry, 'term')})"
