"""A design that departs from the paper and is safe gets no finding. Its unsafe twin gets one."""

import pytest
from field_runs import raft_of, run_with_fields

from raftkit.invariants.recording.log import Field, State
from raftkit.invariants.rules import logs, saving, snapshots
from raftkit.invariants.violation import Flaw
from raftkit.model import OracleSet, Verdict
from raftkit.support.paths import impls_dir

VOTES, ELECTIONS, SNAPSHOTS = "TestLateMessagesStorm", "TestMinorityStorm", "TestDivergentLogAndSnapshotChaos"
FOLLOWS = "self.role = FOLLOWER  # a candidate"
RESET = "self.match_index = [0] * len(self._peers)"
ONLY_COUNTED = {
    "match_index: list[int] = []": "match_index = [0] * len(peers)",
    "self.match_index[peer] + 1)": "1)",
    "elif prev > self.match_index[peer]:": "else:",
}
"""The match indexes then decide nothing but commits."""
ELECTED_TWICE = {
    "if self.role != LEADER and time.monotonic() >= self._election_at:": (
        "if (self.current_term, self.commit_index) == (1, 1) if self.role == LEADER "
        "else time.monotonic() >= self._election_at:"
    )
}
"""The first leader stands again once its first entry is committed. Its match indexes then equal its commit index."""
NEW_TERM = "self.current_term = term\n            self.voted_for = None"
VOTE_AND_SAVE = "self.voted_for = args.candidate_id\n                self._save()"
SAVES_ITS_ARGUMENTS = {
    "def _save(self, snapshot: bytes | None = None) -> None:": """def _save(self, snapshot=None):
        self._write(self.voted_for, self.log, snapshot)

    def _write(self, vote, kept, snapshot=None):""",
    "self.voted_for, self.log.base_index, self.log.base_term, self.log.encoded": "vote, kept.base_index, kept.base_term, kept.encoded",
}
MATCHES_AS_LENGTHS = {
    "max(self.match_index[peer], index)": "max(self.match_index[peer], index + 1)",
    "self.match_index[peer] + 1)": "self.match_index[peer], 1)",
    "prev > self.match_index[peer]": "prev >= self.match_index[peer]",
}

