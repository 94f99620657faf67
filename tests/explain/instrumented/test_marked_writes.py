"""The marked line is the write that a report names, a helper comes with its call, and no line is shown by chance."""

from pathlib import Path

import pytest
from named_writes import check_report
from watching import finished_skeleton, go_lab, last_screen, watch

from raftkit.model import SECOND, Code, Failure, Limits, SourceLine
from raftkit.report.failure.rows import own_frames

pytestmark = pytest.mark.slow


def explain_skeleton(folder: Path, test: str, *edits: tuple[str, str]) -> Failure:
    run = watch(finished_skeleton(folder, *edits), test, folder)
    failure = run.blamed()
    assert [claim for claim in check_report(failure, run.recording) if claim.fault] == []
    return failure


def marked_line(code: Code) -> SourceLine:
    return next(line for line in code.excerpt if (line.file, line.line) == (code.file, code.line))


def named_step(failure: Failure) -> str:
    return f"{failure.explanation.broken_by} {failure.explanation.added_hint}"


APPLIER_THAT_GOES_BACK = """
func (rf *Raft) feed(applyCh chan ApplyMsg) {
	for told := 0; !rf.killed(); time.Sleep(20 * time.Millisecond) {
		rf.mu.Lock()
		if told < rf.log.base() {
			told = rf.log.base()
			rf.lastApplied = rf.log.base()
		}
		for rf.lastApplied < rf.commitIndex {
			rf.lastApplied++
			message := ApplyMsg{CommandValid: true, Command: rf.log.at(rf.lastApplied).Command, CommandIndex: rf.lastApplied}
			rf.mu.Unlock()
			applyCh <- message
			rf.mu.Lock()
		}
		rf.mu.Unlock()
	}
}
"""


def test_a_lowering_is_marked_and_not_the_increment_after_it(tmp_path: Path) -> None:
    lab = go_lab(
        tmp_path,
        ("go rf.applier(applyCh)", "go rf.feed(applyCh)"),
        ("// applier hands", APPLIER_THAT_GOES_BACK + "// applier hands"),
    )
    run = watch(lab, "2D::TestSnapshotBasic2D", tmp_path)
    failure = run.blamed()
    line = marked_line(failure.code)
    assert line.text.strip() == "rf.lastApplied = rf.log.base()"
    assert f"lowered lastApplied from {line.values.replace('→', 'to')} " in named_step(failure)
    assert "leader's snapshot" not in failure.advice


def test_of_several_appends_the_one_with_the_named_entry_is_marked(tmp_path: Path) -> None:
    appends_two_own_entries = (
        "            if has_new:\n",
        "            if has_new:\n"
        "                self._log.append(Entry(args.term, 7))\n"
        "                self._log.append(Entry(args.term, 8))\n",
    )
    failure = explain_skeleton(tmp_path, "TestAgree", appends_two_own_entries)
    assert "put an entry of term 1 at index 2" in named_step(failure)
    assert "Entry(args.term, 7)" in marked_line(failure.code).text
    assert "length 1 → 2" in [line.values for line in failure.code.excerpt]


def test_the_shortest_excerpt_of_a_cut_has_the_call_and_the_write(tmp_path: Path) -> None:
    failure = explain_skeleton(
        tmp_path, "TestShortStorm", (" and self._log.term_at(index) != entry.term:", ":")
    )
    first_lines = sorted(failure.code.excerpt, key=lambda line: line.rank)[:2]
    assert [line.function for line in first_lines] == ["append_entries", "cut_from"]


def test_a_commit_of_an_old_term_shows_the_loop_that_chose_it(tmp_path: Path) -> None:
    counts_old_entries = (" && rf.log.term(n) == rf.currentTerm; n--", "; n--")
    run = watch(go_lab(tmp_path, counts_old_entries), "TestShortStorm", tmp_path)
    failure = run.blamed()
    assert (failure.kind, failure.code.function) == ("CommittedOldTerm", "commitUpTo")
    assert "rf.commitUpTo(n)" in last_screen(run.result, failure)
    # The oracle names the first entry of the step, and the write has the index of the last.
    assert f"That commits indexes {failure.index} to " in named_step(failure)


NO_SAVE_IN_START = ("command))\n                self._persist()\n", "command))\n")


