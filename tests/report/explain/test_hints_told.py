"""Refusals that say from where on entries are missing: whose mistake it is when the leader does not get there."""

import pytest

from raftkit.model import MS, Failure
from raftkit.report.explain import explain
from raftkit.trace import (
    Event,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCreated,
    Started,
    TestBegan,
)


def appends(*answers: tuple[int, int], key: str = "conflict_index") -> list[Event]:
    """S0 sends S1 what follows an index; each refusal asks for entries from another on, and 0 is a success."""
    events: list[Event] = [
        TestBegan(0, 1, "T", "2B", 1, 3, "reliable", "plain"),
        Started(1, 0, "x", 9, 2, True),
    ]
    for call, (prev, wanted) in enumerate(answers, 1):
        args = {
            "term": 2,
            "prev_log_index": prev,
            "prev_log_term": 1,
            "entries": [{"term": 2, "command": "x"}],
        }
        reply = {"term": 2, "success": not wanted, key: wanted}
        events += [
            RpcSent(call * MS, call, 0, 1, "append_entries", 9, args),
            RpcDelivered(call * MS + 1000, call, 0, 1, "append_entries"),
            RpcReplied(call * MS + 2000, call, 0, 1, "append_entries", 9, reply),
            RpcAnswered(call * MS + 3000, call, 0, 1, "append_entries"),
        ]
    return events


def told(events: list[Event]) -> tuple[str, str]:
    """The cause, and the advice."""
    failure = explain(Failure(kind="RpcFlood", summary="server 0 sends RPCs without pause"), events)
    assert failure.explanation is not None
    return failure.explanation.broken_by, failure.advice


@pytest.mark.parametrize("key", ["conflict_index", "XIndex", "next_index"])
def test_a_follower_that_asks_for_what_it_refuses_is_named(key: str) -> None:
    """Whatever its field is called."""
    assert told(appends((8, 7), *[(6, 7)] * 6, key=key)) == (
        f"Since t=0.002002s, S1 has refused the entries after index 6. It asks for index 7 ({key}=7). Because of this "
        "answer, S0 sends the same entries again",
        "when you refuse entries, ask for the entry at prev_log_index or for an earlier one",
    )


def test_a_leader_that_takes_a_refusal_for_a_match_is_named() -> None:
    """It has gone back once."""
    assert told(appends((8, 7), *[(6, 2)] * 6)) == (
        "S1 asks for conflict_index=2, but S0 goes back only to index 7. That index came from an earlier refusal. "
        "Perhaps S0 treats that refusal as if the logs matched",
        "only a success may raise match_index; after each refusal, go back as far as the follower asks",
    )


@pytest.mark.parametrize(
    "answers",
    [
        pytest.param([(6, 2)] * 6, id="a-leader-that-obeys-no-refusal"),
        pytest.param([(6, 0), (8, 7), *[(6, 2)] * 6], id="a-follower-that-has-lost-what-matched"),
        pytest.param([(8, 7), (6, 5), (4, 3), (2, 1)], id="a-leader-that-goes-back"),
    ],
)
def test_other_refusals_are_other_mistakes(answers: list[tuple[int, int]]) -> None:
    cause, _ = told(appends(*answers))
    assert "asks for" not in cause


def test_the_length_of_a_log_is_no_place_to_go_back_to() -> None:
    """Its leader has to step back by itself."""
    cause, _ = told(appends(*[(6, 7)] * 6, key="XLen"))
    assert cause.endswith("S0 does not move next_index back")


def test_a_log_that_is_lost_at_a_restart_is_named() -> None:
    """Without the restart, the refusals are another mistake."""
    events = appends((0, 0), *[(1, 1)] * 6)
    restart = ServerCreated(events[5].at_ns + 1, 1, 2, 9, 0)
    assert told([*events[:6], restart, *events[6:]]) == (
        "S1 at its restart, t=0.001003s: it had acknowledged index 1 at t=0.001002s. Since the restart, it has "
        "refused AppendEntries after this index",
        "save the log, current_term and voted_for, and read back all three",
    )
    assert "restart" not in told(events)[0]