SAFE = {
    "the new term is saved before the old vote is cleared": (
        "TestPersist22C",
        {NEW_TERM: "self.current_term = term; self._save(); self.voted_for = None"},
    ),
    "vote and log are saved before their fields are set": (
        SNAPSHOTS,
        SAVES_ITS_ARGUMENTS
        | {
            VOTE_AND_SAVE: "self._write(args.candidate_id, self.log)\n                self.voted_for = args.candidate_id",
            "self.log.truncate(index)": "new = Log(self.log.base_index, self.log.base_term, self.log.between(self.log.base_index + 1, index - 1))",
            "self.log.append(entries[index - prev - 1 :])\n                self._save()": """new.append(entries[index - prev - 1 :])
                self._write(self.voted_for, new)
                self.log = new""",
            "self.log = self.log.compacted(index)\n                self._save(snapshot)": """rest = self.log.compacted(index)
                self._write(self.voted_for, rest, snapshot)
                self.log = rest""",
        },
    ),
    "match indexes are reset under the lock, just after the first heartbeats": (
        ELECTIONS,
        {
            RESET: "pass",
            "self._ticker_wakes.notify()  #": f"""for peer in self._others:
                self._send_entries(peer)
            time.sleep(0.0001)
            {RESET}
            self._ticker_wakes.notify()  #""",
        },
    ),
    "a candidate that gives up clears its own vote": (
        VOTES,
        {FOLLOWS: f"if self.role == CANDIDATE:\n            self.voted_for = None\n        {FOLLOWS}"},
    ),
    "the vote is cleared just before the term changes": (
        VOTES,
        {
            NEW_TERM: "self.voted_for = None\n            time.sleep(0.002)\n            self.current_term = term"
        },
    ),
    "a refusal has a term that is not saved": (
        ELECTIONS,
        {"FOLLOWER\n            self._save()": "FOLLOWER", FOLLOWS: f"self._save()\n        {FOLLOWS}"},
    ),
    "match indexes begin at the end of the log": (
        ELECTIONS,
        ONLY_COUNTED | {RESET: "self.match_index = [self.log.last_index] * len(self._peers)"},
    ),
    "a loop sets each match index to the commit index": (
        "TestFailAgree2B",
        ONLY_COUNTED
        | ELECTED_TWICE
        | {
            RESET: """for peer in range(len(self._peers)):
                self.match_index[peer] = self.commit_index"""
        },
    ),
    "the first election makes the list of match indexes, from the commit index": (
        "TestFailAgree2B",
        ONLY_COUNTED
        | ELECTED_TWICE
        | {
            "match_index: list[int] = []": "match_index = []",
            RESET: "self.match_index = [self.commit_index] * len(self._peers)",
        },
    ),
    "match indexes are cut down to the end of the log": (
        ELECTIONS,
        ONLY_COUNTED
        | {RESET: "self.match_index = [min(old, self.log.last_index) for old in self.match_index]"},
    ),
    "each match index has its term beside it, and both are under the servers' ports": (
        ELECTIONS,
        ONLY_COUNTED
        | {
            "match_index = [0] * len(peers)": """match_index = {8000 + peer: 0 for peer in range(len(peers))}
        self.noted_in = dict(self.match_index)""",
            RESET: "pass",
            "self.match_index[peer] = max(self.match_index[peer], index)": """self.match_index[8000 + peer] = index
        self.noted_in[8000 + peer] = self.current_term""",
            "*(self.match_index[peer] for": (
                "*(self.match_index[8000 + peer] * (self.noted_in[8000 + peer] == self.current_term) for"
            ),
        },
    ),
    "each save repeats the old snapshot": (
        SNAPSHOTS,
        {
            "save_raft_state(data)": "save_state_and_snapshot(data, self._persister.read_snapshot())",
            "data: bytes) -> None:\n": "data: bytes) -> None:\n        self._save()\n",
        },
    ),
    "nothing is saved yet": ("TestRejoin2B", {"self._persister.save_raft_state(data)": "pass"}),
}


@pytest.mark.slow
@pytest.mark.parametrize(("test", "edits"), SAFE.values(), ids=SAFE)
def test_a_safe_departure_is_no_finding(test, edits, tmp_path):
    run = run_with_fields(raft_of(edits, tmp_path), test, oracles=OracleSet.LAB)
    check = run.check()
    assert (run.result.verdict, [step.text for step in check.steps], check.left_out) == (
        Verdict.PASSED,
        [],
        "",
    )


