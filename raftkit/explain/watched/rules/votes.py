"""A server grants its vote if, and only if, it is free in that term and the candidate's log is as new as its own."""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain.by_kind import Harm
from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import ONCE_NS, Finding, Flaw, Omitted, Taken
from raftkit.explain.watched.history import VOTE, History, Reply
from raftkit.explain.watched.life import END, TraceMark, Write
from raftkit.explain.watched.variables import CANDIDATE, FOLLOWER, LEADER, NOBODY, Field
from raftkit.model import SECOND
from raftkit.trace import RpcDelivered
from raftkit.trace.messages import names_a_vote

LEASE_NS = 2 * SECOND
"""For so long after a leader's request, or after a restart, a server may ignore candidates (thesis §4.2.3)."""
GRANTED = "grant|^vote$|accept"
"""The names of the field by which a reply grants a vote."""
_CLEARS = "none|nil|^1$|^no"
"""Words of a statement that clears a vote: ``None``, ``-1``, ``NOBODY``."""


class _Vote(NamedTuple):
    """A server shows its vote at a place: in a reply, or as a candidate by asking for others."""

    place: TraceMark
    term: int
    candidate: int

    @property
    def text(self) -> str:
        whom = "itself" if self.candidate == self.place.server else f"S{self.candidate}"
        return f"{self.place.who} voted for {whom} in term {self.term} {self.place.when}"


def wrong_votes(history: History) -> Iterator[Finding]:
    """Yield the wrong answers to RequestVote, and then the votes that their servers did not keep.

    A forgotten vote without a second one explains only the failure of a check that has asked a copy of the server.
    """
    first_votes: dict[tuple[int, int], _Vote] = {}  # by voter and term
    replies = {reply.place: reply for reply in history.replies(VOTE)}
    for place in history.emitted:
        if (call := place.call) is None or not call.is_vote_request:
            continue
        reply = replies.get(place)
        if reply and (finding := _wrong_reply(history, reply, first_votes.get((place.server, call.term)))):
            yield finding
        if place.says_yes if reply else _asks_as_candidate(place, call.term):
            first_votes.setdefault((place.server, call.term), _Vote(place, call.term, call.source))
    for vote in first_votes.values():
        if finding := _forgotten(history, vote):
            yield replace(finding, only=Harm.SAVED_VOTE)


def _asks_as_candidate(place: TraceMark, term: int) -> bool:
    """Whether a server sends a request here as that term's candidate. A follower that asks has cast no vote."""
    states = place.life.states_in(term, place.position)
    return place.sent is not None and any(state.role == CANDIDATE for state in states)


def _wrong_reply(history: History, reply: Reply, first_vote: _Vote | None) -> Finding | None:
    """Judge a reply to RequestVote, given the vote that the server has already cast in that term."""
    other_vote = first_vote if first_vote and first_vote.candidate != reply.call.source else None
    if reply.is_yes:
        return _wrongly_granted(history, reply, other_vote)
    return None if other_vote else _wrongly_refused(history, reply)


def _own_log_ends(reply: Reply) -> list[tuple[int, int]]:
    """Return term and index of the voter's last entry in each state during the handler; nothing if one is unknown."""
    ends = []
    for state in reply.states():
        log = state.log
        if log is None or (term := 0 if log.is_before_first(log.last) else log.term_at(log.last)) is None:
            return []
        ends.append((term, log.last))
    return ends


def _up_to_date_outcomes(history: History, reply: Reply) -> set[bool]:
    """Return the results that the check of Raft §5.4.1 can have had while the handler ran; both if that is unknown."""
    call = reply.call
    index = call.named_index + history.vote_index_shift
    candidates_end = max(call.named_term, 0), max(index, 0)  # some Rafts send -1 for an empty log
    return {candidates_end >= end for end in _own_log_ends(reply)} or {True, False}


def _logs_text(history: History, reply: Reply) -> str:
    (term, index), call = _own_log_ends(reply)[0], reply.call
    return (
        f"its own log ends at index {index} with term {term}, "
        f"and the candidate's at index {call.named_index + history.vote_index_shift} with term {call.named_term}"
    )


def _granted_text(reply: Reply) -> str:
    return f"{reply.place.who} voted for S{reply.call.source} in term {reply.call.term} {reply.place.when}"


def _wrongly_granted(history: History, reply: Reply, other_vote: _Vote | None) -> Finding | None:
    """Check a granted vote against Figure 2: the term is not old, the log is up to date, and the vote is free."""
    place, call, before = reply.place, reply.call, reply.request.state
    did, decision = _granted_text(reply), Taken(place, GRANTED, Flaw.DECISION)
    if before.term is not None and before.term > call.term:
        if place.state.term == call.term:
            return None  # it has lowered its term for this request, and that is the wrong step
        return Finding(Breach.OLD_TERM_ACCEPTED, f"{did}, but its own term was {before.term}", decision)
    if True not in _up_to_date_outcomes(history, reply):
        return Finding(Breach.VOTED_FOR_OUTDATED_LOG, f"{did}, but {_logs_text(history, reply)}", decision)
    # A first vote from before a restart is a matter for the rules on saving.
    if other_vote and other_vote.place.life is place.life and before.vote is not None:
        return _voted_twice(history, reply, other_vote)
    stays_in_older_term = before.term is not None and place.state.term == before.term < call.term
    if stays_in_older_term:
        text, step = f"{did}, and stayed in term {before.term}", Omitted(reply.request, (Field.TERM,))
        return Finding(Breach.TERM_IGNORED, text, step, only=Harm.VOTES | Harm.SAVED_TERM)
    return None


