"""``votedFor`` keeps the vote of the current term (Figure 2, persistent state)."""

from collections.abc import Iterator

from raftkit.invariants.recording.history import VOTE, History
from raftkit.invariants.recording.incarnation import Write
from raftkit.invariants.recording.replay import ONE_UPDATE_NS
from raftkit.invariants.recording.variables import CANDIDATE, LEADER, NOBODY, Field
from raftkit.invariants.rule import Certainty, rule
from raftkit.invariants.rules.votes import CastVote, first_votes, up_to_date_outcomes
from raftkit.invariants.violation import Flaw, SaveTrial, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model.promise import Promise, PromiseKind
from raftkit.trace import Persisted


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
