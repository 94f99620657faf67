"""Who voted twice, and whether a restart made it forget: only one that lies between the two votes did."""

import pytest

from raftkit.report.explain.causes._second_vote import second_vote
from raftkit.trace import Event, Persisted, RpcAnswered, RpcDelivered, RpcReplied, RpcSent, ServerCreated

RESTART = "its restart at"


def ask(call: int, source: int, term: int) -> Event:
    """A request for server 0's vote, or one by it."""
    return RpcSent(call, call, source, 1 - source, "request_vote", 9, {"term": term, "candidate_id": source})


def grant(call: int, source: int) -> RpcReplied:
    """Server 0's vote for another."""
    return RpcReplied(call + 100, call, source, 0, "request_vote", 9, {"term": 3, "vote_granted": True})


def restart(server: int) -> Event:
    return ServerCreated(50, server, 2, 0, 0)


@pytest.mark.parametrize(
    ("before", "is_told"),
    [
        pytest.param([ask(1, 0, 3), restart(0)], True, id="after-it-stood"),
        pytest.param([ask(1, 2, 3), grant(1, 2), restart(0)], True, id="after-it-voted"),
        pytest.param([restart(0), ask(1, 0, 3)], False, id="before-its-first-vote"),
        pytest.param([ask(1, 0, 3), restart(2)], False, id="of-another"),
        pytest.param([ask(1, 0, 2), restart(0), ask(2, 0, 3)], False, id="after-a-vote-of-another-term"),
    ],
)
def test_a_restart_is_blamed_if_it_lies_between_the_votes(before: list[Event], is_told: bool) -> None:
    last = grant(9, 1)
    text = second_vote([*before, ask(9, 1, 3), last], 3, last).text
    assert text.startswith("S0 at t=")
    assert (RESTART in text) is is_told


@pytest.mark.parametrize(
    ("first", "is_told"),
    [
        pytest.param([ask(1, 0, 3)], True, id="for-itself-server-0"),
        pytest.param([ask(1, 2, 3), grant(1, 2)], False, id="for-server-2"),
    ],
)
def test_a_first_vote_for_server_0_may_have_counted_as_none(first: list[Event], is_told: bool) -> None:
    """Nothing else is false about ``not voted_for``."""
    advice = second_vote([*first, ask(9, 1, 3), grant(9, 1)], 3, grant(9, 1)).advice
    assert ("`voted_for is None`" in advice) is is_told


def arrive(at_ns: int, call: int, source: int) -> Event:
    """A request reaches server 0."""
    return RpcDelivered(at_ns, call, source, 0, "request_vote")


@pytest.mark.parametrize(
    ("came_ns", "is_told"), [(100, True), (102, False)], ids=["before-the-first-vote", "after-the-first-vote"]
)
def test_two_requests_that_are_handled_together_need_one_lock(came_ns: int, is_told: bool) -> None:
    """What was tested may have changed by the time of the vote."""
    first = [ask(1, 2, 3), ask(9, 1, 3), arrive(99, 1, 2), arrive(came_ns, 9, 1), grant(1, 2)]
    cause = second_vote([*first, grant(9, 1)], 3, grant(9, 1))
    assert ("it handled the request from S2 at the same time" in cause.text) is is_told
    assert ("under one lock" in cause.advice) is is_told


def refuse(call: int, voter: int, *, saves: bool) -> list[Event]:
    """A voter refuses server 0, which hears of that, and may save then."""
    reply = {"term": 3, "vote_granted": False}
    return [
        RpcSent(call, call, 0, voter, "request_vote", 9, {"term": 3, "candidate_id": 0}),
        RpcReplied(call, call, 0, voter, "request_vote", 9, reply),
        RpcAnswered(call, call, 0, voter, "request_vote"),
        *([Persisted(call, 0, 9, None)] if saves else []),
    ]


@pytest.mark.parametrize(
    ("saves", "is_told"),
    [
        pytest.param([False, True], True, id="after-one-of-them"),
        pytest.param([True, True], False, id="after-each-refusal"),
        pytest.param([False, False], False, id="never"),
    ],
)
def test_a_candidate_that_saves_because_it_lost_has_given_up_its_vote(
    saves: list[bool], is_told: bool
) -> None:
    """A refusal changes nothing that is to be saved."""
    stood = [event for voter, each in enumerate(saves, 1) for event in refuse(voter, voter, saves=each)]
    cause = second_vote([*stood, ask(9, 1, 3), grant(9, 1)], 3, grant(9, 1))
    assert (
        "After a refusal from S2, S0 deleted its own vote, or went back to an earlier term" in cause.text
    ) is is_told
    assert ("after a lost election" in cause.advice) is is_told
