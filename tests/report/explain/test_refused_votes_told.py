"""Voters that refuse everybody: the votes before tell whether voted_for or the comparison of logs is wrong."""

import pytest

from raftkit.model import SECOND
from raftkit.report.explain.moments._refused_votes import (
    CLEAR,
    EQUAL,
    cause_of_refused_votes,
    cause_of_some_refusals,
)
from raftkit.trace import Event, RpcReplied, RpcSent, Started


def ask(second: int, candidate: int, voter: int, term: int, *, votes: bool, index: int = 0) -> list[Event]:
    """A request for a vote, from a candidate whose log ends at an index of term 1, and the reply."""
    args = {"term": term, "candidate_id": candidate, "last_log_index": index, "last_log_term": int(index > 0)}
    call = second, candidate, voter, "request_vote"
    return [
        RpcSent(second * SECOND, *call, 9, args),
        RpcReplied(second * SECOND, *call, 9, {"term": term, "vote_granted": votes}),
    ]


LATER = [
    *ask(5, 0, 2, 2, votes=False),
    *ask(6, 0, 2, 3, votes=False),
    *ask(7, 0, 2, 4, votes=False),
]
"""S2 refuses S0 in each term."""


def advice(*events: Event) -> str:
    return cause_of_refused_votes(events, 4 * SECOND).advice


def test_a_vote_that_is_kept_over_terms() -> None:
    """S2 has voted for S1 once, though both logs were empty."""
    assert advice(*ask(1, 1, 2, 1, votes=True), *LATER) == CLEAR


def test_an_equal_log_that_is_not_good_enough() -> None:
    """S2 has never voted."""
    assert advice(*LATER) == EQUAL


@pytest.mark.parametrize(
    "before",
    [
        pytest.param([Started(1, 2, "a", 1, 1, True)], id="its-log-is-longer"),
        pytest.param(
            [*ask(1, 1, 2, 1, votes=True), *ask(3, 0, 2, 1, votes=False), *ask(4, 3, 2, 1, votes=True)],
            id="it-has-changed-its-vote",
        ),
        pytest.param(ask(1, 1, 2, 1, votes=True, index=1), id="it-has-never-voted-for-an-equal-log"),
    ],
)
def test_a_refusal_that_may_have_another_reason(before: list[Event]) -> None:
    assert not advice(*before, *LATER)


def test_refusals_without_a_reason_are_counted_where_other_votes_were_granted() -> None:
    """A server that stands in that term itself, a moment later, has a reason."""
    before = [*ask(1, 1, 2, 1, votes=True), *ask(3, 0, 2, 1, votes=False), *ask(4, 3, 2, 1, votes=True)]
    assert "3 requests for votes were refused" in cause_of_some_refusals([*before, *LATER], 4 * SECOND).text
    stands = ask(8, 2, 1, 4, votes=False)[:1]
    assert not cause_of_some_refusals([*before, *LATER, *stands], 4 * SECOND)
