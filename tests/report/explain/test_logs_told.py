"""Causes in a log: an entry that was kept against the leader's, and an index that was never applied."""

import pytest

from raftkit.evidence import LateIndex
from raftkit.model import MS
from raftkit.report.explain.causes._broken_promises import unsaved_answer
from raftkit.report.explain.causes._kept_conflict import kept_conflict
from raftkit.report.explain.causes._skipped_index import skipped_index
from raftkit.report.explain.causes._wrong_apply import out_of_order
from raftkit.trace import Applied, Event, Persisted, RpcDelivered, RpcReplied, RpcSent, ServerCreated

ENTRIES = {"term 1": (1, 101), "old": (1, 102), "new": (3, 103)}


def append(ms: int, call: int, leader: int, prev: int, *names: str, commit: int = 0) -> list[Event]:
    """A leader's message to S0 that is accepted."""
    entries = [{"term": term, "command": command} for term, command in map(ENTRIES.__getitem__, names)]
    args = {
        "term": 3,
        "prev_log_index": prev,
        "prev_log_term": 1,
        "entries": entries,
        "leader_commit": commit,
    }
    return [
        RpcSent(ms * MS, call, leader, 0, "append_entries", 9, args),
        RpcDelivered(ms * MS + 1000, call, leader, 0, "append_entries"),
        RpcReplied(ms * MS + 2000, call, leader, 0, "append_entries", 9, {"term": 3, "success": True}),
    ]


HELD = append(10, 1, 1, 0, "term 1", "old")


def test_a_conflict_behind_entries_that_match_shows_both_terms() -> None:
    """The follower has looked at the first entry alone."""
    cause = kept_conflict([*HELD, *append(20, 2, 2, 0, "term 1", "new")], Applied(30 * MS, 0, 1, 2, 102))
    assert cause.text == (
        "S0 at t=0.020002s: it accepted entries 1 to 2 from S2. Index 1 has the same term in both logs. "
        "Index 2 has term 1 in S0's log and term 3 in the message; S0 kept its own entry"
    )
    assert "not only the first" in cause.advice
    assert cause.rule is not None
    assert "compares each entry of the message" in cause.rule.text
    assert [proof.text for proof in cause.proofs] == [
        "S0 had index 2 (command 102, term 1) in its log",
        "S2 → S0  AppendEntries, term 3: index 1 (command 101, term 1), index 2 (command 103, term 3)",
        "S0 → S2  success, though it kept index 2 (command 102, term 1)",
    ]


def test_a_conflict_at_the_first_sent_entry_is_not_one_further_on() -> None:
    cause = kept_conflict([*HELD, *append(20, 2, 2, 1, "new")], Applied(30 * MS, 0, 1, 2, 102))
    assert "it accepted entry 2 from S2. Index 2 has term 1 in S0's log" in cause.text
    assert "the first" not in cause.advice


def test_an_entry_that_was_replaced_is_no_conflict() -> None:
    events = [*HELD, *append(20, 2, 2, 1, "new")]
    assert not kept_conflict(events, Applied(30 * MS, 0, 1, 2, 103))


def test_an_answer_without_a_save_may_mean_that_the_own_entry_was_kept() -> None:
    """Then there was nothing to save. Where the log had no entry there, the save is missing."""
    new = append(20, 2, 2, 1, "new")
    kept = unsaved_answer([*HELD[:2], Persisted(10 * MS + 1500, 0, 9, None), HELD[2], *new], 0, 2).text
    assert (
        "At index 2, its log had term 1, and the message had term 3. S0 did not replace its entry, or" in kept
    )
    assert unsaved_answer(new, 0, 2).text.endswith("before it had saved index 2")


@pytest.mark.parametrize(
    ("applied_ms", "text", "advice"),
    [
        pytest.param(
            500,
            "S0 at t=0.010001s: it knew that index 2 is committed, but never applied it; S1 applied it at t=0.012s. "
            "After index 1, S0 applied index 3",
            "apply every index after last_applied; ",
            id="long-known",
        ),
        pytest.param(
            15,
            "S0 at t=0.015s: it applied index 3 after index 1. It skipped index 2, or another thread applies index 2 too late; "
            "S1 applied it at t=0.012s",
            "apply in one thread; ",
            id="may-be-under-way",
        ),
    ],
)
def test_a_skipped_index_is_told_from_one_that_was_overtaken(applied_ms: int, text: str, advice: str) -> None:
    """Where the run does not decide, both are named."""
    last = Applied(applied_ms * MS, 0, 1, 3, 103)
    events = [
        ServerCreated(0, 0, 1, 0, 0),
        *append(10, 1, 1, 0, "term 1", "old", "new", commit=2),
        Applied(12 * MS, 1, 1, 2, 102),
        last,
    ]
    cause = skipped_index(events, last, 1)
    assert cause.text == text
    assert cause.advice.startswith(advice)
    assert [proof.text for proof in cause.proofs] == [
        "S1 → S0  says that index 2 is committed",
        "S0 applied index 3, but has not applied index 2",
    ]


@pytest.mark.parametrize(
    ("late", "text", "advice"),
    [
        (
            LateIndex(400_000),
            "S0 at t=0.015s: it applied index 3 before index 2, which came 0.4 ms later",
            "apply in one thread, in the order of the log",
        ),
        (
            LateIndex(None),
            "S0 at t=0.015s: it skipped index 2 and applied index 3 after index 1; index 2 did not come later",
            "apply every index from last_applied + 1 to commit_index",
        ),
    ],
    ids=["overtaken", "skipped"],
)
def test_what_came_after_the_failure_decides(late: LateIndex, text: str, advice: str) -> None:
    last = Applied(15 * MS, 0, 1, 3, 103)
    cause = skipped_index([*append(10, 1, 1, 0, "term 1", "old", "new", commit=2), last], last, 1, late)
    assert (cause.text, cause.advice) == (text, advice)


def test_a_commit_index_behind_the_end_of_the_log_is_told_from_a_skipped_index() -> None:
    """S0 goes on behind that commit index, also where the message came just before what it applied last."""
    refused = append(20, 2, 1, 2, commit=2)
    refused[2] = RpcReplied(20 * MS + 2000, 2, 1, 0, "append_entries", 9, {"term": 3, "success": False})
    last = Applied(30 * MS, 0, 1, 3, 103)
    events = [*append(10, 1, 1, 0, "term 1", commit=1), *refused, Applied(20 * MS + 3000, 0, 1, 1, 101), last]
    late = LateIndex(None)
    assert (
        "At t=0.020001s, it got leader_commit=2 in an AppendEntries that it refused"
        in out_of_order(events, last, late).text
    )
    later = Applied(30 * MS, 0, 1, 4, 104)
    assert "it skipped index 2" in out_of_order([*events[:-1], later], later, late).text


def test_an_index_that_is_overtaken_after_a_restart_is_no_matter_of_the_restart() -> None:
    last = Applied(30 * MS, 0, 2, 2, 102)
    events = [ServerCreated(5 * MS, 0, 2, 9, 0), *append(10, 1, 1, 0, "term 1", "old", commit=2), last]
    assert "it applied index 2 before index 1" in out_of_order(events, last, LateIndex(100_000)).text
    assert "S0 restarted at" in out_of_order(events, last, LateIndex(None)).text
