"""A report claims only what the run shows: which field was wrong, what the failure depends on, and what is missing."""

import re
from dataclasses import replace
from pathlib import Path

import pytest
from watching import accusations, edited, go_lab, hint_of, marked, watch

from raftkit.invariants.recording.history import VOTE
from raftkit.invariants.recording.log import Entries, Field, Log, LogPositions
from raftkit.invariants.rules.saving import _log_difference
from raftkit.model import SECOND, CodeBasis, Failure, remedies
from raftkit.model import paper_rules as paper
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.failure.short_failure import cause_of
from raftkit.report.reported_result import ReportedResult

slow = pytest.mark.slow
Edit = tuple[str, str]

OLD_TERM = "            if args.term < self.current_term:\n"
KEEPS_VOTE = "self.current_term = term\n            self.voted_for = None", "self.current_term = term"
SAVES_VOTE = "rf.persist() // before the vote is given: it must be remembered over a crash"


def in_python(folder: Path, test: str, *edits: Edit) -> Failure:
    return watch(edited(folder, *edits), test, folder).blamed()


def in_go(folder: Path, test: str, *edits: Edit, seed: int = 1) -> Failure:
    return watch(go_lab(folder, *edits), test, folder, seed).blamed()


def shown(failure: Failure) -> list[str]:
    return [line.text.strip() for line in failure.code.lines]


def in_handler(*lines: str) -> Edit:
    """Put lines at the start of the reference's handler for a leader's requests."""
    return OLD_TERM, "".join(f"            {line}\n" for line in lines) + OLD_TERM


# -- a message's field is not the server's state -----------------------------------


@pytest.mark.nightly
@slow
def test_a_term_that_a_request_lacks_is_not_the_leaders_term(tmp_path: Path) -> None:
    run = watch(go_lab(tmp_path, ("Term:         rf.currentTerm,\n", "")), "TestAgree", tmp_path)
    from_trace, failure = run.result.failure, run.blamed()
    for each in (from_trace, failure):
        assert (each.kind, each.explanation.cause) == ("ElectedWithoutMajority", "wrong_request")
        assert "sends AppendEntries with Term = 0, which would mean that" in each.summary
        assert each.summary.count("would mean") == 1
    assert "is the leader of term 1" in failure.explanation.broken_by
    assert (marked(failure), failure.explanation.also_seen) == ("return AppendEntriesArgs{", ())
    assert "leads term 0" in run.events[-1].reason  # the trace is that of earlier releases


@pytest.mark.nightly
@slow
def test_a_wrong_previous_term_is_no_difference_between_two_logs(tmp_path: Path) -> None:
    unknown = "prevTerm := rf.log.term(prev)\nif prev > 0 && prev == rf.log.base() {\nprevTerm = -1\n}\n"
    failure = in_go(
        tmp_path,
        "2D::TestSnapshotBasic2D",
        ("rf.log.term(prev),", "prevTerm,"),
        ("return AppendEntriesArgs{", unknown + "return AppendEntriesArgs{"),
        seed=2,
    )
    assert failure.kind == "LogMatchingViolated"
    assert "sends AppendEntries with PrevLogTerm = -1, which would mean that" in failure.summary


@pytest.mark.nightly
@slow
def test_heartbeats_at_the_dummy_entry_do_not_count_as_entries_kept_back(tmp_path: Path) -> None:
    """TinyKV's heartbeats name index 0, whatever the follower has."""
    at_zero = "if rf.told[peer] > 3 {\nreturn AppendEntriesArgs{Term: rf.currentTerm, LeaderId: rf.me}\n}\n"
    counts = "if rf.told[peer]++; prev == 0 || prev < rf.log.last() {\nrf.told[peer] = 0\n}\n"
    lab = go_lab(
        tmp_path,
        ("return AppendEntriesArgs{", counts + at_zero + "return AppendEntriesArgs{"),
        ("lastApplied int\n", "lastApplied int\ntold [7]int\n"),
    )
    run = watch(lab, "2B::TestCount2B", tmp_path)
    assert run.history().trace.appends[-1].prev_index == 0
    assert accusations(run.history()) == []


