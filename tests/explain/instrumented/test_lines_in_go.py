"""In a Go lab, too, a failure names the line of the wrong step."""

from pathlib import Path

import pytest
from watching import accusations, go_lab, marked, watch

from raftkit.model import CodeBasis, Failure

pytestmark = pytest.mark.slow


def blamed(folder: Path, test: str, old: str, new: str, *more: tuple[str, str], seed: int = 1) -> Failure:
    return watch(go_lab(folder, (old, new), *more), test, folder, seed).blamed()


@pytest.mark.nightly
def test_a_wrong_write_is_named_with_its_values(tmp_path: Path) -> None:
    wrong = "rf.matchIndex[peer] = index + 1"
    failure = blamed(tmp_path, "TestOldLeader", "rf.matchIndex[peer] = index", wrong)
    code = failure.code
    assert (failure.explanation.cause, Path(code.file).name, code.function) == (
        "wrong_match",
        "replication.go",
        "matches",
    )
    (line,) = (each for each in code.lines if (each.file, each.line) == (code.file, code.line))
    assert line.text.strip() == wrong
    assert "0 → 2" in line.values
    # Another goroutine has built the request, before the reply that led to this write.
    passes = {(each.function, each.when) for each in code.in_full}
    assert passes == {("matches", ""), ("sendEntries", ""), ("replicate", "earlier")}


@pytest.mark.nightly
def test_a_handler_that_returns_with_the_lock_shows_the_lock_and_the_return(tmp_path: Path) -> None:
    head = "reply *AppendEntriesReply) {\n\trf.mu.Lock()\n"
    old = "\tdefer rf.mu.Unlock()\n\treply.Term = rf.currentTerm\n\tif args.Term < rf.currentTerm {\n\t\treturn\n\t}\n"
    new = "\tif len(args.Entries) > 0 {\n\t\treturn // with the lock\n\t}\n" + old
    failure = blamed(tmp_path, "TestAgree", head + old, head + new)
    assert (failure.explanation.cause, failure.code.function) == ("lock_not_released", "AppendEntries")
    assert {"rf.mu.Lock()", "return // with the lock"} <= {each.text.strip() for each in failure.code.lines}
    assert marked(failure) == "return // with the lock"


@pytest.mark.nightly
def test_a_placeholder_in_a_start_that_is_written_is_a_wrong_answer(tmp_path):
    old = "return rf.log.last(), rf.currentTerm, true"
    failure = blamed(tmp_path, "TestAgree", old, "term := -1\n\treturn rf.log.last(), term, true")
    assert (failure.code.basis, marked(failure)) == (CodeBasis.RULE, "term := -1")
    assert "its term is -1, but its term is really 1" in failure.explanation.broken_by


@pytest.mark.nightly
def test_positions_that_are_taken_for_indexes_do_not_blame_the_snapshot(tmp_path):
    """No field says where the log begins, so raftkit says nothing of its start."""
    lab = go_lab(
        tmp_path,
        ("l.Base, l.Entries = index, kept", "l.Entries = kept"),
        ("Base    int\n", ""),
        ("Base: args.LastIncludedIndex, ", ""),
    )
    log = lab / "src/raft/log.go"
    log.write_text(log.read_text().replace("l.Base", "0"))
    run = watch(lab, "TestSnapshot", tmp_path)
    assert run.history().unread_cut[1] == 9
    assert run.blamed().code.function not in ("Snapshot", "compact")


@pytest.mark.nightly
def test_a_snapshot_index_that_begins_at_minus_one_is_read_rightly(tmp_path):
    lab = go_lab(tmp_path)
    for file in (lab / "src/raft").glob("*.go"):
        text = file.read_text().replace("l.Base, l.Entries = index", "l.SnapshotIndex, l.Entries = index")
        text = text.replace("l.Base", "max(l.SnapshotIndex, 0)").replace("Base    int", "SnapshotIndex int")
        text = text.replace("Log{Entries:", "Log{SnapshotIndex: -1, Entries:").replace(
            "Log{Base:", "Log{SnapshotIndex:"
        )
        file.write_text(
            text
            + (
                "\nfunc max(a, b int) int { return -min(-a, -b) }\n"
                if file.name == "log.go"
                and "func max" not in "".join(f.read_text() for f in file.parent.glob("*.go"))
                else ""
            )
        )
    history = (run := watch(lab, "TestSnapshot", tmp_path)).history()
    assert run.result.failure is None
    assert {change.after.log.base for change in history.changes} == {0, *history.snapshots}
    assert accusations(history) == []


