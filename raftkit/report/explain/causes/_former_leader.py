"""A leader that has learned of a newer term, and still sends: what it sends says the newer term, where another leads.

It may never have become a follower. But what it sends at once is no heartbeat that was due: it went on with a reply
that should have stopped it, or a thread made its message too late.
"""

from collections.abc import Sequence
from typing import NamedTuple

from raftkit.model import MS, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import is_append, term_of
from raftkit.trace import Event, RpcAnswered, RpcDelivered, RpcReplied, RpcSent

AT_ONCE_NS = 20 * MS
"""Heartbeats are several times as far apart."""

RETURN = "after a reply with a later term, become a follower and return; send only as leader"
LATE = "before a thread sends, it must test under the lock that this server still leads"


class _News(NamedTuple):
    """What told a server of a term."""

    at_ns: int
    by: int
    is_reply: bool


def cause_of_late_message(events: Sequence[Event], last: RpcSent, term: int) -> Cause:
    """Return what a former leader sent just after it had learned of a term; UNKNOWN where a heartbeat was due."""
    server = last.source
    terms: dict[int, int | None] = {}
    sent: dict[int, RpcSent] = {}  # by follower: the last message
    news: _News | None = None
    for event in events:
        if event is last:
            break
        match event:
            case RpcSent():
                terms[event.call] = term_of(event.args)
                if event.source == server and is_append(event.method):
                    sent[event.target] = event
            case RpcReplied():
                terms[event.call] = term_of(event.reply)
            case RpcDelivered() if event.target == server and (terms.get(event.call) or 0) >= term:
                news = news or _News(event.at_ns, event.source, is_reply=False)
            case RpcAnswered() if event.source == server and (terms.get(event.call) or 0) >= term:
                news = news or _News(event.at_ns, event.target, is_reply=True)
    if news is None or last.at_ns - news.at_ns > AT_ONCE_NS:
        return UNKNOWN
    recent = [event for event in sent.values() if last.at_ns - event.at_ns <= AT_ONCE_NS]
    led = max((led for event in recent if (led := term_of(event.args)) is not None), default=term)
    if led >= term:
        return UNKNOWN
    is_reaction = news.is_reply and news.by == last.target and sent[last.target] in recent
    after_ms = (last.at_ns - news.at_ns) / MS
    message = "reply" if news.is_reply else "request"
    return Cause(
        f"S{server} at t={seconds(last.at_ns)}: it sent S{last.target} AppendEntries in term {term}, but it was "
        f"leader only in term {led}. A {message} from S{news.by} with term {term} had arrived {after_ms:.1f} ms "
        f"earlier",
        RETURN if is_reaction else LATE,
    )
