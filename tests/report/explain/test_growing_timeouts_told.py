"""Pauses between one server's elections: those that grow each time are no chance."""

import pytest

from raftkit.model import SECOND
from raftkit.report.explain.moments._growing_timeouts import cause_of_growing_timeouts
from raftkit.trace import Event, RpcReplied, RpcSent


def stand(*moments: float) -> list[Event]:
    """S0 becomes a candidate at these seconds, each time in a new term."""
    return [
        RpcSent(int(at * SECOND), term, 0, 1, "request_vote", 9, {"term": term, "candidate_id": 0})
        for term, at in enumerate(moments, 1)
    ]


def test_pauses_that_double_are_a_timeout_that_grows() -> None:
    cause = cause_of_growing_timeouts(stand(0.6, 1.3, 2.7, 5.5))
    assert cause.text == (
        "S0 waited 0.7, 1.4 and 2.8 s from one election to the next: its timeout grows after each election that nobody "
        "wins."
    )


VOTE = RpcReplied(2 * SECOND, 9, 1, 0, "request_vote", 9, {"term": 2, "vote_granted": True})


@pytest.mark.parametrize(
    "events",
    [
        pytest.param(stand(0.6, 1.2, 1.9, 2.7, 3.6), id="random"),
        pytest.param(stand(0.6, 1.3, 4.2, 5.0), id="one-long-pause"),
        pytest.param(
            sorted([*stand(0.6, 1.3, 2.7, 5.5), VOTE], key=lambda event: event.at_ns), id="after-a-vote"
        ),
    ],
)
def test_other_pauses_are_no_growth(events: list[Event]) -> None:
    assert not cause_of_growing_timeouts(events)
