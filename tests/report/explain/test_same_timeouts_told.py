"""An election that begins too early: the timer was not restarted, or all servers compute the same deadline."""

import pytest

from raftkit.model import MS
from raftkit.report.explain.causes._same_timeouts import cause_of_same_timeouts
from raftkit.trace import RpcSent
from raftkit.trace.early_elections import EarlyElection

EARLY = EarlyElection(0, 9, 9000 * MS, 1, 8981 * MS, True)


def stand(ms: float, candidate: int, term: int) -> RpcSent:
    args = {"term": term, "candidate_id": candidate, "last_log_index": 0, "last_log_term": 0}
    return RpcSent(int(ms * MS), term, candidate, 2, "request_vote", 9, args)


@pytest.mark.parametrize(
    ("gap_ms", "is_told"), [(0.4, True), (40, False)], ids=["always-together", "at-random"]
)
def test_timers_that_fire_together_are_not_random(gap_ms: float, is_told: bool) -> None:
    events = [stand(1000 * term + gap_ms * server, server, term) for term in (1, 2, 3) for server in (0, 1)]
    cause = cause_of_same_timeouts(events, [EARLY])
    assert bool(cause) is is_told
    if is_told:
        assert cause.text == (
            "S0 at t=9.000s: it became a candidate 19 ms after a message from S1. In 3 terms, the timers of several servers fired within 2 ms: "
            "timeouts are not random"
        )


def test_one_term_in_which_two_stand_together_is_chance() -> None:
    events = [stand(1000, 0, 1), stand(1000, 1, 1), *(stand(1000 * term, 0, term) for term in range(2, 6))]
    assert not cause_of_same_timeouts(events, [EARLY])
