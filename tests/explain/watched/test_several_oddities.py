"""Unfinished code has several oddities. Only one that leads to the failure is its cause, and none is made up."""

import pytest
from watching import accusations, edited, marked, watch

from raftkit.explain.watched.rules.requests import contradictions
from raftkit.explain.watched.variables import Field
from raftkit.model import CodeBasis, Verdict

STORE = "self._store(prev, entries)"
NEXT_LINE = "\n            "
DELETES_AND_RESTORES = (
    STORE,
    f"{STORE}{NEXT_LINE}if WHEN:{NEXT_LINE}"
    "    kept = self.log.entries[:]; self.log.truncate(1); self._save(); self.log.append(kept); self._save()",
)


def run(folder, test, *edits):
    return watch(edited(folder, *edits), test, folder)


def test_an_odd_election_does_not_explain_a_later_crash(tmp_path):
    failure = run(
        tmp_path,
        "TestAgree",
        ("self._me, last, self.log", "self._me, last or -1, self.log"),
        (">= ours", ">= ours or not self.log.entries"),
        (STORE, f"{STORE}{NEXT_LINE}if prev > 1: self.log.entries[9]"),
    ).blamed()
    assert (failure.kind, failure.code.basis) == ("IndexError", CodeBasis.CRASH)
    assert "names -1 as its last index" in failure.explanation.also_seen[0]


@pytest.mark.slow
def test_a_deletion_that_its_server_has_got_over_explains_no_standstill(tmp_path):
    failure = run(
        tmp_path,
        "TestAgree",
        ("if self.role != LEADER:", "if self.role != LEADER or self.log.last_index > 1:"),
        DELETES_AND_RESTORES,
        ("WHEN", "self.log.last_index == 1"),
    ).blamed()
    assert failure.kind == "AgreementFailed"
    assert failure.explanation.cause != "entry_deleted"
    assert "deleted index 1" in failure.explanation.also_seen[0]


def test_a_gap_in_applies_is_not_blamed_on_another_server(tmp_path):
    failure = run(
        tmp_path,
        "TestAgree",
        DELETES_AND_RESTORES,
        ("WHEN", "self._me != 1 and self.log.entries"),
        ("entry.command, index)", "entry.command, index - (self._me == 1 and index == 3))"),
    ).blamed()
    assert (failure.kind, failure.explanation.servers) == ("AppliedOutOfOrder", (1,))
    assert "deleted index 1" in failure.explanation.also_seen[0]


def test_the_save_that_erases_a_snapshot_is_marked(tmp_path):
    erases = 'self._persister.save_state_and_snapshot(data, b"")'
    at_the_end = f"if snapshot is None and self.log.last_index > 14:{NEXT_LINE}{erases}\n        elif snapshot is None:"
    failure = run(tmp_path, "TestSnapshot", ("if snapshot is None:", at_the_end)).blamed()
    assert (failure.explanation.cause, marked(failure)) == ("snapshot_not_saved", erases)


def test_a_leader_is_known_without_its_role_and_its_votes(tmp_path):
    watched = run(
        tmp_path,
        "TestAgree",
        ("self.role", "self.mood"),
        ("    last_log_index: int\n    last_log_term: int\n", ""),
        (", last, self.log.term_at(last))", ")"),
        ("(args.last_log_term, args.last_log_index) >= ours", "True"),
    )
    history = watched.history()
    assert (Field.ROLE in history.layout.paths, history.reads_votes) == (False, False)
    assert accusations(history) == []


def test_a_log_that_counts_from_0_may_add_1_for_the_service(tmp_path):
    watched = run(
        tmp_path,
        "TestAgree",
        ("base_index: int = 0", "base_index: int = -1"),
        ("self.match_index = [0]", "self.match_index = [-1]"),
        ("return self.log.last_index, self", "return self.log.last_index + 1, self"),
        ("entry.command, index)", "entry.command, index + 1)"),
    )
    assert watched.result.verdict is Verdict.PASSED
    assert accusations(watched.history()) == []


def test_an_earlier_log_is_not_told_as_the_present_one(tmp_path):
    stale = "AppendEntriesArgs(1, self._me, prev + 1, self.log.term_at(prev + 1), [], 0)"
    sends = f'if self.next_index and entries: self._call(args.leader_id, "append_entries", {stale}, print)'
    history = run(tmp_path, "TestOldLeader", (STORE, STORE + NEXT_LINE + sends)).history()
    finding = next(contradictions(history))
    assert finding.text.endswith("by then. The request does not fit its last state of term 1")
    assert finding.due == "a request of term 1 should have only values from that term"


def test_an_empty_request_of_a_server_to_itself_says_nothing_of_its_term(tmp_path):
    stands = "self._votes = set()"
    probe = 'self._call(self._me, "request_vote", RequestVoteArgs(0, self._me, 0, 0), print)'
    watched = run(tmp_path, "TestRestart", (stands, f"{stands}; {probe}"))
    assert watched.result.verdict is Verdict.PASSED
    assert accusations(watched.history()) == []
