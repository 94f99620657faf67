"""A log whose first entry has index 0 is read like one that begins at 1."""

from pathlib import Path

import pytest
from watching import accusations, edited, go_lab, marked, watch

from raftkit.invariants.recording.log import Field
from raftkit.model import Verdict

pytestmark = pytest.mark.slow

FROM_ZERO = (
    ("Log{Entries: []Entry{{}}}", "Log{Base: -1, Entries: []Entry{{}}}"),
    (
        "rf.nextIndex[peer] = rf.log.last() + 1",
        "rf.nextIndex[peer], rf.matchIndex[peer] = rf.log.last()+1, -1",
    ),
    ("return rf.log.last(), rf.currentTerm, true", "return rf.log.last() + 1, rf.currentTerm, true"),
    ("CommandIndex: index}", "CommandIndex: index + 1}"),
    ("max(1, reply.ConflictIndex)", "max(0, reply.ConflictIndex)"),
    ("Snapshot(index int, snapshot []byte) {", "Snapshot(index int, snapshot []byte) {\nindex--"),
    ("SnapshotIndex: args.LastIncludedIndex", "SnapshotIndex: args.LastIncludedIndex + 1"),
)
ASKS_FOR_BOTH = ("return term > own", "return term > own && index >= last")


@pytest.mark.parametrize(("previous", "is_read"), [("prev", True), ("-1", False)])
def test_no_log_end_is_stated_until_the_run_shows_where_logs_begin(
    tmp_path: Path, previous: str, is_read: bool
) -> None:
    sends_no_entry = ("prev, prev_term, entries, self.commit_index", f"{previous}, prev_term, [], 0")
    accepts_all = (
        "self._follow(args.term)\n            # Rule 2",
        "self._follow(args.term)\n"
        "            return AppendEntriesReply(self.current_term, True)\n            # Rule 2",
    )
    sends_once = ("if self.next_index[peer] <= self.log.last_index:", "if False:")
    history = watch(
        edited(tmp_path, sends_no_entry, accepts_all, sends_once), "TestOneCommand", tmp_path
    ).history()
    assert history.layout.reads_log is is_read
    assert any("log ends at index" in text for text in accusations(history)) is is_read


@pytest.mark.nightly
def test_a_sound_raft_is_accused_of_nothing(tmp_path: Path) -> None:
    lab = go_lab(tmp_path, *FROM_ZERO)
    for test in (
        "2A::TestInitialElection2A",
        "2B::TestRejoin2B",
        "2C::TestPersist12C",
        "2D::TestSnapshotInstallCrash2D",
    ):
        run = watch(lab, test, tmp_path)
        history = run.history()
        assert run.result.verdict is Verdict.PASSED
        assert Field.LOG in history.layout.paths
        assert accusations(history) == []


@pytest.mark.nightly
def test_a_wrong_comparison_of_logs_is_marked(tmp_path: Path) -> None:
    failure = watch(go_lab(tmp_path, *FROM_ZERO, ASKS_FOR_BOTH), "2B::TestRejoin2B", tmp_path).blamed()
    assert failure.explanation.cause == "vote_refused"
    assert marked(failure) == ASKS_FOR_BOTH[1]


@pytest.mark.nightly
def test_a_wrong_term_of_a_snapshot_is_noticed(tmp_path: Path) -> None:
    lab = go_lab(tmp_path, *FROM_ZERO, ("compact(index, rf.log.term(index))", "compact(index, 77)"))
    history = watch(lab, "2D::TestSnapshotBasic2D", tmp_path).history()
    assert any(text.startswith("WRONG_SNAPSHOT_TERM") for text in accusations(history))
