"""``cause`` is for what is proved, a pattern gives a ``hint``, and the mark is on the recorded line."""

import re
from dataclasses import replace

import pytest
from watching import edited, go_lab, hint_of, marked, watch

from raftkit.explain.instrumented.delays.timers import silent_senders
from raftkit.invariants.recording.log import Field
from raftkit.invariants.rules.elections import unelected_leaders
from raftkit.model import CodeBasis, OracleSet
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.failure.short_failure import Detail, short_report
from raftkit.report.files.places import report_json
from raftkit.report.reported_result import ReportedResult
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

NO_MAJORITY = "index = have[(len(have) - 1) // 2]", "index = have[-1]"
NEVER_COMMITS = (
    "self.log.term_at(index) == self.current_term:",
    "self.log.term_at(index) < self.current_term:",
)


def reported(tmp_path, test, *edits) -> ReportedResult:
    run = watch(edited(tmp_path, *edits), test, tmp_path)
    return ReportedResult(result=replace(run.result, failure=run.blamed()), repeat="")


def labels(record) -> set[str]:
    return {line.split()[0] for line in short_report(record, 80)}


def test_a_forbidden_step_is_a_cause_and_its_write_has_the_mark_on_the_smallest_screen(tmp_path):
    record = reported(tmp_path, "TestAgree", NO_MAJORITY)
    assert ("cause" in labels(record), report_json(record, "error")["cause_is_proved"]) == (True, True)
    (mark,) = (line for line in short_report(record, 80, Detail(source=1)) if line.lstrip().startswith(">"))
    assert "self.commit_index = index" in mark
    assert marked(record.failure).startswith(NO_MAJORITY[1])
    assert NO_MAJORITY[1] in "".join(short_report(record, 100, Detail(source=2)))


def test_a_delay_is_a_hint_with_an_excerpt_but_no_headline_and_no_violation(tmp_path):
    record = reported(tmp_path, "TestAgree", NEVER_COMMITS)
    as_json = report_json(record, "error")
    assert {"hint", "code", "?"} <= labels(record)
    assert not {"cause", ">"} & labels(record)
    assert (bool(as_json["cause"]), as_json["cause_is_proved"], record.failure.code.headline) == (
        True,
        False,
        "",
    )
    assert "violation" not in failure_text(record)


@pytest.mark.parametrize(("test", "is_shown"), [("2B::TestBasicAgree2B", True), ("TestAgree", False)])
def test_a_to_do_that_nothing_calls_is_a_hint_and_only_in_a_part_of_the_lab(tmp_path, test, is_shown):
    unused = """    def unused(self):
        with self._lock:
            is_leader = False
            # To do (2A): set ``is_leader``.
            return self._current_term, is_leader

"""
    failure = reported(
        tmp_path,
        test,
        ("        self.match_index[peer] = max(self.match_index[peer], index)", "        pass"),
        ("    def kill(self)", f"{unused}    def kill(self)"),
    ).failure
    assert (failure.code.function == "unused", failure.explanation.is_proved) == (is_shown, False)


def test_a_role_with_an_unknown_name_is_not_taken_for_the_leaders(tmp_path):
    raft = edited(
        tmp_path,
        ('"candidate"', '"canidate"'),
        (
            "self._save()\n\n    # -- Elections",
            "self._save()\n            self._act_later(was)\n\n    # -- Elections",
        ),
        ("            self.current_term = term\n", "            was, self.current_term = self.role, term\n"),
        (
            "    def _run_ticker(",
            "    def _act_later(self, was):\n        if was == LEADER:\n            time.sleep(0.01)\n"
            "            self.role = CANDIDATE\n            self._send_entries(self._others[0])\n\n    def _run_ticker(",
        ),
    )
    run = watch(raft, "TestOldLeader", tmp_path)
    assert run.result.failure is not None
    assert "stayed_leader" not in [step.name for step in unelected_leaders(run.history())]


def test_a_second_vote_is_not_blamed_on_a_field_that_it_does_not_depend_on(tmp_path):
    failure = reported(
        tmp_path,
        "2A::TestManyElections2A",
        (" and self.voted_for in (None, args.candidate_id)", ""),
        ("self._me, last, self.log.term_at(last))", "self._me, last, self.current_term)"),
    ).failure
    assert failure.explanation.cause == "voted_twice"


