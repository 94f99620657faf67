"""``futile_requests`` convicts a leader that repeats a request in vain, and no Raft that is only chatty."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.model import MS
from raftkit.oracles import FutileRequests, Record, futile_requests
from raftkit.trace import FaultBegan, FaultEnded, RpcFailed

ROUNDS = 3_000


@pytest.fixture(autouse=True)
def fewer_repeats(monkeypatch):
    monkeypatch.setattr(futile_requests, "MOST_REPEATS", 1_000)


class Rounds(History):
    """Server 0 leads term 1, and has the entries up to ``last_index``. A round is an exchange with server 1."""

    now = 0

    def __init__(self, last_index=1):
        super().__init__()
        self.start(0, "a", last_index, 1)

    def repeat(self, exchange, every_ns=MS // 2):
        for number in range(ROUNDS):
            self.now += every_ns
            exchange(self, number)
        return self

    def failure(self):
        oracle = FutileRequests()
        oracle.record = Record()
        try:
            judge(oracle, self)
        except RunFailed as error:
            return error.failure
        return None


def sends_no_entries(history, number):
    history.append(0, 1, 1)


def is_refused(history, number):
    history.append(0, 1, 1, (5, 1), success=False)


def sends_the_first_entry(history, number):
    history.append(0, 1, 1, entries=[(1, "a")])


def alternates_with_a_snapshot(history, number):
    history.install(0, 1, 1, 5, 1).append(0, 1, 1, (5, 1), success=False)


@pytest.mark.parametrize(
    "exchange", [sends_no_entries, is_refused, sends_the_first_entry, alternates_with_a_snapshot]
)
def test_a_loop_that_leaves_a_follower_behind_is_a_flood(exchange):
    failure = Rounds(last_index=9).repeat(exchange).failure()
    assert (failure.kind, failure.variant, failure.servers) == ("RpcFlood", "no_progress", (0, 1))


def sends_the_next_entry(history, number):
    history.append(0, 1, 1, (number, 1), [(1, "a")])


def backs_up_by_one(history, number):
    history.append(0, 1, 1, (ROUNDS - number, 1), success=False)


def sends_the_next_piece(history, number):
    call = history.send(0, 1, "install_snapshot", term=1, last_included_index=5, offset=number, data=b"x")
    history.answer(history.reply(history.deliver(call), term=1))


def retries_a_failed_call(history, number):
    call = history.send_append(0, 1, 1, (0, 0), [])
    history.add(RpcFailed(history.now, call, 0, 1, "append_entries", "link cut")).append(0, 1, 1)


def gets_an_unreadable_reply(history, number):
    history.answer(history.reply(history.deliver(history.send_append(0, 1, 1, (0, 0), [])), how="fine"))


@pytest.mark.parametrize(
    "exchange",
    [
        sends_the_next_entry,
        backs_up_by_one,
        sends_the_next_piece,
        retries_a_failed_call,
        gets_an_unreadable_reply,
    ],
)
def test_as_many_requests_with_a_reason_are_none(exchange):
    assert Rounds(last_index=ROUNDS).repeat(exchange).failure() is None


def test_a_follower_that_has_everything_may_be_asked_without_pause():
    assert Rounds(last_index=1).repeat(sends_the_first_entry).failure() is None


@pytest.mark.parametrize("every_ns", [2 * MS, MS // 100], ids=["fast-heartbeats", "a-burst"])
def test_repeats_must_be_both_fast_and_lasting(every_ns):
    assert Rounds().repeat(is_refused, every_ns).failure() is None


def test_a_follower_may_refuse_while_its_service_stalls():
    history = Rounds().add(FaultBegan(0, 1, "stall", "", 1, [1])).repeat(is_refused)
    assert history.failure() is None
    assert history.add(FaultEnded(history.now, 1, 1)).repeat(is_refused).failure()


def test_the_loops_with_several_followers_add_up(monkeypatch):
    monkeypatch.setattr(futile_requests, "MOST_REPEATS", ROUNDS)
    assert Rounds().repeat(sends_no_entries).failure() is None
    assert Rounds().repeat(lambda history, _: history.append(0, 1, 1).append(0, 2, 1)).failure()
