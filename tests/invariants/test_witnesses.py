"""A suspicion about a log, a save or a leader is a finding only with a witness, and a missed save fails only so."""

import shutil
from collections import namedtuple
from dataclasses import dataclass
from types import SimpleNamespace

import msgspec
import pytest
from field_runs import raft_of, run_with_fields
from packages import needs_go, results

from raftkit.invariants.check import check_fields
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.log import Field
from raftkit.invariants.rules import logs, snapshots
from raftkit.invariants.witnesses.by_harm import harm_done
from raftkit.model import Failure, OracleSet, Verdict
from raftkit.oracles import ORACLES, Record
from raftkit.runner.instruments import missed_saves
from raftkit.runner.judging import oracle_runner
from raftkit.runner.side_runs import saved_disks
from raftkit.support.paths import impls_dir
from raftkit.trace import Persisted, SnapshotTaken
from raftkit.trace.history import RunHistory
from raftkit.worlds.python._requests import _with_numbers

SOUND = impls_dir() / "sound"
ACCEPTS_ENTRIES_AFTER_A_MISMATCH = {"!= args.prev_log_term:": "!= args.prev_log_term and not entries:"}
slow = pytest.mark.slow


@slow
@pytest.mark.parametrize(
    ("mutant", "test", "witness"),
    [
        ("does_not_save_its_vote", "TestMinorityStorm", "the clone votes for S"),
        ("forgets_its_log", "TestPersist12C", "votes for a candidate that lacks index"),
        ("keeps_a_tail", "TestRejoin2B", "votes for a candidate that lacks index"),
        (ACCEPTS_ENTRIES_AFTER_A_MISMATCH, "TestLateMessagesStorm", "'s messages: at t="),
        ("counts_old_votes", "TestOldVotesChaos", "the replies had granted it"),
    ],
)
def test_a_finding_says_what_its_witness_has_shown(mutant, test, witness, tmp_path):
    (step,) = run_with_fields(raft_of(mutant, tmp_path), test).check().steps
    assert witness in step.witness


@pytest.mark.parametrize("place", [{"index": 5}, {"term": 5}])
def test_harm_as_a_witness_does_not_say_that_the_test_failed(place):
    """A finding shows this sentence below "The course's test passed"."""
    failure = Failure(kind="StateMachineSafetyViolated", summary="", **place)
    step = SimpleNamespace(entries=range(5, 6), led_term=5)
    history = SimpleNamespace(layout=SimpleNamespace(counts_commands=True))
    witness = harm_done(failure, step, history)
    assert ("5" in witness, "test" in witness) == (True, False)


@slow
def test_a_suspicion_without_a_witness_is_no_finding(tmp_path):
    run = run_with_fields(raft_of("keeps_a_tail", tmp_path), "TestRejoin2B")
    assert any(step.is_sure for step in logs.wrong_entries(run.history()))
    assert check_fields(run.recording, run.events, clones=None).steps == ()


@slow
def test_a_rule_on_votes_needs_no_witness(tmp_path):
    run = run_with_fields(raft_of("votes_twice", tmp_path), "TestLateMessagesStorm")
    (step,) = check_fields(run.recording, run.events, clones=None).steps
    assert (step.name, step.witness) == ("voted_twice", "")


@slow
def test_a_copy_clears_a_vote_that_was_saved_before_its_request():
    design = SOUND / "saves_its_vote_ahead.py"
    run = run_with_fields(design, "TestPersist12C", seed=4)
    assert (run.result.verdict, run.result.not_judged, run.mistakes()) == (Verdict.PASSED, (), [])


@slow
def test_without_a_copy_only_a_plain_fact_fails_a_test(tmp_path, monkeypatch):
    for module in (saved_disks, missed_saves):
        monkeypatch.setattr(module, "ask_for_votes", lambda *_: [])
    unclear = run_with_fields(SOUND / "saves_its_vote_ahead.py", "TestPersist12C", seed=4).result
    assert (unclear.verdict, [each.oracles for each in unclear.not_judged]) == (
        Verdict.PASSED,
        [("saved_first",)],
    )
    plain = run_with_fields(raft_of("does_not_save_what_it_is_sent", tmp_path), "TestPersist12C").result
    assert (plain.failure.kind, plain.failure.witness) == ("AnsweredBeforeSaving", "")