@pytest.mark.nightly
def test_the_flag_of_a_call_does_not_lead_to_the_arguments_of_that_call(tmp_path):
    """The leader counts copies of old terms inside ``if ok``, and only the call's arguments come from its log."""
    send = """prev := rf.nextIndex[peer] - 1
        args := AppendEntriesArgs{
            rf.currentTerm, rf.me, prev, rf.log.term(prev), rf.log.between(prev+1, rf.log.last()), rf.commitIndex,
        }
        go func() {
            reply := AppendEntriesReply{}
            ok := rf.peers[peer].Call("Raft.AppendEntries", &args, &reply)
            if ok {
                rf.onReply(peer, &reply)
            }
        }()"""
    on_reply = """func (rf *Raft) onReply(peer int, reply *AppendEntriesReply) {
        rf.mu.Lock()
        defer rf.mu.Unlock()
        if !rf.isAnswerTo(reply.Term, reply.Term) {
            return
        }
        if reply.Success {
            rf.matches(peer, reply.Stored)
        } else {
            rf.nextIndex[peer] = max(rf.matchIndex[peer]+1, reply.ConflictIndex)
        }
    }

    // isAnswerTo says"""
    lab = go_lab(
        tmp_path,
        (" && rf.log.term(n) == rf.currentTerm; n--", "; n--"),
        ("go rf.sendEntries(peer, rf.entriesArgs(peer))", send),
        ("// isAnswerTo says", on_reply),
        ("\tConflictIndex int", "\tConflictIndex, Stored int"),
        ("reply.Success = true", "reply.Success, reply.Stored = true, args.PrevLogIndex+len(args.Entries)"),
    )
    failure = watch(lab, "2C::TestFigure82C", tmp_path).blamed()
    assert failure.explanation.cause == "committed_old_term"
    assert "ok" not in marked(failure).split()


def test_a_helper_that_only_locks_is_not_called_empty(tmp_path):
    failure = reported(
        tmp_path,
        "TestAgree",
        (
            "        self.match_index[peer] = max(self.match_index[peer], index)",
            "        self._leave(); self._enter()",
        ),
        (
            "    def _send_from(",
            "    def _enter(self):\n        self._other.lock()\n\n    def _leave(self):\n        self._other.unlock()\n\n    def _send_from(",
        ),
        (
            "self._is_dead = False",
            "self._is_dead, self._other = False, type('L', (), {'lock': id, 'unlock': id})",
        ),
        ("self._other.lock()", "self._other.lock(1)"),
        ("self._other.unlock()", "self._other.unlock(1)"),
    ).failure
    assert failure.explanation.cause == "match_not_raised"
    assert "empty" not in failure.explanation.broken_by


def test_a_candidate_that_asks_before_it_notes_its_role_is_not_silent(tmp_path):
    raft = edited(
        tmp_path,
        ("        self.role = CANDIDATE\n", "        self.role = FOLLOWER\n"),
        (
            "        self._count_vote(self._me)\n",
            "        self._request_votes(); time.sleep(0.002); self.role = CANDIDATE\n",
        ),
        (
            "self.role == CANDIDATE:\n                    self._request_votes()",
            "False:\n                    pass",
        ),
        ("is_granted = is_free and is_complete", "is_granted = False"),
    )
    history = watch(raft, "TestAgree", tmp_path).history()
    assert any(write.new == "candidate" for life in history.lives for write in life.writes[Field.ROLE])
    assert [step.text for step in silent_senders(history)] == []


def test_a_lost_reply_is_not_called_a_stale_check(tmp_path):
    unchecked = "            if reply is not None:\n                self._observe_term(reply.term)\n"
    failure = reported(
        tmp_path, "2A::TestReElection2A", (unchecked, "            self._observe_term(reply.term)\n")
    ).failure
    assert (failure.code.basis, marked(failure)) == (CodeBasis.CRASH, "self._observe_term(reply.term)")
    assert (failure.explanation.cause, hint_of(failure)) == ("exception", "")
    assert "call() returns None" in failure.advice


def test_a_violation_is_the_cause_of_a_timeout_only_at_the_awaited_entry(tmp_path):
    appends = "self.log.append(entries[index - prev - 1 :])"
    run = watch(edited(tmp_path, (appends, "pass")), "TestAgree", tmp_path, oracles=OracleSet.LAB)
    assert (run.result.failure.kind, run.result.failure.index) == ("AgreementFailed", 1)
    told = run.blamed().explanation
    assert (told.cause, told.is_proved) == ("entries_not_stored", True)

    elsewhere = replace(run, result=replace(run.result, failure=replace(run.result.failure, index=50)))
    told = elsewhere.blamed().explanation
    assert (told.cause, told.is_proved) == ("entries_not_stored", False)


