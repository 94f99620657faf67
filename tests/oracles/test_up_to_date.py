"""``up_to_date`` convicts a vote for a log that lacks the voter's last entry, and only where the trace proves it."""

from contextlib import nullcontext

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.oracles import OneVote, UpToDateVotes

VOTER, CANDIDATE = 1, 2


def with_entries():
    """Server 0 leads term 2. Both followers have index 1, and only the voter has index 2."""
    history = History().append(0, CANDIDATE, term=2, entries=[(2, "a")])
    return history.append(0, VOTER, term=2, entries=[(2, "a"), (2, "b")])


def vote(history, *, term=3, last=(2, 1), voter=VOTER, granted=True, **more):
    args = {"term": term, "candidate_id": CANDIDATE, "last_log_term": last[0], "last_log_index": last[1]}
    call = history.deliver(history.send(CANDIDATE, voter, "request_vote", **args, **more))
    return history.answer(history.reply(call, term=term, vote_granted=granted))


ILLEGAL = {
    "a shorter log": lambda: vote(with_entries()),
    "a longer log of an earlier term": lambda: vote(with_entries(), last=(1, 9)),
    "after a restart": lambda: vote(with_entries().restart(VOTER)),
    "after a refusal": lambda: vote(vote(with_entries(), granted=False)),
    "by the leader that sent the entry": lambda: vote(with_entries(), voter=0),
    "after a leader that has the entry": lambda: vote(with_entries().append(0, VOTER, 3, (2, 2)), term=4),
}


def the_old_leader_is_answered_late():
    """The new leader's request was there first, and may have replaced the entries afterwards."""
    history = History()
    old = history.deliver(history.send_append(0, VOTER, 2, (0, 0), [(2, "a"), (2, "b")]))
    history.deliver(history.send_append(CANDIDATE, VOTER, 3, (0, 0), [(1, "x")]))
    history.reply(old, term=2, success=True)
    return vote(history, term=4, last=(1, 1))


def a_message_of_another_name_brings_data():
    history = with_entries()
    history.deliver(history.send(0, VOTER, "repair", data=b"x"))
    return vote(history)


LEGAL = {
    "a refusal": lambda: vote(with_entries(), granted=False),
    "an equal log": lambda: vote(with_entries(), last=(2, 2)),
    "a shorter log of a later term": lambda: vote(with_entries(), term=4, last=(3, 1)),
    "a PreVote": lambda: vote(with_entries(), pre_vote=True),
    "a vote repeated in the term of the entries": lambda: vote(with_entries(), term=2, last=(0, 0)),
    "indexes counted from 0": lambda: vote(with_entries().append(0, CANDIDATE, 2, (1, 2), [(2, "b")])),
    "a later leader may have cut the log": lambda: vote(with_entries().append(0, VOTER, 3, (1, 2)), term=4),
    "a snapshot may have replaced the log": lambda: vote(with_entries().install(0, VOTER, 3, 1, 2), term=4),
    "a leader crashed before it saved": lambda: vote(with_entries().restart(0), voter=0),
    "the entries were refused": lambda: vote(
        History().append(0, VOTER, 2, (1, 2), [(2, "b")], success=False)
    ),
    "an old leader is answered late": the_old_leader_is_answered_late,
    "a message of another name": a_message_of_another_name_brings_data,
}


@pytest.mark.parametrize("name", ILLEGAL)
def test_a_vote_for_an_outdated_log_is_convicted(name):
    with pytest.raises(RunFailed) as caught:
        judge(UpToDateVotes(), ILLEGAL[name]())
    failure = caught.value.failure
    assert failure.kind == "VotedForOutdatedLog"
    assert "index 2 of term 2" in failure.observed
    assert "whose last entry was index" in failure.observed


@pytest.mark.parametrize("name", LEGAL)
def test_a_vote_that_may_be_right_passes(name):
    judge(UpToDateVotes(), LEGAL[name]())


@pytest.mark.parametrize(("replied_term", "votes_twice"), [(3, True), (5, False)])
def test_a_grant_with_a_later_term_is_no_vote_in_the_term_of_its_request(replied_term, votes_twice):
    """Some Rafts answer an old request like a new one. The candidate steps down when it reads the term."""
    history = History().vote(0, VOTER, term=3)
    history.reply(
        history.deliver(history.stand(CANDIDATE, VOTER, term=3)), term=replied_term, vote_granted=True
    )
    with pytest.raises(RunFailed, match="voted twice") if votes_twice else nullcontext():
        judge(OneVote(), history)


@pytest.mark.parametrize(("fields", "is_judged"), [({}, True), ({"data": b"x"}, False)])
def test_the_labels_of_an_adapter_are_no_data(fields, is_judged):
    history = with_entries()
    labels = {"kind": "timeout_now", "stamp": [1, 1], "sender": 0}
    history.deliver(history.send(0, VOTER, "timeout_now", term=2, **labels, **fields))
    with pytest.raises(RunFailed) if is_judged else nullcontext():
        judge(UpToDateVotes(), vote(history))
