"""A server grants its vote only if it is free in that term and the candidate's log is as new as its own.

``votedFor`` keeps that vote for the rest of the term (Figure 2, persistent state).
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.invariants.harm import Harm
from raftkit.invariants.recording.history import VOTE, History, Reply
from raftkit.invariants.recording.incarnation import END, Place, TraceMark, Write
from raftkit.invariants.recording.log import CANDIDATE, FOLLOWER, LEADER, NOBODY, OTHER_ROLE, Field, Log
from raftkit.invariants.recording.replay import ONE_UPDATE_NS
from raftkit.invariants.rule import Certainty, RunSort, rule
from raftkit.invariants.violation import Flaw, Omitted, SaveTrial, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model.evidence import Promise, PromiseKind
from raftkit.trace import Persisted, RpcReplied, RpcSent
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import number

GRANTED = "grant|^vote$|accept"
"""The names of the field by which a reply grants a vote."""


class CastVote(NamedTuple):
    """A server shows its vote at a place: in a reply, or as a candidate by asking for others."""

    place: TraceMark
    term: int
    candidate: int

    @property
    def text(self) -> str:
        """The vote in words."""
        whom = "itself" if self.candidate == self.place.server else f"S{self.candidate}"
        return f"{self.place.who} voted for {whom} in term {self.term} {self.place.when}"

    def is_void(self, history: History) -> bool:
        """Whether nobody can count it any more: it is the own vote of a candidate that has given up."""
        return self.candidate == self.place.server and self.candidate not in history.leaders_of(self.term)


@rule(Field.TERM, not_with=RunSort.UNREAD_VOTES)
def wrong_votes(history: History) -> Iterator[Violation]:
    """A server grants one vote in its term, to a candidate whose log is at least as up to date as its own."""
    for reply, other_vote in vote_replies(history):
        if reply.is_yes and (wrong := _wrongly_granted(history, reply, other_vote)):
            yield (
                replace(wrong, may_be_safe=True) if cannot_count(history, reply.place, reply.call) else wrong
            )


@rule(Field.TERM, certainty=Certainty.HINT)
def forgotten_votes(history: History) -> Iterator[Violation]:
    """Yield each vote that ``votedFor`` lacks at any later moment of its term, even if that can do no harm."""
    for vote in first_votes(history).values():
        if wrong := _forgotten(history, vote):
            yield replace(wrong, only=Harm.SAVED_VOTE)


@rule(Field.LOG, certainty=Certainty.HINT)
def blind_votes(history: History) -> Iterator[Violation]:
    """Yield the votes for outdated logs whose requests name no last entry. The candidate's own log tells instead."""
    asked = {
        mark.event.call: mark for mark in history.emitted if type(mark.event) is RpcSent and not mark.call
    }
    for place in history.emitted:
        if type(place.event) is not RpcReplied or place.request is None or place.event.call not in asked:
            continue
        call = history.trace.call_of(place.event)
        if not (call and call.is_ballot and call.accepts(place.event.reply)):
            continue
        own, theirs = _log_end(place.request.state.log), _log_end(asked[place.event.call].state.log)
        # A late request may find entries of that very candidate.
        if own and theirs and theirs < own and own[0] != call.term:
            did = f"{place.who} voted for S{call.source} in term {call.term} {place.when}"
            text, step = f"{did}, but {_ends_text(own, theirs)}", Taken(place, GRANTED, Flaw.DECISION)
            advice = "vote only if the request shows that the candidate's log is at least as up to date"
            yield Violation(ViolationKind.VOTED_FOR_OUTDATED_LOG, text, step, advice=advice)


def cannot_count(history: History, grant: TraceMark, call: PaperCall) -> bool:
    """Whether a granted vote decides nothing: the voter follows that candidate already, or names a later term."""
    appends = history.trace.appends_of(call.source, call.term)
    is_elected = bool(appends) and appends[0].sent_ns <= grant.at_ns
    return is_elected or (number(getattr(grant.event, "reply", None), "term") or 0) > call.term


def first_votes(history: History) -> dict[tuple[int, int], CastVote]:
    """Return by voter and term the first vote that a message shows."""
    votes: dict[tuple[int, int], CastVote] = {}
    for place in history.emitted:
        if (call := place.call) is None or not call.is_vote_request:
            continue
        if place.says_yes if place.request else _asks_as_candidate(place, call.term):
            votes.setdefault((place.server, call.term), CastVote(place, call.term, call.source))
    return votes


def vote_replies(history: History) -> Iterator[tuple[Reply, CastVote | None]]:
    """Yield each reply to RequestVote, with the vote that its server had given another candidate in that term."""
    votes = first_votes(history)
    for reply in history.replies(VOTE):
        first = votes.get((reply.place.server, reply.call.term))
        is_earlier = first is not None and first.place.position < reply.place.position
        yield reply, first if first and is_earlier and first.candidate != reply.call.source else None


def _asks_as_candidate(place: TraceMark, term: int) -> bool:
    """Whether a server sends a request here as that term's candidate. A follower that asks has cast no vote."""
    states = place.life.states_in(term, place.position)
    return place.sent is not None and any(
        state.vote == place.server if state.role in (None, OTHER_ROLE) else state.role == CANDIDATE
        for state in states
    )


