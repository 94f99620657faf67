"""The reader follows each call to its end, decides once what it means, and forgets it when it is over."""

import gc
import weakref

import pytest
from msgspec.structs import replace

from raftkit.trace import RpcDropped, RpcDuplicated, RpcFailed, RpcSent, Started, shorten
from raftkit.trace.calls import CallReader, PaperCall
from raftkit.trace.history import TraceHistory
from tests.oracles.history import History

VOTE = {"term": 3, "candidate_id": 0, "last_log_index": 0, "last_log_term": 0}


def read(history: History) -> CallReader:
    reader = CallReader()
    for event in history.events:
        reader.read(event)
    return reader


def only_call(history: History):
    (call,) = TraceHistory(history.events).calls
    return call


def test_a_call_is_followed_from_its_request_to_its_answer():
    history = History()
    number = history.deliver(history.send_append(0, 1, 2, (4, 1), [(2, "x"), (2, "y")], commit=3))
    reader = read(history.answer(history.reply(number, term=2, success=True)))
    call = reader.calls[number]
    assert (call.leadership, call.prev_index, call.last_index, call.leader_commit) == ((0, 2), 4, 6, 3)
    assert (call.delivered_at, call.delivered_ns) == (1, history.events[2].at_ns)
    assert (call.reply_term, call.is_accepted, call.answer) == (2, True, history.events[-1])
    assert reader.handling.acknowledged_index == 6


def test_a_lost_request_has_its_loss_and_its_failure():
    history = History()
    number = history.stand(0, 1, 1)
    history.add(RpcDropped(5, number, 0, 1, "request_vote", "request", "unreliable network"))
    call = only_call(history.add(RpcFailed(6, number, 0, 1, "request_vote", "dropped")))
    assert (call.loss, call.end) == tuple(history.events[-2:])
    assert (call.answer, call.delivered_at, call.handlings) == (None, -1, ())


def test_the_caller_gets_the_reply_to_the_original_and_not_that_to_a_copy():
    history = History()
    number = history.stand(0, 1, 1)
    history.add(RpcDuplicated(history.now, number, 0, 1, "request_vote", 9))
    history.reply(history.deliver(number), term=1, vote_granted=True)
    history.reply(history.deliver(number, copy=True), copy=True, term=2, vote_granted=False)
    assert read(history).handling.reply_term == 2
    handling = read(history.answer(number)).handling
    assert (handling.is_duplicate, handling.reply_term, handling.call.is_accepted) == (False, 1, True)
    assert [each.is_accepted for each in only_call(history).handlings] == [True, False]


def test_a_call_that_is_over_is_freed_without_the_garbage_collector():
    reader = read(History().vote(0, 1, 1))
    call = weakref.ref(reader.calls[1])
    gc.disable()
    try:
        for event in History().vote(0, 1, 1).vote(0, 2, 1).events[6:]:
            reader.read(event)
        assert (call(), list(reader.calls)) == (None, [2])
    finally:
        gc.enable()


@pytest.mark.parametrize("is_late", [True, False], ids=["timed-out", "duplicated"])
def test_a_call_is_kept_until_its_copy_is_handled(is_late):
    history = History()
    number = history.stand(0, 1, 1)
    if not is_late:
        history.add(RpcDuplicated(history.now, number, 0, 1, "request_vote", 9))
    history.add(RpcFailed(history.now, number, 0, 1, "request_vote", "timed out" if is_late else "dropped"))
    assert number in read(history.vote(0, 2, 1).vote(0, 2, 1)).calls
    history.reply(history.deliver(number, copy=True), copy=True, term=1, vote_granted=True)
    assert number not in read(history.vote(0, 2, 1)).calls


def test_a_waiting_call_does_not_keep_a_long_list_of_records():
    history = History()
    number = history.send_append(0, 1, 1, (0, 0), [(1, "x")] * 99)
    call = read(history).calls[number]
    assert (call.request.args["entries"], call.last_index, len(call.append.terms)) == (None, 99, 99)


def test_a_list_that_the_file_has_shortened_keeps_its_range_and_its_ends():
    history = History()
    history.send_append(0, 1, 1, (10, 1), [(1, index) for index in range(11, 31)])
    history.events[1] = replace(history.events[1], args=shorten(history.events[1].args))
    call = only_call(history)
    assert (call.append, call.prev_index, call.last_index, call.carries(20)) == (None, 10, 30, True)
    assert call.entries() == {index: (1, index) for index in (11, 12, 13, 14, 15, 30)}


@pytest.mark.parametrize(
    ("method", "args", "is_ballot", "is_pre_vote"),
    [
        ("request_vote", VOTE, True, False),
        ("request_vote", VOTE | {"pre_vote": False}, True, False),
        ("request_vote", VOTE | {"pre_vote": True}, False, True),
        ("Raft.RequestPreVote", VOTE, False, True),
        ("request_vote", {"term": 3}, False, False),
    ],
)
def test_a_pre_vote_is_no_ballot(method, args, is_ballot, is_pre_vote):
    call = only_call(History().add(RpcSent(1, 1, 0, 1, method, 9, args)))
    assert (call.is_ballot, call.is_pre_vote, isinstance(call, PaperCall)) == (
        is_ballot,
        is_pre_vote,
        is_ballot,
    )


@pytest.mark.parametrize("leads", [True, False])
def test_a_heartbeat_to_oneself_is_a_probe_unless_one_leads(leads):
    history = History().add(Started(1, 0, "x", 1, 2, leads))
    history.reply(history.deliver(history.send_append(0, 0, 2, (0, 0), [])), term=2, success=True)
    call = only_call(history)
    assert (call.is_probe, call.is_from_leader, bool(call.is_accepted)) == (not leads, leads, leads)


def test_a_number_is_a_vote_only_where_both_of_its_readings_agree():
    """0 may be a no, or name server 0. A 1 for candidate 2 shows that numbers are flags."""
    history = History(servers=4)
    for candidate, term, value in [(0, 1, 0), (2, 2, 0), (2, 3, 1), (0, 4, 0)]:
        history.reply(history.deliver(history.stand(candidate, 3, term)), term=term, vote_granted=value)
    assert [call.is_accepted for call in TraceHistory(history.events).calls] == [None, False, True, False]


@pytest.mark.parametrize(("voter", "term"), [(1, 2), (2, 1)], ids=["its-own-vote", "vote-of-an-older-term"])
def test_a_1_may_name_server_1_although_that_has_not_asked_in_the_term(voter, term):
    history = History()
    history.stand(1, 2, 1)
    history.reply(history.deliver(history.stand(0, voter, 2)), term=term, vote_granted=1)
    assert TraceHistory(history.events).calls[-1].is_accepted is None


@pytest.mark.parametrize(
    ("entries", "reply", "index"),
    [
        (2, {}, 6),
        (2, {"match_index": 5}, 5),
        pytest.param(2, {"match_index": 0}, 6, id="a-field-that-is-never-set"),
        pytest.param(0, {"match_index": 2}, 2, id="every-heartbeat-is-accepted"),
        (0, {"index": 2}, 4),
        (2, {"success": False}, 0),
    ],
)
def test_a_reply_may_acknowledge_less_than_it_was_sent(entries, reply, index):
    history = History()
    number = history.deliver(history.send_append(0, 1, 1, (4, 1), [(1, "x")] * entries))
    history.reply(number, **{"term": 1, "success": True} | reply)
    assert read(history).handling.acknowledged_index == index