@slow
@pytest.mark.parametrize(
    "mutant", ["does_not_save_what_it_is_sent", "does_not_save_its_term", "saves_in_the_background"]
)
def test_a_copy_confirms_a_missed_save(mutant, tmp_path):
    failure = run_with_fields(raft_of(mutant, tmp_path), "TestPersist12C").result.failure
    assert failure.witness.startswith(f"raftkit cloned S{failure.servers[0]}")


def overtaken_by_heartbeats(folder, *, saves_at_once):
    """Entries get a late reply, so a leader commits by the success of a heartbeat. That also makes the follower save."""
    edits = {
        "                self._save()\n                return\n": f"                {saves_at_once} and self._save()\n"
        "                return\n",
        "        reply = self._peers[peer].call(method, args)\n": """        reply = self._peers[peer].call(method, args)
        time.sleep(0.02)
""",
        "    def append_entries(": """    def append_entries(self, args):
        reply = self._append_entries(args)
        if args.entries:
            time.sleep(0.3)
            self._lock_and_save()
        else:
            threading.Timer(0.005, self._lock_and_save).start()
        return reply

    def _lock_and_save(self):
        with self._lock:
            self._save()

    def _append_entries(""",
    }
    return raft_of(edits, folder)


@slow
def test_a_copy_starts_from_the_disk_of_the_heartbeat_that_a_commit_relies_on(tmp_path):
    run = run_with_fields(overtaken_by_heartbeats(tmp_path, saves_at_once=False), "TestPersist12C")
    failure = run.result.failure
    assert (failure.kind, failure.variant) == ("AnsweredBeforeSaving", "entry")
    assert f"votes for a candidate that lacks index {failure.index}" in failure.witness
    later_events = run.events[failure.evidence.promise.line :]
    assert failure.servers[0] in {event.server for event in later_events if type(event) is Persisted}


@slow
def test_a_copy_clears_a_heartbeat_whose_save_was_missed(tmp_path, monkeypatch):
    monkeypatch.setattr(oracle_runner, "ORACLES", {"commit_safety": ORACLES["commit_safety"]})
    monkeypatch.setattr(Record, "saved_since", lambda *_: False)
    raft = overtaken_by_heartbeats(tmp_path, saves_at_once=True)
    result = run_with_fields(raft, "TestPersist12C").result
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())


@slow
def test_a_copy_that_stands_for_election_at_once_clears_nobody(tmp_path):
    edits = {
        "self.role = FOLLOWER\n            self._save()": "self.role = FOLLOWER",
        "args.candidate_id\n                self._save()": "args.candidate_id",
        'until something is."""\n': 'until something is."""\n        self._election_at *= not self.current_term\n',
    }
    results = [
        run_with_fields(raft_of(edits, tmp_path), "TestPersist12C", seed=seed).result for seed in (1, 2, 3)
    ]
    assert [result.verdict for result in results] == [Verdict.FAILED] * 3


@pytest.mark.nightly
@slow
@needs_go
def test_a_copy_of_a_go_server_answers_in_a_suite():
    run = run_with_fields(impls_dir() / "go" / "2022", "TestBasicAgree2B")
    ballot = next(call.request for call in run.history().trace.calls if call.is_ballot)
    requests = [
        {"Term": term, "CandidateId": 2, "LastLogIndex": 0, "LastLogTerm": last}
        for term, last in ((7, 0), (8, 5))
    ]
    replies = run.clones.ask(1, len(run.events), ballot.method, requests)
    assert [(reply["Term"], reply["VoteGranted"]) for reply in replies] == [(7, False), (8, True)]


@dataclass(frozen=True, slots=True)
class Frozen:
    term: int


class Struct(msgspec.Struct, frozen=True):
    term: int


@pytest.mark.parametrize("make", [dict, Frozen, Struct, namedtuple("Named", "term")])
def test_a_request_of_any_form_gets_other_numbers_but_no_new_field(make):
    assert _with_numbers(make(term=1), {"term": 5}) == make(term=5)
    with pytest.raises((KeyError, AttributeError, TypeError, ValueError)):
        _with_numbers(make(term=1), {"epoch": 5})


