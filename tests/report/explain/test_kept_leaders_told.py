"""Voters that refuse while they hear a leader, and that leader, which has lost its majority and stays."""

import pytest

from raftkit.model import MS
from raftkit.report.explain.causes._kept_leader import cause_of_kept_leader
from raftkit.trace import Event, RpcAnswered, RpcReplied, RpcSent, TestBegan


def append(ms: int, follower: int, *, arrives: bool = True) -> list[Event]:
    """S0, the leader of term 1, sends a heartbeat, and gets the answer."""
    call = ms * 10 + follower, 0, follower, "append_entries"
    return [
        RpcSent(ms * MS, *call, 9, {"term": 1, "prev_log_index": 1, "entries": []}),
        RpcReplied(ms * MS, *call, 9, {"term": 1, "success": True}),
        *([RpcAnswered(ms * MS, *call)] if arrives else []),
    ]


def refuse(ms: int, own_term: int = 1) -> list[Event]:
    """S1 does not vote for S2."""
    call = ms * 10 + 9, 2, 1, "request_vote"
    args = {"term": 5, "candidate_id": 2, "last_log_index": 1, "last_log_term": 1}
    return [
        RpcSent(ms * MS, *call, 9, args),
        RpcReplied(ms * MS, *call, 9, {"term": own_term, "vote_granted": False}),
    ]


def run(followers: tuple[int, ...], refusals: list[Event], until_ms: int = 4000) -> list[Event]:
    """S0 hears some of four followers, for a while."""
    beats = [
        event for ms in range(1000, until_ms, 100) for follower in followers for event in append(ms, follower)
    ]
    return [TestBegan(0, 1, "T", "2A", 1, 5, "reliable", "plain"), *beats, *refusals]


def test_a_leader_that_keeps_its_voters_without_a_majority_is_told() -> None:
    assert cause_of_kept_leader(run((1,), [*refuse(3960), *refuse(3970)])).text == (
        "S1 at t=3.970s: it did not vote for S2 in term 5, because it still hears S0, the leader of term 1. S0 gets no "
        "answers from a majority, but does not step down"
    )


@pytest.mark.parametrize(
    "events",
    [
        pytest.param(run((1, 3), [*refuse(3960), *refuse(3970)]), id="a-majority-answers"),
        pytest.param(run((1,), [*refuse(3960)]), id="once"),
        pytest.param(run((1,), [*refuse(5000), *refuse(5010)]), id="it-hears-that-leader-no-more"),
        pytest.param(run((1,), [*refuse(3960, 5), *refuse(3970, 5)]), id="it-has-joined-the-new-term"),
        pytest.param(run((1,), [*refuse(1960), *refuse(1970)], until_ms=2000), id="not-for-long"),
    ],
)
def test_who_has_a_majority_or_is_not_heard_is_not_blamed(events: list[Event]) -> None:
    assert not cause_of_kept_leader(events)
