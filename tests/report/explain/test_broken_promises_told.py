"""A follower that promises an entry, and does not keep it: a save that failed, and a refusal that removes entries."""

import pytest

from raftkit.model import MS, Failure
from raftkit.report.explain import explain
from raftkit.report.explain.causes._broken_promises import unsaved_answer
from raftkit.report.explain.causes._refusal_that_cuts import cut_by_refusal
from raftkit.trace import (
    Applied,
    Event,
    Persisted,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    SaveFailed,
    ServerCreated,
    Started,
    TestBegan,
)


def append(ms: int, prev: int, count: int, *saves: Event, success: bool = True, term: int = 1) -> list[Event]:
    """Entries of S0 for S1, what S1 saves, and its answer."""
    entries = [{"term": 1, "command": index} for index in range(count)]
    args = {"term": term, "prev_log_index": prev, "prev_log_term": 1, "entries": entries, "leader_commit": 0}
    return [
        RpcSent(ms * MS, ms, 0, 1, "append_entries", 9, args),
        RpcDelivered(ms * MS + 1000, ms, 0, 1, "append_entries"),
        *saves,
        RpcReplied(ms * MS + 2000, ms, 0, 1, "append_entries", 9, {"term": 1, "success": success}),
    ]


def saved(ms: int, size: int) -> Persisted:
    return Persisted(ms * MS + 1500, 1, size, None)


FAILED = SaveFailed(10 * MS + 1200, 1)


def test_an_answer_after_a_save_that_failed_is_told() -> None:
    """The handler has saved, so far as its author can see."""
    cause = unsaved_answer(append(10, 0, 1, FAILED), 1, 1)
    assert cause.text == (
        "S1 at t=0.010001s: its save failed with an OSError, but it still answered AppendEntries from S0 as if it had saved"
    )
    assert cause.advice == "do not catch this OSError: a handler must not reply before it has saved"


def test_a_save_that_failed_before_has_nothing_to_do_with_it() -> None:
    earlier = append(10, 0, 1, FAILED, saved(10, 50))
    cause = unsaved_answer([*earlier, *append(20, 1, 1)], 1, 2)
    assert cause.text == "S1 at t=0.020002s: it answered AppendEntries from S0 before it had saved index 2"


def test_a_refusal_that_removes_entries_is_told() -> None:
    """The saved state is shorter when it answers."""
    events = [*append(10, 4, 1, saved(10, 100)), *append(20, 8, 1, saved(20, 76), success=False)]
    assert cut_by_refusal(events, 1, 5).text == (
        "S1 at t=0.020002s: it refused an AppendEntries from S0, and removed index 5. It had acknowledged that entry "
        "at t=0.010002s"
    )


@pytest.mark.parametrize(
    "second",
    [
        pytest.param(append(20, 8, 1, success=False), id="nothing-is-saved"),
        pytest.param(append(20, 8, 1, saved(20, 97), success=False), id="a-vote-less"),
        pytest.param(append(20, 3, 1, saved(20, 76)), id="an-accepted-message-cuts"),
        pytest.param(
            append(20, 8, 1, saved(20, 76), success=False, term=2), id="a-new-leader-has-other-entries"
        ),
    ],
)
def test_other_refusals_are_in_order(second: list[Event]) -> None:
    assert not cut_by_refusal([*append(10, 4, 1, saved(10, 100)), *second], 1, 5)


def test_who_has_removed_entries_is_told_where_it_does_not_catch_up() -> None:
    """Its leader goes back to what it had acknowledged, and no further."""
    lost = [*append(10, 4, 1, saved(10, 100)), *append(20, 8, 1, saved(20, 76), success=False)]
    events = [
        TestBegan(0, 1, "T", "2B", 1, 3, "reliable", "plain"),
        *(ServerCreated(1, server, 1, 0, 0) for server in (0, 1)),
        Started(1, 0, "x", 9, 1, True),
        Applied(2, 0, 1, 9, "x"),
        *lost,
        *(event for ms in range(30, 35) for event in append(ms, 5, 1, success=False)),
    ]
    explanation = explain(Failure(kind="NotCaughtUp", summary="", servers=(1,)), events).explanation
    assert explanation is not None
    assert "it refused an AppendEntries from S0, and removed index 5" in explanation.broken_by
