"""A voter that elects a candidate without a committed entry: is its comparison wrong, or is it the log that it compares?"""

import pytest

from raftkit.model import MS, SECOND
from raftkit.report.explain._cause import Cause
from raftkit.report.explain.causes._lost_entries import Loss
from raftkit.trace import (
    Applied,
    Event,
    Persisted,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotTaken,
    Started,
)

COMPARISON = "compare the terms of both last entries; if they are equal, compare their indexes"


def append(
    ms: int, leader: int, term: int, prev: tuple[int, int], *commands: str, saves: tuple[int, ...] = ()
) -> list[Event]:
    """S1 accepts entries, and saves its state, so many bytes each time."""
    args = {
        "term": term, "prev_log_index": prev[0], "prev_log_term": prev[1],
        "entries": [{"term": term, "command": command} for command in commands],
    }  # fmt: skip
    at_ns, call = ms * MS, (ms, leader, 1, "append_entries")
    return [
        RpcSent(at_ns, *call, 9, args),
        RpcDelivered(at_ns, *call),
        *(Persisted(at_ns, 1, size, None) for size in saves),
        RpcReplied(at_ns, *call, 9, {"term": term, "success": True}),
    ]


def vote(ms: int, last: tuple[int, int]) -> list[Event]:
    """S1 votes for S2 in term 5, whose last entry has this index and term."""
    args = {"term": 5, "candidate_id": 2, "last_log_index": last[0], "last_log_term": last[1]}
    at_ns, call = ms * MS, (ms, 2, 1, "request_vote")
    return [
        RpcSent(at_ns, *call, 9, args),
        RpcReplied(at_ns, *call, 9, {"term": 5, "vote_granted": True}),
    ]


def cause(index: int, command: str, *events: Event) -> Cause:
    """Who let go of the entry."""
    in_time = sorted(events, key=lambda event: event.at_ns)
    return Loss([*in_time, Applied(9 * SECOND, 0, 1, index, command)], index).who


def test_a_leader_that_steps_down_and_deletes_its_entries() -> None:
    """S1 has the entry of term 1, leads term 2, and joins term 3: its saved state is as small as it was before."""
    told = cause(
        2,
        "b",
        *append(100, 0, 1, (0, 0), "a", saves=(30,)),
        *append(200, 0, 1, (1, 1), "b", saves=(54,)),
        RpcSent(300 * MS, 300, 1, 0, "append_entries", 9, {"term": 2, "entries": []}),
        *append(400, 0, 3, (1, 1), saves=(54, 30)),
        *vote(500, (1, 1)),
    )
    assert told.text == (
        "S1 at t=0.400s: it stepped down as leader of term 2, and deleted index 2 from its log. Later, it voted for "
        "S2, which lacks that entry"
    )
    assert told.advice == "a leader that steps down must keep its log"


@pytest.mark.parametrize(
    "later",
    [
        pytest.param(append(400, 0, 3, (2, 1), saves=(55,)), id="nothing-was-deleted"),
        pytest.param(
            [*append(300, 0, 1, (2, 1), "c", "d", saves=(102,)), *append(400, 0, 3, (2, 1), saves=(54,))],
            id="what-follows-was-deleted",
        ),
        pytest.param(append(400, 0, 3, (1, 1), "b", saves=(30, 54)), id="it-came-again"),
    ],
)
def test_a_voter_that_has_the_entry_compares_wrongly(later: list[Event]) -> None:
    first = append(100, 0, 1, (0, 0), "a", saves=(30,))
    told = cause(2, "b", *first, *append(200, 0, 1, (1, 1), "b", saves=(54,)), *later, *vote(500, (1, 1)))
    assert "which is more up-to-date" in told.text
    assert told.advice == COMPARISON


@pytest.mark.parametrize(
    ("packed", "is_told"), [(2, True), (1, False)], ids=["all-of-the-log", "a-part-of-it"]
)
def test_a_log_that_is_all_in_its_snapshot_is_not_empty(packed: int, is_told: bool) -> None:
    told = cause(
        2,
        "b",
        *append(100, 0, 1, (0, 0), "a", "b", saves=(54,)),
        SnapshotTaken(200 * MS, 1, packed, 99),
        Persisted(200 * MS, 1, 6 if packed == 2 else 30, 99),
        *vote(500, (1, 1)),
    )
    assert ("S1 itself had a snapshot up to index 2, and no entries after it" in told.text) is is_told
    assert (told.advice == COMPARISON) is not is_told


@pytest.mark.parametrize(
    ("size", "is_told"), [(78, True), (30, False)], ids=["saved-in-between", "saved-once"]
)
def test_a_crash_between_two_saves_leaves_old_entries_behind_a_new_one(size: int, is_told: bool) -> None:
    """S1 has three entries of term 1, and gets one of term 2 in their place."""
    cut_off = append(200, 0, 2, (0, 0), "new", saves=(size,))[:-1]
    told = cause(
        1,
        "new",
        *append(100, 2, 1, (0, 0), "a", "b", "c", saves=(78,)),
        Started(150 * MS, 0, "new", 1, 2, True),
        *cut_off,
        ServerCrashed(201 * MS, 1, 1),
        ServerCreated(300 * MS, 1, 2, size, 0),
        *append(400, 0, 2, (1, 2)),
        *vote(500, (3, 1)),
    )
    text = "S1 at t=0.201s: it crashed after it had saved the new index 1. It had not yet deleted its old entries up to index 3"
    assert told.text.startswith(text) is is_told
    assert (told.advice == COMPARISON) is not is_told


def test_a_leader_that_writes_over_what_it_has_deleted() -> None:
    """S1 leads term 2, steps down, and puts another entry in the same place as leader of term 4."""
    told = cause(
        1,
        "a",
        *append(100, 0, 1, (0, 0), "a", saves=(30,)),
        RpcSent(300 * MS, 300, 1, 0, "append_entries", 9, {"term": 2, "entries": []}),
        *append(400, 0, 3, (0, 0), saves=(6,)),
        Started(500 * MS, 1, "b", 1, 4, True),
    )
    assert told.text == (
        "S1 at t=0.400s: it stepped down as leader of term 2, and deleted index 1 from its log. Later, it put another "
        "entry there, as leader of term 4"
    )