@pytest.mark.nightly
def test_a_late_vote_is_marked_where_it_is_accepted(tmp_path):
    failure = blamed(
        tmp_path,
        "2C::TestFigure8Unreliable2C",
        "rf.role != candidate || rf.currentTerm != args.Term ||",
        "rf.role != candidate ||",
    )
    assert failure.explanation.cause == "elected_without_majority"
    assert marked(failure).startswith("if rf.role != candidate")


@pytest.mark.nightly
def test_the_case_of_a_select_that_drops_a_message_is_marked(tmp_path):
    drops = "select {\ncase applyCh <- message:\ncase <-time.After(40 * time.Millisecond):\n}"
    failure = blamed(tmp_path, "storm::TestSlowServiceStorm", "applyCh <- message", drops)
    assert marked(failure).startswith("case <-time.After")
    assert [line.has_run for line in failure.code.in_full if line.text.strip() == "select {"] == [None]


@pytest.mark.nightly
def test_a_slice_that_was_never_made_is_named_at_the_line_of_the_stack(tmp_path):
    """The statement is a literal of several lines."""
    failure = blamed(
        tmp_path,
        "TestAgree",
        "PrevLogTerm:  rf.log.term(prev),",
        "PrevLogTerm:  rf.terms[peer],",
        ("lastApplied int\n", "lastApplied int\n\tterms []int\n"),
    )
    assert (failure.explanation.cause, marked(failure)) == ("never_made", "PrevLogTerm:  rf.terms[peer],")


@pytest.mark.nightly
def test_a_panic_in_a_helper_is_marked_there_as_a_crash(tmp_path):
    failure = blamed(tmp_path, "TestAgree", "rf.log.term(prev),", "rf.log.term(prev + 5),")
    assert (failure.code.basis, failure.code.function) == (CodeBasis.CRASH, "term")
    assert any("prev + 5" in line.text for line in failure.code.lines)


@pytest.mark.nightly
def test_a_vote_that_is_not_saved_has_its_line(tmp_path):
    old = "rf.persist() // before the vote is given: it must be remembered over a crash"
    failure = blamed(tmp_path, "2C::TestPersist12C", old, "")
    assert failure.code.function == "RequestVote"


@pytest.mark.nightly
def test_a_reply_whose_term_is_never_set_is_blamed_in_its_sender(tmp_path):
    handler = "reply *AppendEntriesReply) {\n\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n"
    failure = blamed(
        tmp_path,
        "TestAgree",
        handler,
        handler + "\tdefer func() { *reply = AppendEntriesReply{Success: reply.Success} }()\n",
        ("if reply.Success {", "if reply.Term != rf.currentTerm {\n\t\treturn\n\t}\n\tif reply.Success {"),
    )
    assert (failure.explanation.cause, failure.code.function) == ("wrong_reply_term", "AppendEntries")
    assert {line.when for line in failure.code.excerpt if line.function == "sendEntries"} == {"later on S2"}


@pytest.mark.nightly
def test_an_entry_that_is_made_without_its_term_is_marked_and_not_the_term_of_the_reply(tmp_path):
    failure = blamed(
        tmp_path, "2D::TestSnapshotBasic2D", "[]Entry{{Term: args.LastIncludedTerm}}", "make([]Entry, 1)"
    )
    assert failure.explanation.cause == "wrong_snapshot_term"
    assert marked(failure).endswith("make([]Entry, 1)}")


@pytest.mark.nightly
def test_a_snapshot_without_its_index_is_marked_where_its_message_is_made(tmp_path):
    failure = blamed(tmp_path, "2D::TestSnapshotBasic2D", " SnapshotIndex: args.LastIncludedIndex,", "")
    assert (failure.explanation.cause, marked(failure)) == (
        "wrong_snapshot_index",
        "rf.installed = &ApplyMsg{",
    )
