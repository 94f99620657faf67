"""A state invariant rests only on conventions that the run has confirmed. Otherwise it counts as skipped."""

import pytest
from field_runs import default_tests, raft_of, run_with_fields

from raftkit.invariants.recording.records import Changed, Turn
from raftkit.invariants.recording.replay import first_server_id
from raftkit.model import Limits, OracleSet, Verdict, skipped_checks_of
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain

FOLLOWS = "self.role = FOLLOWER  # a candidate"
CLEARS_VOTE = {FOLLOWS: f"self.voted_for = None\n        {FOLLOWS}"}
GUARDS_VOTE = {
    "self._observe_term(args.term)\n": "is_new = args.term > self.current_term\n            self._observe_term(args.term)\n",
    "is_free = args.term == self.current_term and": "is_free = is_new and",
}
HAS_VOTED_TERM = {
    "        self._restore()\n": "        self._restore()\n        self.voted_term = self.current_term\n",
    "self.voted_for in (None, args.candidate_id)": "(self.voted_term < args.term or self.voted_for == args.candidate_id)",
    "self.voted_for = args.candidate_id": "self.voted_for, self.voted_term = args.candidate_id, args.term",
    "self.voted_for = self._me": "self.voted_for, self.voted_term = self._me, self.current_term",
}
NEVER_SAVES = {"self._persister.save_raft_state(data)": "pass"}
FIXED_LEADER = {
    "        self._restore()\n": """        self._restore()
        if self.current_term == 0:
            self.current_term, self.voted_for = 1, 0
            self._save()
            self._is_appointed = me == 0
""",
    "if self.role != LEADER and time.monotonic() >= self._election_at:": """if self.__dict__.pop("_is_appointed", False):
                    self.role = CANDIDATE
                    for peer in range(len(self._peers)):
                        self._count_vote(peer)
                elif self.role != LEADER and time.monotonic() >= self._election_at:""",
}
COMMIT_AS_LENGTH = {
    "class Raft:\n": """class Raft:
    commit_index = property(
        lambda self: self.commit_length - 1, lambda self, index: setattr(self, "commit_length", index + 1)
    )
"""
}
MATCH_TOO_HIGH = {"max(self.match_index[peer], index)": "self.log.last_index"}


def slots_named(key):
    """Return the edits by which the slot of each server has another key."""
    return {
        "match_index: list[int] = []": "match_index = {}",
        "self.match_index = [0] * len(self._peers)": f"self.match_index = {{{key}: 0 for peer in self._others}}",
        "match_index[peer]": f"match_index[{key}]",
    }


@pytest.mark.slow
@pytest.mark.parametrize(
    ("test", "edits", "mistakes", "has_skipped"),
    [
        pytest.param("TestRejoin2B", {}, [], False, id="the reference"),
        pytest.param("TestRejoin2B", CLEARS_VOTE, ["vote_cleared"], False, id="a cleared vote"),
        pytest.param(
            "TestBasicAgree2B", CLEARS_VOTE | GUARDS_VOTE, [], False, id="a cleared vote with a guard"
        ),
        pytest.param("TestBasicAgree2B", CLEARS_VOTE | NEVER_SAVES, ["vote_cleared"], False, id="no save"),
        pytest.param(
            "TestReElection2A", CLEARS_VOTE | GUARDS_VOTE, [], True, id="no save, and later terms only"
        ),
        pytest.param(
            "TestReElection2A", CLEARS_VOTE | HAS_VOTED_TERM, [], True, id="no save, and a term of the vote"
        ),
        pytest.param("TestRejoin2B", FIXED_LEADER, [], True, id="a fixed first leader"),
        pytest.param("TestRejoin2B", COMMIT_AS_LENGTH, [], True, id="a commit length"),
        pytest.param("TestRejoin2B", slots_named("peer + 1"), [], False, id="slots from 1"),
        pytest.param("TestRejoin2B", slots_named("(peer + 1) % 3"), [], True, id="rotated slots"),
        pytest.param("TestRejoin2B", slots_named("str(peer)"), [], True, id="slots by name"),
    ],
)
def test_a_convention_decides_between_a_finding_and_a_skipped_check(
    tmp_path, test, edits, mistakes, has_skipped
):
    run = run_with_fields(raft_of(edits, tmp_path), test, oracles=OracleSet.LAB)
    check = run.check()
    assert run.result.verdict is Verdict.PASSED
    assert ([step.name for step in check.steps], check.has_skipped) == (mistakes, has_skipped), check.left_out
    assert bool(check.left_out) == has_skipped


@pytest.mark.slow
def test_a_wrong_match_index_is_found_under_the_key_that_the_source_has(tmp_path):
    raft = raft_of(MATCH_TOO_HIGH | slots_named("peer + 8000"), tmp_path)
    (step,) = run_with_fields(raft, "TestConcurrentStarts2B", oracles=OracleSet.LAB).check().steps
    assert step.name == "wrong_match"
    assert "match_index[800" in step.text