def _own_log_ends(reply: Reply) -> list[tuple[int, int]]:
    """Return term and index of the voter's last entry in each state during the handler; nothing if one is unknown."""
    ends = [_log_end(state.log) for state in reply.states()]
    return [] if None in ends else [*filter(None, ends)]


def _log_end(log: Log | None) -> tuple[int, int] | None:
    if log is None or (term := 0 if log.is_before_first(log.last) else log.term_at(log.last)) is None:
        return None
    return term, log.last


def up_to_date_outcomes(history: History, reply: Reply) -> set[bool]:
    """Return the results that the check of Raft §5.4.1 can have had while the handler ran; both if that is unknown."""
    call = reply.call
    index = call.named_index + history.vote_index_shift
    candidates_end = max(call.named_term, 0), max(index, 0)  # some Rafts send -1 for an empty log
    return {candidates_end >= end for end in _own_log_ends(reply)} or {True, False}


def logs_text(history: History, reply: Reply) -> str:
    """Say where the logs of voter and candidate end."""
    call = reply.call
    return _ends_text(_own_log_ends(reply)[0], (call.named_term, call.named_index + history.vote_index_shift))


def _ends_text(own: tuple[int, int], candidates: tuple[int, int]) -> str:
    first, second = (f"at index {index} with term {term}" for term, index in (own, candidates))
    return f"its own log ends {first}, and the candidate's {second}"


def _granted_text(reply: Reply) -> str:
    return f"{reply.place.who} voted for S{reply.call.source} in term {reply.call.term} {reply.place.when}"


def _wrongly_granted(history: History, reply: Reply, other_vote: CastVote | None) -> Violation | None:
    """Check a granted vote against Figure 2: the term is not old, the log is up to date, and the vote is free."""
    place, call, before = reply.place, reply.call, reply.request.state
    did, decision = _granted_text(reply), Taken(place, GRANTED, Flaw.DECISION)
    if before.term is not None and before.term > call.term:
        if place.state.term == call.term:
            return None  # it has lowered its term for this request, and that is the violation
        return Violation(
            ViolationKind.OLD_TERM_ACCEPTED, f"{did}, but its own term was {before.term}", decision
        )
    # A repeated request may get the same answer, although the voter has entries of that very candidate by now.
    is_repeat = before.term == call.term and before.vote in (None, call.source)
    if not is_repeat and True not in up_to_date_outcomes(history, reply):
        text = f"{did}, but {logs_text(history, reply)}"
        return Violation(ViolationKind.VOTED_FOR_OUTDATED_LOG, text, decision, rests_on=(Field.LOG,))
    # A first vote from before a restart is a matter for the rules on saving.
    if other_vote and other_vote.place.life is place.life and before.vote is not None:
        return _voted_twice(history, reply, other_vote)
    stays_in_older_term = before.term is not None and place.state.term == before.term < call.term
    if stays_in_older_term:
        text, step = f"{did}, and stayed in term {before.term}", Omitted(reply.request, (Field.TERM,))
        return Violation(ViolationKind.TERM_IGNORED, text, step, only=Harm.VOTES | Harm.SAVED_TERM)
    return None


def _voted_twice(history: History, reply: Reply, first: CastVote) -> Violation:
    """Describe a second vote in one term. If the server had forgotten the first one, that is the violation."""
    place, before = reply.place, reply.request.state
    text = f"{_granted_text(reply)}, although it had voted for S{first.candidate} in that term {first.place.when}"
    wrong = _forgotten(history, first, until=place.position, second_candidate=reply.call.source)
    wrong = wrong or Violation(ViolationKind.VOTED_TWICE, text, Taken(place, GRANTED, Flaw.DECISION))
    # A candidate that has given up will never count its own vote. So that vote cannot make a second leader.
    has_given_up = (
        first.candidate == place.server and before.role == FOLLOWER and not history.has_won(place, before)
    )
    gives_up_now = first.is_void(history) and place.state.role not in (CANDIDATE, LEADER)
    wrong = replace(wrong, may_be_safe=has_given_up or gives_up_now)
    return replace(wrong, only=Harm.VOTES) if has_given_up else wrong


def _forgotten(
    history: History, vote: CastVote, until: int = END, second_candidate: int | None = None
) -> Violation | None:
    """Return a violation if ``votedFor`` was changed within the term of a vote, or was never set to that vote.

    A change to ``second_candidate`` does not count: that write is the second vote itself.
    """
    place, name = vote.place, history.name(Field.VOTE)
    # A voter decides when the request arrives, and a candidate when it raises its term.
    start = place.request or place.life.last_write(Field.TERM, place.position) or place
    writes = [write for write in place.life.writes[Field.VOTE] if start.position < write.position <= until]
    undoing = _undoing_write(history, vote, writes)
    if undoing and (second_candidate is None or history.layout.vote_of(undoing.new) != second_candidate):
        text = f"{vote.text}, and changed {name} {undoing.when}, in the same term"
        return Violation(ViolationKind.VOTE_CLEARED, text, Taken(undoing, flaw=Flaw.EXACT))
    if _is_never_noted(vote):
        text = f"{vote.text}, but did not set {name} to {history.layout.vote_text(vote.candidate)}"
        return Violation(ViolationKind.VOTE_NOT_NOTED, text, Omitted(start, (Field.VOTE,), "cand|^me$|id$"))
    return None


