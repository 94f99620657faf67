"""Finds the server that began the first needless election, and whether its timeout was too short."""

from collections.abc import Sequence

from raftkit.model import MS, seconds
from raftkit.paper_rules import ELECTION
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import granted, is_append, succeeded, term_of
from raftkit.report.explain.causes._early_elections import REFUSED_TOO
from raftkit.trace import Event, RpcReplied, RpcSent, ServerCreated
from raftkit.trace.messages import kind_of, parse_vote_request

SHORT_NS = 400 * MS
"""The lab's heartbeats are 100 ms apart, and may be late or lost."""
SOON_NS = 150 * MS
"""A server that becomes a candidate this soon after a message has not missed several heartbeats."""

LONGER = "choose election timeouts of 0.5 to 1 s, at random"


def cause_of_needless_candidate(events: Sequence[Event], after_term: int) -> Cause:
    """Return why the first server stood for a later term, if it had no time to miss its leader."""
    requests: dict[int, RpcSent] = {}
    began: dict[int, tuple[int, str]] = {}  # when each server's timer last began, and with what
    refused: dict[int, RpcReplied] = {}  # what it refused of its leader since
    for event in events:
        match event:
            case ServerCreated():
                how = "its restart" if event.incarnation > 1 else "its start"
                began[event.server] = event.at_ns, how
                refused.pop(event.server, None)
            case RpcSent() if kind_of(event.method) is None:
                return UNKNOWN  # it may ask another server to stand
            case RpcSent():
                requests[event.call] = event
                ballot = parse_vote_request(event)
                if ballot is not None and ballot.term > after_term:
                    return _cause(event, ballot.term, began.get(event.source), refused.get(event.source))
                if ballot is not None:
                    began[event.source] = event.at_ns, "its last election"
            case RpcReplied() if request := requests.get(event.call):
                is_leaders = is_append(event.method) and term_of(event.reply) == term_of(request.args)
                if granted(event) or (is_leaders and succeeded(event)):
                    how = "its vote for" if granted(event) else "a message from"
                    began[event.target] = event.at_ns, f"{how} S{event.source}"
                    refused.pop(event.target, None)
                elif is_leaders:
                    refused[event.target] = event
    return UNKNOWN


def _cause(request: RpcSent, term: int, began: tuple[int, str] | None, refused: RpcReplied | None) -> Cause:
    who = f"S{request.source} at t={seconds(request.at_ns)}: it became a candidate in term {term}"
    if refused is not None and request.at_ns - refused.at_ns < SOON_NS:
        after_ms = round((request.at_ns - refused.at_ns) / MS)
        return Cause(
            f"{who}, {after_ms} ms after it had refused AppendEntries from its leader S{refused.source}: "
            "this message did not restart its election timer",
            REFUSED_TOO,
            ELECTION,
        )
    if began is not None and request.at_ns - began[0] < SHORT_NS:
        after_ms = round((request.at_ns - began[0]) / MS)
        return Cause(
            f"{who}, only {after_ms} ms after {began[1]}: its election timeout is too short", LONGER, ELECTION
        )
    return UNKNOWN
