"""A probe to oneself is no evidence, and a headline says no more than the events show. Traces keep their last line."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.oracles import OF_MEMBERS, ORACLES
from raftkit.trace import StateRead

SECOND = 1_000_000_000


def failure_of(oracle, history):
    with pytest.raises(RunFailed) as caught:
        judge(ORACLES[oracle](), history)
    return caught.value.failure


def by_vote(history, server, term):
    return history.reply(history.deliver(history.stand(server, server, term)), term=2, vote_granted=False)


def by_append(history, server, term):
    call = history.deliver(history.send_append(server, server, term, (0, 0), []))
    return history.reply(call, term=2, success=term == 2)


def by_snapshot(history, server, term):
    call = history.send(server, server, "install_snapshot", term=term, last_included_index=0, last_included_term=0, data=b"")  # fmt: skip
    return history.reply(history.deliver(call), term=2)


@pytest.mark.parametrize("term", [-1, 0, 1, 2])
@pytest.mark.parametrize("probe", [by_vote, by_append, by_snapshot])
def test_no_oracle_takes_a_probe_for_evidence(probe, term):
    """Followers of term 2 probe themselves, before and after a restart. No oracle fails them, or gives up."""
    history = History().save(0).vote(0, 1, 2).vote(0, 2, 2).start(0, "x", 1, 2)
    for server in (1, 2):
        history.append(0, server, 2, entries=[(2, "x")]).answer(probe(history, server, term))
        history.restart(server).answer(probe(history, server, term))
        history.append(0, server, 2, prev=(1, 2), commit=1).apply(server, 1, "x")
    for name in ORACLES.keys() - OF_MEMBERS:
        judge(oracle := ORACLES[name](), history)
        assert not oracle.gave_up, name


def test_a_candidate_that_asks_itself_too_is_still_convicted_of_a_lost_term():
    history = History().save(1).append(0, 1, term=3).restart(1)
    history.stand(1, 1, term=1)
    history.stand(1, 2, term=1)
    failure = failure_of("terms_never_go_back", history)
    assert failure.summary == "server 1 went back from term 3 to term 1, after a restart"


@pytest.mark.parametrize(
    ("told", "summary"),
    [(1, "server 1 sent term 2, and later reported term 1"), (2, "server 1 went back from term 2 to term 1")],
)
def test_a_term_that_was_only_sent_has_not_fallen(told, summary):
    history = History()
    history.stand(1, 2, term=2)
    history.add(StateRead(history.now, 1, told, False)).add(StateRead(2 * SECOND, 1, 1, False))
    failure = failure_of("terms_never_go_back", history)
    assert failure.summary == summary


@pytest.mark.parametrize("term", [0, 2, 4])
def test_a_wrong_term_from_start_is_no_wrong_election(term):
    history = History().vote(0, 1, 3).append(0, 1, 3).start(0, "x", 1, term)
    failure = failure_of("elected", history)
    assert failure.kind == "WrongTermReturned"
    assert failure.summary == f"server 0 was elected in term 3, but start() returned term {term}"


def test_a_leader_that_takes_another_candidates_term_is_not_elected():
    history = History().vote(0, 1, 3).append(0, 1, 3).vote(2, 0, 4, granted=False).start(0, "x", 1, 4)
    assert failure_of("elected", history).kind == "ElectedWithoutMajority"


def test_a_commit_of_a_follower_is_not_ascribed_to_the_leader_that_it_becomes():
    history = History(servers=5).append(0, 1, 1, entries=[(1, "x")])
    history.send_append(1, 2, 2, (1, 1), [], commit=1)
    failure = failure_of("commit_safety", history)
    assert (
        failure.summary
        == "server 1 has committed index 1 without a majority, before its first message as leader"
    )