def _is_never_noted(vote: CastVote) -> bool:
    """Whether no state of the term has had a vote in ``votedFor`` by the time at which the server shows it."""
    noted = {state.vote for state in vote.place.life.states_in(vote.term, vote.place.position)}
    return bool(noted) and noted.isdisjoint({None, vote.candidate})


def _undoing_write(history: History, vote: CastVote, writes: list[Write]) -> Write | None:
    """Return the one among these writes of ``votedFor`` that has replaced a vote within its term."""
    vote_of = history.layout.vote_of
    replacing = (
        write
        for write in writes
        if vote_of(write.old) == vote.candidate and (write.state.term or 0) >= vote.term
    )
    undoing = next(replacing, None)
    if undoing is None or term_meant(undoing) != vote.term:
        return None
    if undoing.position > vote.place.position:
        return undoing
    # Before the reply, it counts only if one handler has set the vote and cleared it again:
    # ``votedFor = candidate`` and then ``becomeFollower()``.
    was_set = any(
        vote_of(write.new) == vote.candidate and write.position < vote.place.position for write in writes
    )
    return undoing if was_set and _is_never_noted(vote) else None


def term_meant(place: Place) -> int | None:
    """Return the term that a step belongs to. A handler may clear the vote before it adopts the request's term."""
    request = place.request_at_hand()
    return max(place.state.term or 0, request.term) if request else place.state.term


@rule(Field.TERM, Field.VOTE, certainty=Certainty.BY_ITSELF)
def cleared_votes(history: History) -> Iterator[Violation]:
    """A server that has voted does not clear its vote while it is in that term.

    Something else may prevent a second vote, such as a saved term of the vote, or a handler that grants only later
    terms. So such a step needs a witness.
    """
    votes, is_guarded = first_votes(history), _refuses_with_free_vote(history)
    for change in history.changes:
        before, after, write = change.before, change.after, change.write_of(Field.VOTE)
        if before.term != after.term or after.vote != NOBODY:
            continue
        vote = votes.get((write.server, after.term or 0))
        if vote is None or vote.candidate != before.vote or vote.is_void(history):
            continue
        if _is_cast_after(vote, write):
            continue  # it has cleared the last term's vote, which was for the same candidate
        shown = write.first_showing(lambda state: (state.term, state.vote))
        # Whatever else keeps the server from voting again, a restart has only what is saved.
        if shown is None or (is_guarded and not shown.shows(Persisted)):
            continue
        text = f"{vote.text}, and cleared {history.name(Field.VOTE)} {write.when}, in the same term"
        advice = None
        if shown.shows(Persisted) and _takes_later_term(write):
            text += (
                ". It persisted the cleared vote before it adopted the new term, so after a crash it "
                "could vote again"
            )
            advice = "set current_term and voted_for together, and only then persist"
        step = Taken(write, flaw=Flaw.EXACT)
        trial = _trial_of_next_save(vote, write)
        yield Violation(ViolationKind.VOTE_CLEARED, text, step, advice=advice, has_effect=False, trial=trial)


def _trial_of_next_save(vote: CastVote, write: Write) -> SaveTrial | None:
    """Return the question for a clone, if the server's next save still has that term and no vote."""
    marks = write.life.emitted_between(write.at_ns, write.life.end_ns)
    save = next((mark for mark in marks if mark.position > write.position and mark.shows(Persisted)), None)
    if save is None or (save.state.term, save.state.vote) != (vote.term, NOBODY):
        return None
    promise = Promise(kind=PromiseKind.VOTE, server=write.server, term=vote.term, candidate=vote.candidate)
    return SaveTrial(promise, save.line)


def _is_cast_after(vote: CastVote, write: Write) -> bool:
    """Whether ``votedFor`` gets a vote between a write and the message that shows this vote."""
    changes = write.life.changes_between(write.position, vote.place.position)
    return any((each.after.term, each.after.vote) == (vote.term, vote.candidate) for each in changes)


def _takes_later_term(write: Write) -> bool:
    """Whether the thread of a write goes straight on to change the term."""
    later = (each for each in write.life.writes[Field.TERM] if each.position > write.position)
    following = next(later, None)
    return bool(
        following and following.thread == write.thread and following.at_ns - write.at_ns < ONE_UPDATE_NS
    )


def _refuses_with_free_vote(history: History) -> bool:
    """Whether something else than ``votedFor`` prevents second votes. etcd refuses while it knows a leader."""
    return any(
        not reply.is_yes
        and all(
            (each.term, each.vote) == (reply.call.term, NOBODY) and each.role not in (CANDIDATE, LEADER)
            for each in reply.states()
        )
        and up_to_date_outcomes(history, reply) == {True}
        for reply in history.replies(VOTE)
    )
