"""Snapshots between two servers: bytes with another one's index, and an entry that a snapshot did not replace."""

from pathlib import Path

import pytest
from telling import MUTANTS, ROOT, told

from raftkit.model import MS, Failure
from raftkit.report.explain import explain
from raftkit.report.explain._cause import Cause
from raftkit.report.explain.causes._append_calls import append_calls
from raftkit.report.explain.causes._kept_entry import KEEP_AFTER
from raftkit.report.explain.causes._mixed_snapshot import mixed_by_sender
from raftkit.report.explain.causes._own_snapshot import own_snapshot
from raftkit.report.explain.causes._snapshot_reply import skipped_after_snapshot
from raftkit.trace import (
    Applied,
    Event,
    Persisted,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    SaveFailed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
    TestBegan,
)


def install(ms: int, index: int, size: int) -> RpcSent:
    """S0 sends S1 a snapshot."""
    args = {"term": 3, "lastIncludedIndex": index, "lastIncludedTerm": 3, "data": f"({size} bytes)"}
    return RpcSent(ms * MS, ms, 0, 1, "install_snapshot", size + 20, args)


OLD, NEW = SnapshotTaken(1 * MS, 0, 9, 90), SnapshotTaken(2 * MS, 0, 19, 190)


def test_a_snapshot_that_is_sent_with_the_index_of_another_is_told() -> None:
    last = SnapshotApplied(4 * MS, 1, 1, 9, 3, 190)
    assert mixed_by_sender([OLD, NEW, install(3, 9, 190), last], last).text == (
        "S0 at t=0.003s: it sent S1 a snapshot with last index 9, but the bytes belong to the snapshot up to index 19"
    )


def test_old_bytes_after_a_save_that_failed_are_told() -> None:
    """The service has made a newer snapshot, and the log was cut for it."""
    last = SnapshotApplied(4 * MS, 1, 1, 19, 3, 90)
    assert mixed_by_sender([OLD, NEW, SaveFailed(2 * MS, 0), install(3, 19, 90), last], last).text == (
        "S0 at t=0.002s: it could not save its snapshot up to index 19 (OSError), but continued as if the save had "
        "worked. S1 got the bytes of an older snapshot"
    )
    earlier = [OLD, SaveFailed(1 * MS, 0), NEW, Persisted(2 * MS, 0, 9, 190), install(3, 19, 90), last]
    assert "could not save" not in mixed_by_sender(earlier, last).text


@pytest.mark.parametrize(
    "events",
    [
        pytest.param([OLD, NEW, install(3, 9, 90), install(3, 19, 190)], id="the-receiver-got-both"),
        pytest.param([OLD, NEW, install(3, 9, 90)], id="the-old-bytes-were-sent"),
        pytest.param(
            [OLD, NEW, SnapshotTaken(2 * MS, 1, 19, 190), install(3, 9, 190)], id="it-has-made-the-same"
        ),
    ],
)
def test_where_the_receiver_may_have_mixed_them_its_leader_is_not_blamed(events: list[Event]) -> None:
    last = SnapshotApplied(4 * MS, 1, 1, 9, 3, 190)
    assert not mixed_by_sender([*events, last], last)


MADE = SnapshotTaken(3 * MS, 1, 9, 90)
BACK = SnapshotApplied(5 * MS, 1, 1, 9, 3, 90)


def test_a_service_that_gets_its_own_snapshot_back_is_told() -> None:
    assert own_snapshot([MADE, BACK], BACK).text == (
        "S1 at t=0.005s: it put the snapshot up to index 9 into apply_ch, though its own service had made this snapshot"
    )


@pytest.mark.parametrize(
    "events",
    [
        pytest.param([MADE, install(4, 9, 90)], id="its-leader-sent-the-same"),
        pytest.param([OLD, install(4, 9, 90)], id="its-leader-made-it"),
        pytest.param([MADE, ServerCreated(4 * MS, 1, 2, 9, 90)], id="it-has-restarted"),
    ],
)
def test_a_snapshot_that_may_come_from_elsewhere_is_not_called_its_own(events: list[Event]) -> None:
    assert not own_snapshot([*events, BACK], BACK)