@pytest.mark.parametrize(
    ("restored", "lost"),
    [
        pytest.param(Log(10, 2, ((16, 2),)), None, id="only-compacted"),
        pytest.param(Log(10, 0, ((16, 2),)), Field.BASE_TERM, id="dummy-entry-without-its-term"),
        pytest.param(Log(10, 2, ((26, 2),)), Field.BASE, id="entries-shifted"),
    ],
)
def test_a_restart_from_compacted_storage_is_blamed_only_for_what_it_lost(
    restored: Log, lost: Field | None
) -> None:
    difference = _log_difference(Log(0, 0, ((3, 1), (16, 2))), restored)
    assert (difference and difference[0]) is lost


# -- the mark, and where its value came from ---------------------------------------


@pytest.mark.nightly
@slow
def test_a_server_that_starts_as_leader_is_not_blamed_for_denying_it(tmp_path: Path) -> None:
    failure = in_go(
        tmp_path,
        "TestAgree",
        ("follower role = iota\n\tcandidate\n\tleader", "leader role = iota\n\tcandidate\n\tfollower"),
        ("return rf.currentTerm, rf.role == leader", "return rf.currentTerm, rf.nextIndex != nil"),
        ("leader && now.Sub(sent)", "leader && rf.nextIndex != nil && now.Sub(sent)"),
    )
    assert (failure.explanation.cause, failure.code.function) == ("no_election", "ticker")
    assert "role has been leader since it started" in failure.explanation.broken_by


@pytest.mark.nightly
@slow
def test_a_last_applied_that_is_too_high_is_marked_where_it_is_set(tmp_path: Path) -> None:
    wrong = "rf.lastApplied = rf.commitIndex + 1"
    assert (
        marked(in_go(tmp_path, "2B::TestBasicAgree2B", ("rf.lastApplied = rf.commitIndex", wrong))) == wrong
    )


@pytest.mark.nightly
@slow
def test_a_last_applied_that_is_never_raised_is_named(tmp_path: Path) -> None:
    failure = in_go(tmp_path, "TestAgree", ("rf.lastApplied = rf.commitIndex", ""))
    assert "lastApplied has been 0 since the server started" in hint_of(failure)
    assert "rf.lastApplied" in marked(failure)
    assert failure.code.basis is CodeBasis.PATH


@pytest.mark.nightly
@slow
def test_a_wrong_wait_is_not_blamed_on_the_last_operand_of_its_condition(tmp_path: Path) -> None:
    wrong = "rf.lastApplied+1 >= rf.commitIndex"
    assert wrong in marked(
        in_go(tmp_path, "2B::TestBasicAgree2B", ("rf.lastApplied >= rf.commitIndex", wrong))
    )


@pytest.mark.nightly
@slow
def test_a_function_that_restores_through_pointers_is_not_called_unwritten(tmp_path: Path) -> None:
    failure = in_go(tmp_path, "2C::TestPersist12C", ("rf.log = log\n", "_ = log\n"), seed=2)
    assert (failure.explanation.cause, failure.code.function) == ("not_restored", "readPersist")
    assert "restored currentTerm and votedFor, but not the log" in failure.explanation.broken_by


@pytest.mark.nightly
@slow
def test_an_index_that_a_loop_has_chosen_is_not_blamed_on_the_caller(tmp_path: Path) -> None:
    failure = in_go(
        tmp_path, "2B::TestFailNoAgree2B", ("rf.isMajority(count) {", "rf.isMajority(count + 1) {")
    )
    assert {"if rf.isMajority(count + 1) {", "rf.commitIndex = index"} <= set(shown(failure))
    assert (failure.code.function, failure.code.led_by.function) == ("commitUpTo", "matches")


