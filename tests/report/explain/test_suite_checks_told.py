"""Checks of a suite's own: what they compare tells whether an election came for nothing, or did not come at all."""

import pytest

from raftkit.evidence import Evidence
from raftkit.model import MS
from raftkit.report.explain._cause import Cause
from raftkit.report.explain.causes._suite_checks import cause_of_failed_check
from raftkit.trace import Event, RpcReplied, RpcSent, ServerCreated

TERMS = Evidence(compared_terms=(2, 1))


def append(ms: int, term: int, reply_term: int, *, success: bool = False) -> list[Event]:
    """S0 sends S1 a heartbeat, which answers it."""
    call = ms, 0, 1, "append_entries"
    return [
        RpcSent(ms * MS, *call, 9, {"term": term, "prev_log_index": 9, "entries": []}),
        RpcReplied(ms * MS, *call, 9, {"term": reply_term, "success": success}),
    ]


def stand(ms: int) -> Event:
    return RpcSent(ms * MS, ms, 1, 2, "request_vote", 9, {"term": 2, "candidate_id": 1, "last_log_index": 0})


def cause(evidence: Evidence, *events: Event) -> Cause:
    return cause_of_failed_check(evidence, events)


RESTART = ServerCreated(1000 * MS, 1, 2, 9, 0)


def test_a_candidate_soon_after_its_restart_has_a_short_timeout() -> None:
    told = cause(TERMS, RESTART, stand(1255))
    assert told.text == (
        "S1 at t=1.255s: it became a candidate in term 2, only 255 ms after its restart: its election timeout is too short"
    )


def test_a_candidate_soon_after_a_refusal_does_not_restart_its_timer() -> None:
    told = cause(TERMS, RESTART, *append(1600, 1, 1), stand(1690))
    assert told.text.endswith(
        "in term 2, 90 ms after it had refused AppendEntries from its leader S0: this message did not restart its election timer"
    )


@pytest.mark.parametrize(
    "evidence",
    [Evidence(), Evidence(compared_terms=(1, 1))],
    ids=["other-numbers", "the-same-term"],
)
def test_an_election_is_not_blamed_for_another_check(evidence: Evidence) -> None:
    assert not cause(evidence, RESTART, stand(1255))


def test_a_candidate_that_has_waited_for_long_may_stand() -> None:
    assert not cause(TERMS, RESTART, stand(1600))


NO_ACCEPTOR = Evidence(no_acceptor=True)


def old_leader(success: bool, until_ms: int = 4000, reply_term: int = 2) -> list[Event]:
    """S0 leads term 1, and S1 has joined a newer one."""
    beats = [append(ms, 1, reply_term, success=success) for ms in range(1100, until_ms, 100)]
    return [RESTART, *(event for beat in beats for event in beat)]


def test_an_old_leader_keeps_a_server_from_standing() -> None:
    told = cause(NO_ACCEPTOR, *old_leader(False))
    assert told.text.startswith(
        "Since t=1.100s, S1 has refused AppendEntries of the old term 1, and has not become a"
    )


@pytest.mark.parametrize(
    "events",
    [
        pytest.param(old_leader(False, until_ms=2000), id="not-for-long"),
        pytest.param([*old_leader(False), stand(3999)], id="it-has-stood"),
        pytest.param(old_leader(False, reply_term=1), id="of-the-current-leader"),
    ],
)
def test_who_has_a_leader_or_stands_does_not_wait_for_an_old_one(events: list[Event]) -> None:
    assert not cause(NO_ACCEPTOR, *events)