@pytest.mark.parametrize(
    ("owner", "keys", "first_id"),
    [
        (0, [0, 1, 2], 0),
        (0, [1, 2], 0),
        (2, [0, 1], 0),
        (0, [0, 1], 0),  # a list of the other servers
        (0, [1, 2, 3], 1),
        (0, [2, 3], 1),
        (2, [1, 2], 1),
        (1, [8000, 8002], 8000),
        (1, [1], 0),
    ],
)
def test_the_keys_of_the_slots_suggest_the_first_server_id(owner, keys, first_id):
    records = [(1, Turn(owner, 1, 0, 0), Changed("match_index", dict.fromkeys(keys, 0), ()))]
    assert first_server_id(records, servers=3) == first_id


@pytest.mark.slow
@pytest.mark.parametrize(
    ("raft", "kind", "skipped"),
    [(FIXED_LEADER, None, {"elected"}), ("appoints_itself", "ElectedWithoutMajority", set())],
)
def test_a_first_leader_without_an_election_fails_only_if_another_server_stands_in_its_term(
    tmp_path, raft, kind, skipped
):
    suite = default_tests()["TestReElection2A"].suite
    request = RunRequest(
        suite=suite,
        test="TestReElection2A",
        implementation=str(raft_of(raft, tmp_path)),
        seed=1,
        limits=Limits(),
    )
    result = run_and_explain(request)
    assert (result.failure and result.failure.kind, skipped_checks_of(result.not_judged)) == (kind, skipped)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("raft", "verdict"),
    [
        (FIXED_LEADER, Verdict.PASSED),
        ("appoints_itself", Verdict.VACUOUS),
        pytest.param(
            FIXED_LEADER | {"reply.vote_granted:": "False:"}, Verdict.VACUOUS, marks=pytest.mark.nightly
        ),
    ],
)
def test_only_a_safe_fixed_leader_counts_as_elected(tmp_path, raft, verdict):
    test = default_tests()["TestInitialElection2A"]
    implementation = str(raft_of(raft, tmp_path))
    request = RunRequest(
        suite=test.suite, test=test.id, implementation=implementation, seed=1, limits=Limits()
    )
    assert run_and_explain(request).verdict is verdict


@pytest.mark.nightly
def test_a_fixed_leader_of_two_counts_as_elected_although_the_other_cannot_win(tmp_path):
    suite = tmp_path / "two.yaml"
    suite.write_text(
        "part: own\ntests:\n  TestTwo: {servers: 2, must_happen: [leader_elected], steps: [check_one_leader]}\n"
    )
    implementation = str(raft_of(FIXED_LEADER, tmp_path))
    request = RunRequest(
        suite=str(suite), test="TestTwo", implementation=implementation, seed=1, limits=Limits()
    )
    assert run_and_explain(request).verdict is Verdict.PASSED


@pytest.mark.nightly
def test_a_chaos_test_without_an_election_passes_with_a_fixed_leader(tmp_path):
    test, implementation = default_tests()["TestSwarm3"], str(raft_of(FIXED_LEADER, tmp_path))
    request = RunRequest(
        suite=test.suite, test=test.id, implementation=implementation, seed=1, limits=Limits()
    )
    assert run_and_explain(request).verdict is Verdict.PASSED


@pytest.mark.slow
@pytest.mark.parametrize(("code", "is_failure"), [("0", True), ("time.monotonic_ns() // 1000 % 999", False)])
def test_a_clone_whose_reply_has_an_unconfirmed_form_counts_as_a_skipped_check(tmp_path, code, is_failure):
    edits = {
        "    vote_granted: bool": "    vote_granted: bool\n    code: int",
        "RequestVoteReply(self.current_term, is_granted)": f"RequestVoteReply(self.current_term, is_granted, {code})",
        "state = (self.current_term, self.voted_for,": "state = (self.current_term, None,",
    }
    suite = default_tests()["TestPersist12C"].suite
    request = RunRequest(
        suite=suite,
        test="TestPersist12C",
        implementation=str(raft_of(edits, tmp_path)),
        seed=1,
        limits=Limits(),
    )
    result = run_and_explain(request)
    assert result.verdict.is_failure == is_failure
    assert ("saved_first" in skipped_checks_of(result.not_judged)) != is_failure


@pytest.mark.slow
@pytest.mark.parametrize(("edits", "is_suspected"), [(CLEARS_VOTE | HAS_VOTED_TERM, True), ({}, False)])
def test_only_a_skip_at_an_apparent_violation_is_a_suspicion(tmp_path, edits, is_suspected):
    check = run_with_fields(raft_of(edits, tmp_path), "TestReElection2A", oracles=OracleSet.LAB).check()
    assert bool(check.suspicions) is is_suspected