@slow
@pytest.mark.parametrize(
    "design", ["sends_snapshots_in_append_entries", "sends_entries_with_its_snapshot", "compacts_in_a_thread"]
)
def test_a_safe_way_with_snapshots_is_not_even_suspected(design):
    run = run_with_fields(SOUND / f"{design}.py", "TestSnapshotInstall2D")
    history = run.history()
    assert run.result.verdict is Verdict.PASSED
    assert [
        step.text for rule in (logs.wrong_entries, snapshots.wrong_compactions) for step in rule(history)
    ] == []
    is_skipped = any("log_matching" in each.oracles for each in run.result.not_judged)
    assert is_skipped == (design == "sends_snapshots_in_append_entries")


@slow
def test_an_unused_field_is_not_taken_for_the_start_of_the_log(tmp_path):
    edits = {"        self._is_dead = False\n": "        self._is_dead, self.snapshot_index = False, 0\n"}
    run = run_with_fields(raft_of(edits, tmp_path), "TestSnapshotBasic2D")
    cut = next(line for line, event in enumerate(run.events) if type(event) is SnapshotTaken)
    assert History(run.recording, RunHistory(run.events[: cut + 3])).name(Field.BASE) == "base_index"


@slow
def test_a_cut_in_another_thread_with_an_unknown_start_is_no_deletion(tmp_path):
    edits = {
        "base_index": "floor",
        "    def snapshot(self, index: int, snapshot: bytes) -> None:\n": """    def snapshot(self, index, snapshot):
        threading.Thread(target=self._shorten, args=(index, snapshot), daemon=True).start()

    def _shorten(self, index, snapshot):
""",
    }
    run = run_with_fields(raft_of(edits, tmp_path), "TestSnapshotOfOldTermChaos", oracles=OracleSet.LAB)
    assert [step.text for step in logs.wrong_entries(run.history())] == []


# -- a witness is evidence that no safe Raft can give, and no other finding hides it --

FOLLOWS = "self.role = FOLLOWER  # a candidate"
VOTES = "self.voted_for = args.candidate_id"
CLEARS_VOTE = {FOLLOWS: f"self.voted_for = None\n        {FOLLOWS}"}
SAVES_CLEARED_VOTE = {FOLLOWS: f"self.voted_for = None; self._save()\n        {FOLLOWS}"}
GUARD_IN_A_GLOBAL = {
    "class Raft:\n": "VOTED_IN = [0]\nclass Raft:\n",
    "        self._restore()\n": "        self._restore(); VOTED_IN[0] = self.current_term\n",
    "self.voted_for in (None, args.candidate_id)": "(self.voted_for == args.candidate_id or VOTED_IN[0] < args.term)",
    VOTES: f"{VOTES}; VOTED_IN[0] = args.term",
    "self.voted_for = self._me": "self.voted_for = self._me; VOTED_IN[0] = self.current_term",
}
LOWERS_TERM_ONCE = {
    "self.current_term += 1": "self.current_term += 1\n        if self.current_term == 1:\n"
    "            self.current_term = 2; self._save(); self.current_term = 1",
}
DELETES_AT_HEARTBEAT = {
    "self._store(prev, entries)": "self._store(prev, entries)\n            if prev == 2 and not entries "
    "and self.log.last_index == 2:\n                self.log.truncate(2); self._save()",
}


def findings(edits, folder, test="TestBasicAgree2B"):
    """Return the kind of each finding, and whether it is confirmed."""
    run = run_with_fields(raft_of(edits, folder), test, oracles=OracleSet.LAB)
    return [(step.name, bool(step.witness)) for step in run.check().steps]


@pytest.mark.parametrize("name", ["candidate_id", "who", "leader_id"])
def test_a_clone_votes_again_whatever_the_field_for_the_candidate_is_called(name, tmp_path):
    edits = SAVES_CLEARED_VOTE | {"candidate_id": name}
    assert findings(edits, tmp_path) == [("vote_cleared", True)]