@pytest.mark.slow
def test_match_indexes_that_are_lengths_are_skipped(tmp_path):
    edits = MATCHES_AS_LENGTHS | {"*(self.match_index[peer] for": "*(self.match_index[peer] - 1 for"}
    run = run_with_fields(raft_of(edits, tmp_path), "TestRejoin2B", oracles=OracleSet.LAB)
    check = run.check()
    assert (run.result.verdict, check.steps, check.has_skipped) == (Verdict.PASSED, (), True)
    assert "wrong_commits" in check.rules


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "test"),
    [
        ("restores_in_a_thread", "TestPersist12C"),
        ("takes_safe_shortcuts", VOTES),
        ("reuses_its_slots", "TestRejoin2B"),
        ("keeps_unstable_entries", "TestRejoin2B"),
        ("has_flags_for_its_role", "TestRejoin2B"),
        ("writes_ahead", SNAPSHOTS),
        ("cuts_after_it_has_saved", "TestEntriesBehindSnapshotChaos"),
        ("abstains_after_a_restart", "TestPersist12C"),
        ("notes_the_term_of_each_match", ELECTIONS),
        ("matches_from_the_commit_index", ELECTIONS),
    ],
)
def test_a_sound_design_has_no_finding(name, test):
    run = run_with_fields(impls_dir() / "sound" / f"{name}.py", test)
    assert (run.result.verdict, run.mistakes()) == (Verdict.PASSED, [])
    history = run.history()
    assert [*saving.lost_at_restart(history)] == []
    # A place keeps its state. None may have done so before a late start was folded into the first state.
    assert all(mark.state == mark.life.state_at(mark.position) for mark in history.emitted)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mistake", "edits"),
    [
        (
            "not_saved",
            SAVES_ITS_ARGUMENTS
            | {
                VOTE_AND_SAVE: "self._write(self.voted_for, self.log)\n                self.voted_for = args.candidate_id"
            },
        ),
        (
            "not_saved",
            {
                VOTE_AND_SAVE: "self.voted_for = args.candidate_id",
                "self.current_term += 1": "self._persister.read_raft_state()\n        self.current_term += 1",
            },
        ),
        ("vote_cleared", {VOTE_AND_SAVE: f"{VOTE_AND_SAVE}; self.voted_for = None; self._save()"}),
        (
            "committed_without_majority",
            MATCHES_AS_LENGTHS | {"have[(len(have) - 1) // 2]": "min(have[1], self.log.last_index)"},
        ),
    ],
)
def test_an_unsafe_twin_is_a_finding(mistake, edits, tmp_path):
    run = run_with_fields(raft_of(edits, tmp_path), "TestBasicAgree2B", oracles=OracleSet.LAB)
    assert run.mistakes() == [mistake]


@pytest.mark.slow
def test_a_torn_save_whose_copy_has_all_entries_stays_a_suspicion(tmp_path):
    """The log still covers the service's own snapshot. Only a crash at that save, as in the suite `saves`, does harm."""
    edits = {
        "self.log = self.log.compacted(index)\n                self._save(snapshot)": """self.covered = index
                self._save(snapshot)
                self.log = self.log.compacted(self.covered)
                self._save()"""
    }
    run = run_with_fields(raft_of(edits, tmp_path), "TestEntriesBehindSnapshotChaos", oracles=OracleSet.LAB)
    assert any(snapshots.torn_saves(run.history()))
    assert run.mistakes() == []


@pytest.mark.slow
def test_a_deposed_leader_may_cut_its_log_before_it_steps_down(tmp_path):
    edits = {
        "self._observe_term(reply.term)": "if reply.term > self.current_term: return",
        "self._follow(args.term)\n            # Rule 2": "if self.role != LEADER: self._follow(args.term)\n            # Rule 2",
        "self._store(prev, entries)": "self._store(prev, entries); self._follow(args.term)",
        "self._observe_term(args.term)\n": """if self.role == LEADER: return RequestVoteReply(self.current_term, False)
            self._observe_term(args.term)\n""",
    }
    history = run_with_fields(
        raft_of(edits, tmp_path), "TestLateMessagesStorm", oracles=OracleSet.LAB
    ).history()
    assert any(
        each.after.role == "leader" and any(old.lacking_in(new))
        for each, old, new in logs.log_changes(history)
    )
    assert [*logs.wrong_entries(history)] == []


@pytest.mark.slow
def test_a_right_cut_is_not_blamed_for_the_loss_of_a_committed_entry(tmp_path):
    """If the votes cannot be read, this cut is the first step to which a rule objects."""
    edits = {"is_granted = is_free and is_complete": "is_granted = is_free"}
    history = run_with_fields(raft_of(edits, tmp_path), "TestFailAgree2B", oracles=OracleSet.LAB).history()
    wrong = next(logs.wrong_entries(history))
    assert (wrong.may_be_safe, wrong.step.flaw) == (True, Flaw.UNKNOWN)
    assert wrong.text.endswith("So the mistake happened before this deletion")


@pytest.mark.parametrize(("term", "is_lost"), [(None, False), (0, True)])
def test_a_term_that_cannot_be_read_after_a_restart_is_not_a_lost_one(term, is_lost):
    assert any(saving._differences(None, State(term=1, vote=0), State(term=term))) is is_lost