def test_a_cut_of_several_entries_names_the_one_at_which_the_test_has_failed(tmp_path):
    stores = "            self._store(prev, entries)\n"
    cuts = f"{stores}            if self.log.last_index > 3:\n                self.log.truncate(2)\n"
    failure = reported(tmp_path, "2B::TestConcurrentStarts2B", (stores, cuts)).failure
    assert "deleted index 2" in failure.explanation.broken_by
    assert failure.explanation.broken_by.endswith(f"This includes index {failure.index}")


def test_another_none_after_a_lost_reply_gets_no_advice_about_the_reply(tmp_path):
    check = "            if reply is not None:\n"
    other = f"            if reply is None:\n                self.lost[peer] += 1\n{check}"
    lost = "self._is_dead = False", "self._is_dead, self.lost = False, None"
    failure = reported(tmp_path, "2A::TestReElection2A", (check, other), lost).failure
    assert (marked(failure), failure.advice) == ("self.lost[peer] += 1", "")


def test_a_helper_that_returns_a_number_changes_nothing_in_a_report(tmp_path):
    helper = "    def _note_match(", "    def _offset(self):\n        return 0\n\n    def _note_match("
    plain = reported(tmp_path, "TestAgree", NO_MAJORITY).failure
    failure = reported(
        tmp_path, "TestAgree", helper, (NO_MAJORITY[0], "index = have[-1] + self._offset()")
    ).failure
    assert (failure.explanation.broken_by, failure.advice) == (plain.explanation.broken_by, plain.advice)
    assert failure.code.headline == plain.code.headline


def test_an_index_that_is_applied_wrongly_is_not_called_committed(tmp_path):
    failure = reported(
        tmp_path, "TestAgree", ("enumerate(entries, first)", "enumerate(entries, first + 1)")
    ).failure
    assert failure.kind == "CommittedWithoutMajority"
    assert (failure.explanation.cause, failure.explanation.is_proved) == ("wrong_apply", False)
    assert "majority" not in failure.advice


def test_a_term_that_a_helper_lowers_is_marked_at_the_write_and_shown_with_the_call(tmp_path):
    obeys = "            if args.term < self.current_term:\n                return AppendEntriesReply("
    edits = (
        (obeys, f"            self._set_term(args.term)\n{obeys}"),
        (
            "    def _follow(",
            "    def _set_term(self, term):\n        self.current_term = term\n\n    def _follow(",
        ),
    )
    record = reported(tmp_path, "2A::TestReElection2A", *edits)
    assert record.failure.code.function == "_set_term"
    assert "self._set_term(args.term)" in "".join(short_report(record, 100, Detail(source=2)))


def test_a_lost_reply_gets_its_advice_in_an_event_loop(tmp_path):
    source = (impls_dir() / "reference_asyncio/raft.py").read_text()
    unchecked, count = re.subn(
        r"(reply = await .*call_async.*\n)( +)", r"\1\2reply.term\n\2", source, count=1
    )
    assert count == 1
    (tmp_path / "raft.py").write_text(unchecked)
    failure = watch(tmp_path / "raft.py", "2A::TestReElection2A", tmp_path).blamed()
    assert "call() returns None" in failure.advice


def test_a_leader_that_applies_before_it_notes_a_wrong_commit_keeps_its_cause(tmp_path):
    applies = "self._apply_ch.put(ApplyMsg(True, self.log.between(have[-1], have[-1])[0].command, have[-1]))"
    early = NO_MAJORITY[0], f"{NO_MAJORITY[0]}\n        if have[-1] > index:\n            {applies}"
    told = reported(tmp_path, "TestAgree", early).failure.explanation
    assert (told.cause, told.is_proved) == ("committed_without_majority", True)
    assert "it committed" not in told.broken_by


@pytest.mark.nightly
def test_a_helper_that_waits_on_a_condition_does_not_leak_its_callers_lock(tmp_path):
    lab = go_lab(
        tmp_path,
        ("rf.changed.Wait()", "rf.awaitChange()\n\t\t\tapplyCh <- <-make(chan ApplyMsg)"),
        (
            "// isAnswerTo says",
            "func (rf *Raft) awaitChange() {\n\trf.changed.Wait()\n}\n\n// isAnswerTo says",
        ),
    )
    failure = watch(lab, "TestAgree", tmp_path).blamed()
    assert (failure.explanation.cause, failure.code.function) == ("lock_held", "applier")
