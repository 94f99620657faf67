"""The one reader of calls: it follows each request through delivery, reply and loss, and says what it means.

Oracles, explanations and views all read calls here, so they cannot disagree about a PreVote, a probe or a vote. The
names that implementations give their methods and fields are in ``raftkit/trace/messages.py``.

``CallReader`` reads event by event, and forgets calls that are over. ``raftkit.trace.history`` keeps a whole run.
"""

from raftkit.trace.calls._call import Call, Handling, PaperCall, SentEntry, as_paper_call, outline_of
from raftkit.trace.calls._contents import is_shown_as_heartbeat, may_hold_entries, plain_values
from raftkit.trace.calls._reader import CallReader
from raftkit.trace.calls._reply_forms import other_flags
from raftkit.trace.calls._request import ADAPTER_LABELS, read_request

__all__ = [
    "ADAPTER_LABELS",
    "Call",
    "CallReader",
    "Handling",
    "PaperCall",
    "SentEntry",
    "as_paper_call",
    "is_shown_as_heartbeat",
    "may_hold_entries",
    "other_flags",
    "outline_of",
    "plain_values",
    "read_request",
]
