"""``trace.servers.term_shown`` for those who do not read calls with ``trace.calls``."""

from raftkit.trace._events import Event, RpcReplied, RpcSent, Started, StateRead
from raftkit.trace.messages import MessageKind, flag, kind_of, number, parse_vote_request
from raftkit.trace.servers import TermEvidence

__all__ = ["TermEvidence", "as_leader", "term_evidence"]


def term_evidence(event: Event, asked: TermEvidence | None = None) -> TermEvidence | None:
    """What a server shows by an event.

    Args:
        asked: What the request of a reply showed. A PreVote shows nothing, nor does what it is answered with.
    """
    if type(event) is RpcSent:
        return _by_request(event)
    if type(event) is RpcReplied:
        return None if asked is None else _by_reply(event, asked.term)
    if type(event) is StateRead:
        words = "answered get_state() as leader" if event.leader else "answered get_state()"
        return TermEvidence(event.server, event.term, event, words)
    if type(event) is Started and event.accepted:
        return TermEvidence(event.server, event.term, event, "accepted a command")
    return None


def _by_request(event: RpcSent) -> TermEvidence | None:
    kind = kind_of(event.method)
    if event.source == event.target and (number(event.args, "term") or 0) <= 0:
        return None  # a probe: no server stands or leads in such a term
    if kind is MessageKind.REQUEST_VOTE:
        ballot = parse_vote_request(event)
        return (
            None if ballot is None else TermEvidence(event.source, ballot.term, event, "became a candidate")
        )
    term = None if kind is None else number(event.args, "term")
    return None if term is None else as_leader(event, term)


def as_leader(event: RpcSent, term: int) -> TermEvidence:
    """What an AppendEntries or an InstallSnapshot of a term shows."""
    return TermEvidence(event.source, term, event, "sent {message} as leader", True)


def _by_reply(event: RpcReplied, asked_term: int) -> TermEvidence | None:
    kind, term = kind_of(event.method), number(event.reply, "term")
    if term is None:
        return None
    if term < asked_term:
        # Some Rafts fill in the reply before they adopt the request's term. They were in the reply's term then.
        # But 0 may be a field that was never set, and some refusals carry the term of a log entry.
        accepts = kind is MessageKind.INSTALL_SNAPSHOT or any(
            flag(event.reply, name) for name in ("granted", "success")
        )
        return TermEvidence(event.target, term, event, "answered {message}") if accepts and term > 0 else None
    if term > asked_term:  # the caller reads a higher term as a refusal, whatever else the reply says
        return TermEvidence(event.target, term, event, "answered an older {message}")
    if kind is MessageKind.REQUEST_VOTE and flag(event.reply, "granted"):
        return TermEvidence(event.target, term, event, "voted for server {0.source}", True)
    if kind is MessageKind.APPEND_ENTRIES and flag(event.reply, "success"):
        return TermEvidence(event.target, term, event, "accepted server {0.source} as leader", True)
    return None