def _voted_twice(history: History, reply: Reply, first: _Vote) -> Finding:
    """Describe a second vote in one term. If the server had forgotten the first one, that is the wrong step."""
    place, before = reply.place, reply.request.state
    text = f"{_granted_text(reply)}, although it had voted for S{first.candidate} in that term {first.place.when}"
    finding = _forgotten(history, first, until=place.position, second_candidate=reply.call.source)
    finding = finding or Finding(Breach.VOTED_TWICE, text, Taken(place, GRANTED, Flaw.DECISION))
    # A candidate that has given up will never count its own vote. So that vote cannot make a second leader.
    has_given_up = (
        first.candidate == place.server and before.role == FOLLOWER and not history.has_won(place, before)
    )
    return replace(finding, only=Harm.VOTES) if has_given_up else finding


def _forgotten(
    history: History, vote: _Vote, until: int = END, second_candidate: int | None = None
) -> Finding | None:
    """Return a finding if ``votedFor`` was changed within the term of a vote, or was never set to that vote.

    A change to ``second_candidate`` does not count: that write is the second vote itself.
    """
    place, name = vote.place, history.name(Field.VOTE)
    # A voter decides when the request arrives, and a candidate when it raises its term.
    start = place.request or place.life.last_write(Field.TERM, place.position) or place
    writes = [write for write in place.life.writes[Field.VOTE] if start.position < write.position <= until]
    undoing = _undoing_write(vote, writes)
    if undoing and (second_candidate is None or undoing.new != second_candidate):
        text = f"{vote.text}, and changed {name} {undoing.when}, in the same term"
        return Finding(Breach.VOTE_CLEARED, text, Taken(undoing, flaw=Flaw.EXACT))
    if _is_never_noted(vote):
        text = f"{vote.text}, but did not set {name} to {vote.candidate + place.life.first_id}"
        return Finding(Breach.VOTE_NOT_NOTED, text, Omitted(start, (Field.VOTE,), "cand|^me$|id$"))
    return None


def _is_never_noted(vote: _Vote) -> bool:
    """Whether no state of the term has had a vote in ``votedFor`` by the time at which the server shows it."""
    noted = {state.vote for state in vote.place.life.states_in(vote.term, vote.place.position)}
    return bool(noted) and noted.isdisjoint({None, vote.candidate})


def _undoing_write(vote: _Vote, writes: list[Write]) -> Write | None:
    """Return the one among these writes of ``votedFor`` that has replaced a vote within its term."""
    replacing = (
        write for write in writes if write.old == vote.candidate and (write.state.term or 0) >= vote.term
    )
    undoing = next(replacing, None)
    if undoing is None or _term_meant(undoing) != vote.term:
        return None
    if undoing.position > vote.place.position:
        return undoing
    # Before the reply, it counts only if one handler has set the vote and cleared it again:
    # ``votedFor = candidate`` and then ``becomeFollower()``.
    was_set = any(write.new == vote.candidate and write.position < vote.place.position for write in writes)
    return undoing if was_set and _is_never_noted(vote) else None


def _term_meant(write: Write) -> int | None:
    """Return the term that a write belongs to. A handler may clear the vote before it adopts the request's term."""
    got = write.message_at_hand()
    request = got.delivered if got else None
    return max(write.state.term or 0, request.term) if request else write.state.term


def _wrongly_refused(history: History, reply: Reply) -> Finding | None:
    """Say why a server has refused a vote that it owed: it ignored the term, kept an old vote, or had no reason."""
    if not _owes_vote(history, reply):
        return None
    place, call, state, life = reply.place, reply.call, reply.place.state, reply.place.life
    assert state.term is not None
    assert state.vote is not None
    did = f"{place.who} refused S{call.source} its vote in term {call.term} {place.when}"
    if state.term < call.term:
        text = f"{did}, and stayed in term {state.term}"
        return Finding(Breach.TERM_IGNORED, text, Omitted(reply.request, (Field.TERM,)), ONCE_NS)
    if state.vote in (NOBODY, call.source):
        text = (
            f"{did}, although it had not voted for another server in that term; {_logs_text(history, reply)}"
        )
        return Finding(Breach.VOTE_REFUSED, text, Taken(place, GRANTED, Flaw.REFUSAL), ONCE_NS)
    term_write, vote_write = (
        life.last_write(Field.TERM, place.position),
        life.last_write(Field.VOTE, place.position),
    )
    is_vote_of_earlier_term = vote_write is not None and vote_write.state.term != state.term
    # A candidate writes the same vote in each election, and the recorder sees no change. So only followers count.
    if term_write and is_vote_of_earlier_term and state.role == FOLLOWER:
        text = f"{did}: {history.name(Field.VOTE)} is still {state.vote + life.first_id} from an earlier term"
        return Finding(Breach.VOTE_NOT_CLEARED, text, Omitted(term_write, (Field.VOTE,), _CLEARS), ONCE_NS)
    return None


def _owes_vote(history: History, reply: Reply) -> bool:
    """Whether a server that has not voted in the candidate's term surely has to grant this request."""
    state = reply.place.state
    if state.term is None or state.vote is None:
        return False
    if state.term > reply.call.term or False in _up_to_date_outcomes(history, reply):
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