def refusals_after_snapshot(own_term: int) -> tuple[str, str]:
    """S1 had index 9 of a term, installs a snapshot up to that index, and refuses what follows."""
    events: list[Event] = [
        TestBegan(0, 1, "T", "2D", 1, 3, "reliable", "plain"),
        Started(1 * MS, 1, "own", 9, own_term, True),
        Started(2 * MS, 0, "x", 10, 3, True),
        Applied(2 * MS, 0, 1, 10, "x"),
        install(3, 9, 90),
        SnapshotApplied(4 * MS, 1, 1, 9, 3, 90),
    ]
    for ms in range(10, 15):
        args = {"term": 3, "prev_log_index": 9, "prev_log_term": 3, "entries": [{"term": 3, "command": "x"}]}
        events += [
            RpcSent(ms * MS, ms, 0, 1, "append_entries", 9, args),
            RpcDelivered(ms * MS + 1, ms, 0, 1, "append_entries"),
            RpcReplied(ms * MS + 2, ms, 0, 1, "append_entries", 9, {"term": 3, "success": False}),
        ]
    failure = explain(Failure(kind="AgreementFailed", summary=""), events)
    assert failure.explanation is not None
    return failure.explanation.broken_by, failure.advice


def test_an_entry_that_a_snapshot_did_not_replace_is_told() -> None:
    assert refusals_after_snapshot(own_term=2) == (
        "S1 at t=0.004s: it installed a snapshot up to index 9 of term 3, but seems to keep its own entry of term 2 at that index",
        "keep the rest of the log only if it has an entry with the snapshot's last index and term",
    )


def test_where_the_entry_was_the_same_only_the_refusals_are_told() -> None:
    cause, _ = refusals_after_snapshot(own_term=3)
    assert cause == (
        "S1 has refused 5 AppendEntries from S0 since t=0.010s. It refuses even prev_log_index 9, the last index of "
        "its snapshot"
    )


def refused_after(index: int, prev: int) -> Cause:
    """S1 answers a snapshot up to an index, and refuses what S0 then sends."""
    snapshot = install(1, index, 90)
    events: list[Event] = [snapshot, RpcAnswered(2 * MS, snapshot.call, 0, 1, "install_snapshot")]
    for ms in range(10, 14):
        args = {"term": 3, "prev_log_index": prev, "prev_log_term": 3, "entries": [], "leader_commit": 9}
        events += [
            RpcSent(ms * MS, ms, 0, 1, "append_entries", 9, args),
            RpcDelivered(ms * MS + 1, ms, 0, 1, "append_entries"),
            RpcReplied(ms * MS + 2, ms, 0, 1, "append_entries", 9, {"term": 3, "success": False}),
        ]
    calls = append_calls(events)
    return skipped_after_snapshot(events, calls, calls)


def test_a_leader_that_takes_a_snapshots_answer_for_more_is_told() -> None:
    assert "S0 has never sent entry 10, though S1 refuses" in refused_after(9, 12).text
    assert not refused_after(9, 9), (
        "the entries directly after the snapshot are refused: that is the follower's fault"
    )


def test_a_match_index_beyond_the_snapshot_gets_advice_on_the_answer(tmp_path: Path) -> None:
    """And none on next_index, which cannot go back below a match."""
    right = "self._note_match(peer, args.last_included_index)"
    text = (ROOT / "impls" / "reference" / "raft.py").read_text()
    assert right in text
    (tmp_path / "raft.py").write_text(text.replace(right, "self._note_match(peer, self.log.last_index)"))
    failure = told(tmp_path, tmp_path, "TestSnapshotInstall2D", 3).result.failure
    assert failure is not None
    assert failure.advice.startswith("after the answer to a snapshot, set match_index to last_included_index")


def test_entries_after_a_snapshot_are_refused_because_of_what_was_kept(tmp_path: Path) -> None:
    """Also where the leader goes back one by one on its way there."""
    failure = told(tmp_path, MUTANTS / "keeps_a_tail_behind_a_snapshot.py", "TestSnapshotInstallUnreliable2D")
    assert failure.result.failure is not None
    assert failure.result.failure.advice == KEEP_AFTER
