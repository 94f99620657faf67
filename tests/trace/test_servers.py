"""A server's role, term and log are what its own messages show, and no more."""

import pytest

from raftkit.trace import ServerCreated, StateRead
from raftkit.trace.calls import CallReader
from raftkit.trace.history import TraceHistory
from raftkit.trace.known_log import log_before
from raftkit.trace.servers import Servers, ShownRole
from tests.oracles.history import History


def states(history: History) -> Servers:
    calls, servers = CallReader(), Servers()
    for event in history.events:
        servers.read(event, calls.read(event), calls.handling)
    return servers


def known_terms(history: History, server: int) -> dict[int, int]:
    history.add(StateRead(history.now, server, 9, False))
    log = log_before(TraceHistory(history.events), server, history.events[-1])
    return {entry.index: entry.term for entry in log.last_entries(9)}


def test_a_candidate_collects_votes_and_then_leads():
    history = History().vote(0, 1, 1).vote(0, 2, 1, granted=False)
    servers = states(history)
    assert (servers[0].role, servers[0].term, servers[0].votes) == (ShownRole.CANDIDATE, 1, (0, 1))
    assert (servers[1].voted_for, servers[2].voted_for, servers[2].term) == (0, None, 1)
    history.append(0, 1, 1, (0, 0), [(1, "x")], commit=1).stand(0, 2, 1)
    assert (states(history)[0].role, states(history)[1].commit_index) == (ShownRole.LEADER, 1)


@pytest.mark.parametrize("reply_term", [2, 3], ids=["own-term", "echo"])
def test_a_pre_vote_makes_no_candidate_and_raises_no_term(reply_term):
    history = History().append(0, 1, 2, (0, 0)).append(0, 2, 2, (0, 0))
    number = history.send(1, 2, "request_vote", term=3, candidate_id=1, pre_vote=True)
    servers = states(
        history.answer(history.reply(history.deliver(number), term=reply_term, vote_granted=True))
    )
    assert (servers[1].role, servers[1].term, servers[1].votes) == (ShownRole.UNKNOWN, 2, ())
    assert (servers[2].term, servers[2].voted_for) == (2, None)
    assert [shown.term for shown in TraceHistory(history.events).terms[1]] == [2]


def test_a_candidate_that_accepts_a_leader_of_its_term_is_a_follower():
    assert states(History().vote(1, 2, 1).append(0, 1, 1, (0, 0)))[1].role is ShownRole.FOLLOWER


def test_a_refusal_in_the_term_of_its_request_is_shown_but_proves_nothing():
    history = History().vote(0, 1, 4, granted=False)
    assert (states(history)[1].term, TraceHistory(history.events).terms[1]) == (4, [])


def test_a_crash_keeps_the_term_and_ends_the_role():
    state = states(History().append(0, 1, 2, (0, 0)).restart(0))[0]
    assert (state.role, state.term, state.is_running) == (ShownRole.UNKNOWN, 2, True)


def test_an_accepted_conflict_replaces_the_end_of_a_log():
    history = History().append(0, 1, 1, (0, 0), [(1, "a"), (1, "b"), (1, "c")])
    assert known_terms(history.append(2, 1, 2, (1, 1), [(2, "z")]), 1) == {1: 1, 2: 2}


def test_a_late_request_does_not_shorten_a_log():
    history = History().append(0, 1, 1, (0, 0), [(1, "a"), (1, "b")])
    assert known_terms(history.append(0, 1, 1, (0, 0), [(1, "a")]), 1) == {1: 1, 2: 1}


@pytest.mark.parametrize(("entries", "max_length", "carries"), [([], 9, False), ([{"Term": 1}], None, None)])
def test_a_snapshot_that_comes_with_entries_does_not_bound_the_log(entries, max_length, carries):
    history = History()
    args = {"LeaderTerm": 1, "LastIncludedIndex": 9, "LastIncludedTerm": 1, "LogEntries": entries}
    history.reply(history.deliver(history.send(0, 1, "Raft.InstallSnapshot", **args)), Term=1)
    run = TraceHistory(history.add(StateRead(history.now, 1, 1, False)).events)
    log, (call,) = log_before(run, 1, run.events[-1]), run.calls
    assert (call.snapshot_index, call.carries(10), log.max_length) == (9, carries, max_length)


@pytest.mark.parametrize(("first_index", "length"), [(None, 0), (0, 0), (3, 2)])
def test_a_log_may_have_the_entries_before_its_declared_start(first_index, length):
    events = [ServerCreated(0, 0, 1, 0, 0, first_index=first_index), StateRead(1, 0, 0, False)]
    assert log_before(TraceHistory(events), 0, events[-1]).max_length == length