@slow
def test_a_timer_that_an_old_leader_restarts_is_marked_in_the_handler(tmp_path: Path) -> None:
    edit = OLD_TERM, OLD_TERM + "                self._postpone_election()  # wrong\n"
    failure = in_python(tmp_path, "chaos/quiet::TestOldLeaderChaos", edit)
    assert (failure.explanation.cause, marked(failure)) == (
        "no_election",
        "self._postpone_election()  # wrong",
    )


@pytest.mark.slow
def test_a_crash_in_the_head_of_an_except_clause_is_marked_there(tmp_path: Path) -> None:
    edit = in_handler("try:", "    self.waiter.set()", "except threading.NoSuchError:", "    pass")
    failure = in_python(tmp_path, "TestAgree", edit)
    assert (failure.code.basis, marked(failure)) == (CodeBasis.CRASH, "except threading.NoSuchError:")


@pytest.mark.slow
def test_the_cause_of_a_crash_says_what_was_raised_before_it_lists_values(tmp_path: Path) -> None:
    failure = in_python(tmp_path, "TestAgree", in_handler("pair = [1, 2]", "pair[2]"))
    assert cause_of(failure)[1].endswith(f"{failure.observed}, with 2 items in pair".replace("server ", "S"))


# -- advice is the rule that the shown step breaks ---------------------------------


@pytest.mark.nightly
@slow
@pytest.mark.parametrize(
    "save", ["go rf.persist()", "go func() { rf.mu.Lock(); rf.persist(); rf.mu.Unlock() }()"]
)
def test_a_save_in_a_new_goroutine_is_shown_with_the_rule_that_it_breaks(save: str, tmp_path: Path) -> None:
    failure = in_go(tmp_path, "2C::TestPersist12C", (SAVES_VOTE, save))
    assert save in shown(failure)
    assert "before you send a message" in failure.advice


@pytest.mark.nightly
@slow
def test_a_missing_save_is_asked_for_in_the_term_that_the_check_names(tmp_path: Path) -> None:
    failure = in_go(tmp_path, "2C::TestPersist12C", (SAVES_VOTE, ""))
    assert failure.advice.startswith("after changing the term, the vote or the log, persist it")
    assert failure.explanation.servers == failure.servers[:1]
    assert failure.term > 1
    assert f"in term {failure.term} " in failure.explanation.broken_by


@pytest.mark.nightly
@slow
def test_a_commit_in_a_new_goroutine_is_followed_into_it(tmp_path: Path) -> None:
    later = "func (rf *Raft) commitLater(n int) {\nif n > 0 {\nreturn\n}\nrf.commitUpTo(n)\n}\n\n"
    failure = in_go(
        tmp_path,
        "TestAgree",
        ("rf.commitUpTo(min(", "go rf.commitLater(min("),
        ("// matches notes", later + "// matches notes"),
    )
    assert "if n > 0 {" in shown(failure)
    assert failure.explanation.cause == "commit_ignored"
    assert (failure.code.basis, "leader_commit" in failure.advice) == (CodeBasis.RULE, True)


@pytest.mark.nightly
@slow
def test_a_next_index_that_is_lowered_and_raised_again_is_marked_at_the_second_write(tmp_path: Path) -> None:
    lowers, raises = "rf.nextAfterConflict(reply))", "rf.nextIndex[peer] = args.PrevLogIndex + 1"
    failure = in_go(tmp_path, "TestRepair", (lowers, f"{lowers}\n{raises}\nisAnswered = false"))
    assert (marked(failure), failure.advice) == (raises, remedies.GO_BACK)


# -- a cause is what the failure depends on ----------------------------------------


