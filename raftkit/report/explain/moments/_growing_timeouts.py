"""Candidates that wait longer after each election without a winner."""

from collections.abc import Sequence
from itertools import pairwise

from raftkit.model import SECOND
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import granted, is_append, succeeded, term_of
from raftkit.trace import Event, RpcReplied, RpcSent, ServerCreated
from raftkit.trace.messages import parse_vote_request

ENOUGH = 3
"""Pauses that grow, one after the other."""
GROWTH = 3
"""The last is so many times as long as the first: random timeouts differ less."""

ADVICE = "wait a random time between 0.5 and 1 s, also after a lost election"


def cause_of_growing_timeouts(events: Sequence[Event]) -> Cause:
    """Return the pauses between one server's last elections, where each is longer than the one before."""
    stood: dict[int, list[int]] = {}  # by server: when its elections began, since it last heard of another's
    terms: dict[int, int] = {}
    for event in events:
        match event:
            case RpcSent() if (ballot := parse_vote_request(event)) is not None:
                if ballot.term > terms.get(event.source, -1):
                    terms[event.source] = ballot.term
                    stood.setdefault(event.source, []).append(event.at_ns)
            case RpcSent() if is_append(event.method):
                stood.pop(event.source, None)
            case RpcReplied() if granted(event) or (is_append(event.method) and succeeded(event)):
                stood.pop(event.target, None)  # that restarts its timer
                terms[event.target] = max(terms.get(event.target, -1), term_of(event.reply) or 0)
            case ServerCreated():
                stood.pop(event.server, None)
    for server, moments in sorted(stood.items()):
        pauses = [later - earlier for earlier, later in pairwise(moments)][-ENOUGH - 1 :]
        grows = all(earlier < later for earlier, later in pairwise(pauses))
        if len(pauses) >= ENOUGH and grows and pauses[-1] >= GROWTH * pauses[0]:
            *others, last = (f"{pause / SECOND:.1f}" for pause in pauses)
            return Cause(
                f"S{server} waited {', '.join(others)} and {last} s from one election to the next: its timeout grows "
                "after each election that nobody wins.",
                ADVICE,
            )
    return UNKNOWN
