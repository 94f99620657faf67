"""Servers that stand just after a message of their leader: which kind of message did not restart the timer."""

import pytest

from raftkit.model import MS
from raftkit.report.explain.causes._early_elections import (
    HEARTBEATS_TOO,
    REFUSED_TOO,
    cause_of_early_election,
)
from raftkit.trace import Event, RpcReplied, RpcSent


def append(ms: int, *, entries: int = 0, success: bool = True) -> list[Event]:
    """S0 sends S1 some entries, and S1 answers."""
    call = ms, 0, 1, "append_entries"
    args = {"term": 1, "prev_log_index": 1, "entries": [{"term": 1, "command": "x"}] * entries}
    return [
        RpcSent(ms * MS, *call, 9, args),
        RpcReplied(ms * MS, *call, 9, {"term": 1, "success": success}),
    ]


def stand(ms: int, server: int, term: int) -> Event:
    args = {"term": term, "candidate_id": server, "last_log_index": 0, "last_log_term": 0}
    return RpcSent(ms * MS, ms, server, 2, "request_vote", 9, args)


def run(last: list[Event], first_ms: int = 500) -> list[Event]:
    """S0 leads after an election; S1 stands 40 ms after the last message."""
    return [stand(first_ms, 0, 1), *append(600), *append(700), *last, stand(840, 1, 2)]


STANDS = "S1 became a candidate in term 2 at t=0.840s, 40 ms after"
TIMER = ": this message did not restart its election timer"


@pytest.mark.parametrize(
    ("last", "heard", "advice"),
    [
        (append(800), "a heartbeat from its leader S0", HEARTBEATS_TOO),
        (append(800, entries=1), "an AppendEntries from its leader S0", HEARTBEATS_TOO),
        (append(800, success=False), "it had refused an AppendEntries from its leader S0", REFUSED_TOO),
    ],
    ids=["empty", "entries", "refused"],
)
def test_the_message_that_did_not_restart_the_timer_is_named(
    last: list[Event], heard: str, advice: str
) -> None:
    cause = cause_of_early_election(run(last))
    assert cause.text == f"{STANDS} {heard}{TIMER}"
    assert cause.advice == advice


def test_where_timeouts_are_short_the_timer_may_have_been_restarted() -> None:
    assert TIMER not in cause_of_early_election(run(append(800), first_ms=90)).text


def test_an_election_that_was_due_is_not_blamed() -> None:
    assert not cause_of_early_election([*run([])[:-1], stand(1500, 1, 2)])
