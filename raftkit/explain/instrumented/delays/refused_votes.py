"""A server refuses a vote that it owes."""

from collections.abc import Iterator

from raftkit.invariants.recording.history import History, Reply
from raftkit.invariants.recording.incarnation import TraceMark
from raftkit.invariants.recording.variables import FOLLOWER, LEADER, NOBODY, Field
from raftkit.invariants.rule import rule
from raftkit.invariants.rules.votes import GRANTED, logs_text, up_to_date_outcomes, vote_replies
from raftkit.invariants.violation import ONCE_NS, Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import SECOND
from raftkit.trace import RpcDelivered
from raftkit.trace.messages import names_a_vote

LEASE_NS = 2 * SECOND
"""For so long after a leader's request, or after a restart, a server may ignore candidates (thesis §4.2.3)."""
_CLEARS = "none|nil|^1$|^no"
"""Words of a statement that clears a vote: ``None``, ``-1``, ``NOBODY``."""


@rule(Field.TERM)
def refused_votes(history: History) -> Iterator[Violation]:
    """Yield the refusals of servers that have not voted for another candidate in that term."""
    for reply, other_vote in vote_replies(history):
        if not reply.is_yes and not other_vote and (wrong := _wrongly_refused(history, reply)):
            yield wrong


def _wrongly_refused(history: History, reply: Reply) -> Violation | None:
    """Say why a server has refused a vote that it owed: it ignored the term, kept an old vote, or had no reason."""
    if not _owes_vote(history, reply):
        return None
    place, call, state, life = reply.place, reply.call, reply.place.state, reply.place.life
    assert state.term is not None
    assert state.vote is not None
    did = f"{place.who} refused to vote for S{call.source} in term {call.term} {place.when}"
    if state.term < call.term:
        text = f"{did}, and stayed in term {state.term}"
        return Violation(ViolationKind.TERM_IGNORED, text, Omitted(reply.request, (Field.TERM,)), ONCE_NS)
    if state.vote in (NOBODY, call.source):
        text = (
            f"{did}, although it had not voted for another server in that term; {logs_text(history, reply)}"
        )
        return Violation(ViolationKind.VOTE_REFUSED, text, Taken(place, GRANTED, Flaw.REFUSAL), ONCE_NS)
    term_write, vote_write = (
        life.last_write(Field.TERM, place.position),
        life.last_write(Field.VOTE, place.position),
    )
    is_vote_of_earlier_term = vote_write is not None and vote_write.state.term != state.term
    # A candidate writes the same vote in each election, and the recorder sees no change. So only followers count.
    if term_write and is_vote_of_earlier_term and state.role == FOLLOWER:
        value = history.layout.vote_text(state.vote)
        text = f"{did}: {history.name(Field.VOTE)} is still {value} from an earlier term"
        return Violation(
            ViolationKind.VOTE_NOT_CLEARED, text, Omitted(term_write, (Field.VOTE,), _CLEARS), ONCE_NS
        )
    return None


def _owes_vote(history: History, reply: Reply) -> bool:
    """Whether a server that has not voted in the candidate's term surely has to grant this request."""
    state = reply.place.state
    if state.term is None or state.vote is None:
        return False
    if state.term > reply.call.term or False in up_to_date_outcomes(history, reply):
        return False
    # A server that believes in a leader may ignore a candidate altogether, term and all (dissertation §4.2.3).
    has_kept_term = state.term == reply.request.state.term
    return not (has_kept_term and (state.role == LEADER or _may_have_leader(reply.request)))


def _may_have_leader(request: TraceMark) -> bool:
    """Whether a server has got another request than one for its vote lately, or has just restarted."""
    life, since_ns = request.life, request.at_ns - LEASE_NS
    if life.born and life.born.at_ns > max(since_ns, 0):
        return True
    return any(
        type(got.event) is RpcDelivered and not names_a_vote(got.event.method)
        for got in life.received_between(since_ns, request.at_ns)
    )