@pytest.mark.slow
def test_a_harmless_exception_is_only_also_seen(tmp_path: Path) -> None:
    harmless = in_handler("try:", "    self.newest = [][-1]", "except IndexError:", "    self.newest = None")
    explanation = in_python(tmp_path, "2A::TestReElection2A", KEEPS_VOTE, harmless).explanation
    assert explanation.cause == "vote_not_cleared"
    assert ["caught IndexError" in text for text in explanation.also_seen] == [True]


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("skipped", "cause"), [("self._advance_commit_index()", "swallowed_error"), ("pass", "majority_ignored")]
)
def test_an_exception_is_the_cause_if_it_has_skipped_the_step(
    skipped: str, cause: str, tmp_path: Path
) -> None:
    lines = "try:", "    [][0]", f"    {skipped}", "except IndexError:", "    pass", "self._send"
    edit = "self._advance_commit_index()\n        self._send", "\n        ".join(lines)
    assert in_python(tmp_path, "TestAgree", edit).explanation.cause == cause


@pytest.mark.slow
def test_a_violation_of_a_past_election_does_not_explain_a_missing_commit(tmp_path: Path) -> None:
    handler = '"""Figure 2, RequestVote RPC, receiver."""\n'
    stays_in_term_0 = (
        handler,
        handler + "        if args.term == 1:\n            return RequestVoteReply(1, True)\n",
    )
    commit = "self._advance_commit_index()\n        self._send"
    only_in_term_1 = commit, f"if self.current_term == 1:\n            {commit}"
    explanation = in_python(tmp_path, "2B::TestLeaderFailure2B", stays_in_term_0, only_in_term_1).explanation
    assert explanation.cause == "majority_ignored"
    assert any("stayed in term 0" in text for text in explanation.also_seen)


@pytest.mark.slow
def test_a_vote_that_is_kept_is_told_with_its_own_rule_and_with_earlier_events(tmp_path: Path) -> None:
    run = watch(edited(tmp_path, KEEPS_VOTE), "2A::TestReElection2A", tmp_path)
    failure = run.blamed()
    assert failure.explanation.rule == paper.NEW_VOTE.text
    text = failure_text(ReportedResult(result=replace(run.result, failure=failure), repeat=""))
    before, after = text.partition("what led to it")[2].split("what followed")
    step_s = failure.explanation.cause_ns / SECOND
    assert max(map(float, re.findall(r"(?m)^ +t=([\d.]+)s", before))) <= round(step_s, 6)
    assert "term 1, granted" in before  # the vote that was kept
    assert "refused" in after


# -- another way of counting is no bug ----------------------------------------------


@pytest.mark.nightly
@slow
def test_votes_that_count_positions_from_zero_are_not_for_outdated_logs(tmp_path: Path) -> None:
    lab = go_lab(
        tmp_path, ("LastLogIndex: last,", "LastLogIndex: last - 1,"), ("index >= last", "index >= last-1")
    )
    history = watch(lab, "2B::TestRejoin2B", tmp_path).history()
    assert any(reply.is_yes and reply.call.named_term for reply in history.replies(VOTE))
    assert accusations(history) == []


@pytest.mark.parametrize(("own_index", "last"), [(9, 9), (10, 10), (None, 10)])
def test_an_entry_with_the_snapshots_index_is_the_dummy(own_index: int | None, last: int) -> None:
    loses_its_dummy = LogPositions("log", "base", 0, has_dummy=True, later_shift=1, keeps_dummy=False)
    log = loses_its_dummy.read({"base": 9, "log": Entries(((0, 1),), own_index)})
    assert (log.base, log.last) == (9, last)


@pytest.mark.nightly
@slow
def test_a_request_that_alone_counts_from_zero_is_suspected(tmp_path: Path) -> None:
    failure = in_go(tmp_path, "TestAgree", ("LastLogIndex: last,", "LastLogIndex: last - 1,"))
    assert (failure.explanation.cause, failure.explanation.is_proved) == ("vote_refused", False)
    assert any("gives -1 as the last log index" in text for text in failure.explanation.hints)


# -- a field that a Raft does not use is not to blame ------------------------------


@pytest.mark.slow
def test_heartbeats_whose_success_is_never_set_are_not_refused(tmp_path: Path) -> None:
    raft = edited(tmp_path, ("success=True)", "success=False)"))
    history = watch(raft, "2A::TestInitialElection2A", tmp_path).history()
    assert accusations(history) == []