@pytest.mark.slow
def test_a_cleared_vote_that_is_saved_before_the_new_term_is_a_finding(tmp_path):
    edits = {
        NEW_TERM: "self.voted_for = None\n            self._save()\n            self.current_term = term"
    }
    (step,) = run_with_fields(raft_of(edits, tmp_path), "TestRejoin2B").check().steps
    assert step.name == "vote_cleared"
    assert "before it adopted the new term" in step.text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variable", "words", "edits"),
    [
        (Field.MATCH, "the match indexes", {"match_index": "tally", "next_index": "match_index"}),
        (
            Field.VOTE,
            "the vote",
            {
                "self._observe_term(args.term)\n": "is_new = args.term > self.current_term\n            self._observe_term(args.term)\n",
                "args.term == self.current_term and self.voted_for in (None, args.candidate_id)": "is_new",
                FOLLOWS: f"self.voted_for = None\n        {FOLLOWS}",
            },
        ),
    ],
)
def test_a_field_that_only_has_the_name_of_a_variable_is_left_out(variable, words, edits, tmp_path):
    run = run_with_fields(raft_of(edits, tmp_path), "TestRejoin2B")
    history = run.history()
    assert history.layout.found - history.variables == {variable}
    assert run.mistakes() == []
    assert run.check().left_out.endswith(words)


@pytest.mark.slow
@pytest.mark.parametrize(("saved", "steps"), [("self.voted_for", 0), ("None", 3)])
def test_a_save_is_followed_through_a_wrapper(saved, steps, tmp_path):
    edits = {
        "state = (self.current_term, self.voted_for,": f"state = (self.current_term, {saved},",
        "encode(state)\n": "encode(state)\n        self._write(data, snapshot)\n\n    def _write(self, data, snapshot):\n",
    }
    history = run_with_fields(raft_of(edits, tmp_path), "TestBasicAgree2B").history()
    assert len([*saving.unread_by_saves(history)]) == steps


@pytest.mark.slow
@pytest.mark.parametrize(("condition", "is_accused"), [("index < 15", False), ("False", True)])
def test_a_raft_may_decline_some_snapshots(condition, is_accused, tmp_path):
    edits = {"self.log.base_index < index <= self.commit_index": condition}
    history = run_with_fields(raft_of(edits, tmp_path), "TestSnapshotOfOldTermChaos").history()
    assert any(snapshots.due_compactions(history)) == is_accused


@pytest.mark.slow
def test_a_log_whose_start_is_misread_is_not_judged(tmp_path):
    """The only field with a fitting name follows the real start late."""
    edits = {
        "base_index": "floor",
        "self.role = FOLLOWER\n        self._votes": "self.role, self.snapshot_index = FOLLOWER, 0\n        self._votes",
        "        self._is_busy[peer] = True\n": "        self._is_busy[peer], self.snapshot_index = True, self.log.floor\n",
        FOLLOWS: f"self.snapshot_index = self.log.floor\n        {FOLLOWS}",
    }
    check = run_with_fields(raft_of(edits, tmp_path), SNAPSHOTS).check()
    assert check.steps == ()
    assert check.left_out.endswith("the log")


@pytest.mark.slow
def test_state_may_be_restored_in_the_step_that_handles_the_first_request(tmp_path):
    """As in an event loop, no event shows the restored state before it changes again."""
    edits = {
        "        self._restore()\n": "        self._is_restored = False\n",
        "if state := self._persister.read_raft_state():": "is_due, self._is_restored = not self._is_restored, True\n        if is_due and (state := self._persister.read_raft_state()):",
        'receiver."""\n        with self._lock:\n': 'receiver."""\n        with self._lock:\n            self._restore()\n',
        "if args.term < self.current_term:": "self._restore()\n            if args.term < self.current_term:",
        "self.current_term += 1": "self._restore()\n        self.current_term += 1",
    }
    run = run_with_fields(raft_of(edits, tmp_path), "TestPersist12C", oracles=OracleSet.LAB)
    assert (run.result.verdict, run.mistakes()) == (Verdict.PASSED, [])
