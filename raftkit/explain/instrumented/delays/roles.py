"""An election has no effect: a vote is refused, a winner does not take over, or a leader does not step down."""

from collections.abc import Iterator

from raftkit.invariants.recording.history import APPEND, SNAPSHOT, VOTE, History, Reply
from raftkit.invariants.recording.incarnation import Life, Place, TraceMark
from raftkit.invariants.recording.log import CANDIDATE, FOLLOWER, LEADER, NOBODY, Field
from raftkit.invariants.rule import rule
from raftkit.invariants.rules.votes import GRANTED, logs_text, up_to_date_outcomes, vote_replies
from raftkit.invariants.violation import ONCE_NS, Flaw, Omitted, Taken, Violation, overdue_ns, servers_text
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import SECOND
from raftkit.trace import RpcDelivered
from raftkit.trace.messages import names_a_vote

LEASE_NS = 2 * SECOND
"""For so long after a leader's request, or after a restart, a server may ignore candidates (thesis §4.2.3)."""
_CLEARS = "none|nil|^1$|^no"
"""Words of a statement that clears a vote: ``None``, ``-1``, ``NOBODY``."""


@rule(Field.TERM)
def win_ignored(history: History) -> Iterator[Violation]:
    """Yield the candidates that get the votes of a majority, and do not become the leader of that term."""
    if history.quorum.size == 1:
        yield from _own_vote_ignored(history)
    counted: dict[tuple[Life, int], set[int]] = {}
    for got, call in history.answers(VOTE):
        voters = counted.setdefault((got.life, call.term), {got.server})
        had_majority = history.quorum.is_majority(voters)
        if had_majority or got.state.role != CANDIDATE or not call.accepts(call.reply_fields):
            continue
        voters.add(call.target)
        if history.quorum.is_majority(voters) and (
            delay_ns := overdue_ns(got, lambda state: state.role == LEADER)
        ):
            text = (
                f"{got.who} had the votes of {servers_text(voters)} in term {call.term} {got.when}, a majority of "
                f"{history.quorum.size} servers, but did not become the leader"
            )
            # A candidate may wait for all replies before it counts, as with ``gather``.
            asked = (each for each in history.trace.sent_by(got.server) if each.term == call.term)
            if silent := {each.target for each in asked if each.is_vote_request and each.answer is None}:
                text += f". It got no reply from {servers_text(silent)}"
            step = Omitted(got, (Field.ROLE,), "lead", within_ns=delay_ns)
            yield Violation(ViolationKind.WIN_IGNORED, text, step, delay_ns)


def _own_vote_ignored(history: History) -> Iterator[Violation]:
    """Yield the elections that a single server does not win. It gets no reply at which it could count its votes."""
    for life in history.lives:
        for change in life.changes:
            if change.after.role != CANDIDATE or change.after.term == change.before.term:
                continue
            began = change.write_of(Field.ROLE, Field.TERM)
            if delay_ns := overdue_ns(began, lambda state: state.role == LEADER):
                text = (
                    f"{began.who} became a candidate in term {change.after.term} {began.when}, and did not become "
                    "the leader. As the only server, it has a majority with its own vote"
                )
                step = Omitted(began, (Field.ROLE,), "lead", within_ns=delay_ns)
                yield Violation(ViolationKind.WIN_IGNORED, text, step, delay_ns)


@rule(Field.TERM)
def terms_in_replies(history: History) -> Iterator[Violation]:
    """Yield the leaders that get a reply with a later term, and do not step down promptly (Raft §5.1)."""
    for got, call in history.answers(APPEND, SNAPSHOT):
        has_later_term = call.reply_term is not None and call.reply_term > call.term
        if has_later_term and got.state.role == LEADER and _leads_until_ns(got) > got.at_ns + ONCE_NS:
            text = (
                f"{got.who} got a reply with term {call.reply_term} from S{call.target} {got.when}, but stayed the "
                f"leader of term {call.term}"
            )
            yield Violation(ViolationKind.TERM_IGNORED, text, Omitted(got, (Field.TERM,)), ONCE_NS)


def _leads_until_ns(place: Place) -> int:
    """Return when a leader next gives up its role, or else when it ends."""
    changes = place.life.changes_after(place.position)
    return next(
        (change.writes[-1].at_ns for change in changes if change.after.role != LEADER), place.life.end_ns
    )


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