def test_a_vote_with_a_guard_that_no_field_shows_stays_unconfirmed(tmp_path):
    edits = CLEARS_VOTE | GUARD_IN_A_GLOBAL
    assert findings(edits, tmp_path, "TestInitialElection2A") == [("vote_cleared", False)]


def test_an_unconfirmed_step_does_not_hide_a_later_one_of_its_kind(tmp_path):
    """Only from term 2 on does a save have the cleared vote."""
    edits = {FOLLOWS: f"self.voted_for = None\n        if term > 1: self._save()\n        {FOLLOWS}"}
    assert findings(edits, tmp_path, "TestReElection2A") == [("vote_cleared", True)]


def test_an_unconfirmed_step_does_not_hide_a_later_one_of_another_kind(tmp_path):
    edits = LOWERS_TERM_ONCE | DELETES_AT_HEARTBEAT
    assert findings(edits, tmp_path) == [("entry_deleted", True), ("term_went_back", False)]


@pytest.mark.parametrize("has_clones", [True, False])
def test_only_a_clone_confirms_an_unsaved_vote(has_clones, tmp_path):
    """The server may abstain after a restart."""
    edits = {
        f"{VOTES}\n                self._save()": VOTES,
        "self._observe_term(args.term)\n": """is_new = args.term > self.current_term
            self._observe_term(args.term)
            if is_new and args.term == 1:
                return RequestVoteReply(self.current_term, False)
""",
        "        reply = self._peers[peer].call(method, args)\n": """        reply = self._peers[peer].call(method, args)
        if method == "request_vote":
            reply = self._peers[peer].call(method, args)
""",
    }
    run = run_with_fields(raft_of(edits, tmp_path), "TestInitialElection2A", oracles=OracleSet.LAB)
    (step,) = check_fields(run.recording, run.events, run.clones if has_clones else None).steps
    assert (step.name, bool(step.witness)) == ("not_saved", has_clones)


@slow
@pytest.mark.nightly
@pytest.mark.parametrize(("seed", "is_confirmed"), [(1, True), (2, False)], ids=["two grants", "own vote"])
def test_messages_confirm_two_votes_that_both_count(seed, is_confirmed, tmp_path):
    """A candidate that has lost has not used its own vote."""
    raft = raft_of("votes_twice", tmp_path)
    (step,) = run_with_fields(raft, "TestLateMessagesStorm", seed, oracles=OracleSet.LAB).check().steps
    assert (step.name, bool(step.witness)) == ("voted_twice", is_confirmed)


@slow
@pytest.mark.nightly
def test_messages_confirm_a_vote_for_an_outdated_log(tmp_path):
    edits = {"is_granted = is_free and is_complete": "is_granted = is_free"}
    assert findings(edits, tmp_path, "TestFailAgree2B") == [("voted_for_outdated_log", True)]


@slow
@pytest.mark.nightly
def test_an_accepted_heartbeat_confirms_nothing(tmp_path):
    found = findings("checks_no_term_at_prev", tmp_path, "TestRejoin2B")
    assert found == [("accepted_on_another_log", False)]


@slow
@pytest.mark.nightly
@needs_go
def test_a_clone_of_a_go_server_is_asked_in_its_own_names(tmp_path):
    package = shutil.copytree(impls_dir() / "go" / "2022", tmp_path / "lab") / "src" / "raft"
    edits = {
        "CandidateId": "Who",
        "VoteGranted": "Yes",
        "rf.role = leader": "rf.role = leader\nrf.votedFor = -1\nrf.persist()",
    }
    source = (package / "election.go").read_text()
    for old, new in edits.items():
        assert old in source
        source = source.replace(old, new)
    (package / "election.go").write_text(source)

    (step,) = run_with_fields(package, "TestInitialElection2A").check().steps
    assert (step.name, bool(step.witness)) == ("vote_cleared", True)
    checked = results(package, "TestInitialElection2A", "--oracles", "all", "--seed", "1", "-j", "1")
    failure = checked["TestInitialElection2A"]["failure"]
    assert (failure["variant"], bool(failure["witness"])) == ("vote_cleared", True)
