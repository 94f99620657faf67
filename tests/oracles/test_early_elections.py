"""``early_elections`` remarks on who stands before its leader's next heartbeat was due, and on nobody else."""

import pytest
from history import show

from raftkit.model import MS, BehaviourWarning
from raftkit.oracles import NoEarlyElections
from raftkit.report.checks.warning_summary import WarningSummary
from raftkit.trace import Event, FaultBegan, RpcReplied, RpcSent

APPEND = "append_entries"


def judge(*events: Event) -> list[BehaviourWarning]:
    """What is remarked on."""
    oracle = NoEarlyElections()
    for event in sorted(events, key=lambda event: event.at_ns):
        if type(event) in oracle.record.reads:
            oracle.record(event)
        if type(event) in oracle.reads:
            oracle(event)
    return list(oracle.behaviour_warnings.made.values())


def heartbeats(term: int, from_ms: int, *, every_ms: int = 100) -> list[Event]:
    """Five of server 0, which server 1 answers at once."""
    args = {"term": term, "entries": []}
    reply = {"term": term, "success": True}
    return [
        event
        for ms in range(from_ms, from_ms + 5 * every_ms, every_ms)
        for event in (
            RpcSent(ms * MS, ms, 0, 1, APPEND, 9, args),
            RpcReplied(ms * MS, ms, 0, 1, APPEND, 9, reply),
        )
    ]


def stand(term: int, ms: int) -> Event:
    """Server 1 asks for votes."""
    args = {"term": term, "candidate_id": 1, "last_log_index": 0, "last_log_term": 0}
    return RpcSent(ms * MS, ms, 1, 2, "request_vote", 9, args)


HASTY = [*heartbeats(1, 0), stand(2, 430), *heartbeats(3, 1000), stand(4, 1460)]
"""It stands 30 ms after a heartbeat, and 60 ms after another."""


def test_who_stands_again_just_after_a_heartbeat_is_remarked_on() -> None:
    (warning,) = judge(*HASTY)
    assert warning.kind == "EarlyElection"
    assert "restart" not in warning.expected  # messages cannot tell a short timeout from a missing restart
    assert "too short" in warning.advice
    assert warning.observed == (
        "server 1 became a candidate in term 4 at t=1.460s, 60 ms after a message from its leader, server 0"
    )


@pytest.mark.parametrize(
    "events",
    [
        pytest.param([*heartbeats(1, 0), stand(2, 550), *heartbeats(3, 1000), stand(4, 1550)], id="after-a-timeout"),
        pytest.param(HASTY[:-1], id="once"),
        pytest.param([*HASTY, RpcSent(9, 9, 0, 1, "timeout_now", 9, {})], id="a-leader-may-hand-over"),
        pytest.param([*HASTY, FaultBegan(9, 1, "pause", "", 1, [1])], id="a-server-is-held-up"),
        pytest.param(
            [*heartbeats(1, 0, every_ms=10), stand(2, 100), *heartbeats(3, 1000, every_ms=10), stand(4, 1100)],
            id="all-is-faster",
        ),
        pytest.param([*heartbeats(2, 0), stand(2, 430), *heartbeats(4, 1000), stand(4, 1430)], id="a-late-request"),
    ],
)  # fmt: skip
def test_others_are_not(events: list[Event]) -> None:
    assert judge(*events) == []


@pytest.mark.parametrize(("events", "is_skipped"), [(HASTY, True), (HASTY[:-1], False)])
def test_the_check_is_skipped_if_only_an_unknown_message_excuses_the_elections(events, is_skipped):
    oracle = NoEarlyElections()
    show(oracle, [RpcSent(9, 9, 0, 1, "ping", 9, {}), *events])
    assert bool(oracle.record.unknown.not_judged(["early_elections"])) == is_skipped


def test_only_the_remark_advises_the_option_that_makes_it_a_failure() -> None:
    (warning,) = judge(*HASTY)
    assert "--fail-on-warnings" not in warning.advice  # the failure takes it over
    assert "--fail-on-warnings shows the code" in " ".join(
        " ".join(WarningSummary([(warning,)]).lines()).split()
    )