def test_a_missing_save_is_not_placed_in_a_log_that_checks_its_input(tmp_path: Path) -> None:
    checks_entry = (
        "        self._entries.append(entry)\n",
        "        if entry.term < 0:\n            raise ValueError(entry)\n        self._entries.append(entry)\n",
    )
    failure = explain_skeleton(tmp_path, "2C::TestPersist32C", NO_SAVE_IN_START, checks_entry)
    codes = [failure.code, *(finding.code for finding in failure.explanation.findings)]
    assert "start" in [code.function for code in codes if code]


def test_a_candidates_missing_save_is_not_placed_in_the_constructor(tmp_path: Path) -> None:
    """A thread waits for a channel that no statement has made. That has nothing to do with the save."""
    lab = go_lab(
        tmp_path,
        ("\trf.votedFor = rf.me\n\trf.persist()\n", "\trf.votedFor = rf.me\n"),
        ("\tdead      int32\n", "\tdead      int32\n\tunused    chan bool\n"),
        ("\tgo rf.ticker()\n", "\tgo rf.ticker()\n\tgo func() { <-rf.unused }()\n"),
    )
    failure = watch(lab, "2C::TestFigure82C", tmp_path).blamed()
    assert (failure.kind, failure.code.function) == ("TermNotSaved", "startElection")


def test_an_unsaved_snapshot_is_placed_at_its_cut_and_not_at_a_later_save(tmp_path: Path) -> None:
    failure = explain_skeleton(tmp_path, "TestSnapshot", ("self._persist(args.data)", "pass"))
    assert failure.code.function == "install_snapshot"


def test_a_leader_that_stops_sending_gets_no_line_of_its_last_request(tmp_path: Path) -> None:
    failure = explain_skeleton(tmp_path, "TestSnapshot", ("                self._send_to_all()\n", ""))
    assert "no request between" in named_step(failure)
    assert failure.code is None


def test_a_missing_election_is_not_blamed_on_a_condition_of_the_constructor(tmp_path: Path) -> None:
    failure = explain_skeleton(tmp_path, "TestOldLeader", ("self._current_term += 1", "pass"))
    assert "began no election" in named_step(failure)
    assert failure.code is None or failure.code.function != "_read_persisted"


OLD_LEADER_SUITE = """
part: old
title: a leader that has won rightly
tests:
  TestNoLeader:
    servers: 3
    steps: [check_one_leader, check_no_leader]
  TestSleep:
    servers: 3
    steps: [{sleep: 10s}]
"""


def watch_own_suite(folder: Path, test: str) -> Failure:
    (folder / "own.yaml").write_text(OLD_LEADER_SUITE)
    limits = Limits(test_ns=2 * SECOND)
    return watch(finished_skeleton(folder), f"{folder}/own::{test}", folder, limits=limits).blamed()


def test_an_unexpected_leader_is_not_blamed_on_its_election(tmp_path: Path) -> None:
    failure = watch_own_suite(tmp_path, "TestNoLeader")
    assert (failure.kind, failure.code) == ("UnexpectedLeader", None)
    assert "majority" not in failure.summary


def test_a_test_that_sleeps_past_its_limit_gets_no_line(tmp_path: Path) -> None:
    failure = watch_own_suite(tmp_path, "TestSleep")
    assert (failure.kind, failure.code, own_frames(failure)) == ("TestLimitExceeded", None, [])


def test_a_crash_at_an_index_names_the_last_write_of_that_index(tmp_path: Path) -> None:
    """The crash is in the log, three calls below the loop over the followers."""
    sends_entries_of_snapshot = ("[peer] <= self._log.base_index:", "[peer] < self._log.base_index:")
    failure = explain_skeleton(tmp_path, "TestShortStorm", sends_entries_of_snapshot)
    assert failure.kind == "IndexError"
    assert failure.fields[0].name.startswith("_next_index[")
    assert failure.fields[0].function == "_run_send"


def test_a_missing_reply_comes_from_its_call_and_not_from_the_request(tmp_path: Path) -> None:
    failure = explain_skeleton(tmp_path, "TestSnapshot", ("return  # the message or its reply", "pass  #"))
    assert failure.kind == "AttributeError"
    assert {line.function for line in failure.code.excerpt}.isdisjoint({"_commit", "append"})
    assert any(".call(" in line.text for line in failure.code.excerpt)


def test_a_list_of_a_leader_that_a_follower_uses_is_not_missing_in_the_constructor(tmp_path: Path) -> None:
    lab = go_lab(tmp_path, ("rf.role != leader || rf.killed()", "rf.killed()"))
    failure = watch(lab, "TestSnapshot", tmp_path).blamed()
    assert "had not yet run lead" in named_step(failure)
    assert "Make" not in {line.function for line in failure.code.excerpt}
