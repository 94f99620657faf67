"""A server that never becomes a candidate, while a leader of an earlier term goes on sending to it."""

from collections.abc import Sequence
from itertools import pairwise

from raftkit.model import SECOND, seconds
from raftkit.paper_rules import ELECTION
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import granted, is_append, is_vote, succeeded, term_of
from raftkit.trace import Event, RpcReplied, RpcSent, ServerCrashed, ServerCreated

TOO_LONG_NS = 2 * SECOND
"""No election timeout is as long, where a new leader has to come within 5 s."""
OFTEN_NS = SECOND // 2
"""Messages that are further apart cannot keep a timer of 0.5 s from ending."""

ADVICE = "restart the election timer only after a message from the leader of the current term, or when you grant a vote"


def cause_of_waiting(events: Sequence[Event]) -> Cause:
    """Return who refuses an old leader again and again, and has had a reason to stand for long."""
    requests: dict[int, RpcSent] = {}
    quiet_ns: dict[int, int] = {}  # by server: when its timer last had to begin anew
    refused: dict[int, list[RpcReplied]] = {}  # since then, to old leaders
    for event in events:
        match event:
            case ServerCreated():
                quiet_ns[event.server] = event.at_ns
                refused[event.server] = []
            case ServerCrashed():
                quiet_ns.pop(event.server, None)
            case RpcSent():
                requests[event.call] = event
                quiet_ns[event.source], refused[event.source] = event.at_ns, []  # perhaps a PreVote
            case RpcReplied() if (request := requests.get(event.call)) and not event.copy:
                own, asked = term_of(event.reply), term_of(request.args)
                is_old = own is not None and asked is not None and asked < own
                if is_append(event.method) and is_old and not succeeded(event):
                    refused.setdefault(event.target, []).append(event)
                elif granted(event) or not is_vote(event.method):
                    quiet_ns[event.target], refused[event.target] = event.at_ns, []
    end_ns = events[-1].at_ns if events else 0
    for server, since_ns in sorted(quiet_ns.items()):
        replies = refused.get(server, [])
        moments = [since_ns, *(reply.at_ns for reply in replies), end_ns]
        pauses = [later - earlier for earlier, later in pairwise(moments)]
        if replies and end_ns - since_ns >= TOO_LONG_NS and max(pauses) < OFTEN_NS:
            first = replies[0]
            term = term_of(requests[first.call].args)
            return Cause(
                f"Since t={seconds(first.at_ns)}, S{server} has refused AppendEntries of the old term {term}, and has "
                f"not become a candidate. Do these messages restart its election timer?",
                ADVICE,
                ELECTION,
            )
    return UNKNOWN
