"""A real violation of a state invariant is the cause only if the recorded data leads from it to this very failure."""

from pathlib import Path

import pytest
from watching import accusations, edited, watch

from raftkit.explain.instrumented import blame
from raftkit.explain.instrumented.chain import _damage
from raftkit.explain.instrumented.chain._reads import Part
from raftkit.invariants.recording.field_validation import Doubt
from raftkit.invariants.recording.incarnation import END
from raftkit.invariants.recording.log import Field
from raftkit.invariants.rules.requests import wrong_request
from raftkit.model import OracleSet, remedies

pytestmark = pytest.mark.slow

SUITE = """
part: unrelated
tests:
  TestFiveServers:
    servers: 5
    steps:
      - agree: {command: 1, servers: all, retry: true}
      - agree: {command: 2, servers: all, retry: true}
  TestTwoCandidates:
    servers: 5
    steps:
      - cut: {from: [0, 1], to: [2, 3, 4]}
      - sleep: 400ms
      - check_one_leader
"""
NOTES_MATCH = "self.match_index[peer] = max(self.match_index[peer], index)"
SENDS_FROM_START = ("self.match_index[peer] + 1)", "1)")
COMMITS_ALONE = ("have[(len(have) - 1) // 2]", "self.log.last_index if self.commit_index else have[2]")
TWO_CANDIDATES = ("random.uniform(*ELECTION_TIMEOUT_SECONDS)", "0.3 if self._me in (0, 2) else 9")


def high_matches(followers: int) -> tuple[str, str]:
    return NOTES_MATCH, f"self.match_index[peer] = index + (peer in self._others[:{followers}] and index > 0)"


def watch_own(folder: Path, test: str, *edits: tuple[str, str], **mode: OracleSet):
    (folder / "unrelated.yaml").write_text(SUITE)
    return watch(edited(folder, *edits), f"{folder}/unrelated::{test}", folder, **mode)


def test_a_high_match_index_that_makes_no_majority_does_not_explain_a_commit(tmp_path: Path) -> None:
    run = watch_own(tmp_path, "TestFiveServers", high_matches(1), SENDS_FROM_START, COMMITS_ALONE)
    told = run.blamed().explanation
    assert (told.cause, told.is_proved) == ("committed_without_majority", True)
    assert [each.cause for each in told.findings] == ["wrong_match"]


def test_high_match_indexes_that_make_a_majority_are_the_cause_unless_their_reading_is_in_doubt(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    in_own_log = (
        "if index > self.commit_index and",
        "if self.commit_index < index <= self.log.last_index and",
    )
    run = watch_own(tmp_path, "TestFiveServers", high_matches(2), SENDS_FROM_START, in_own_log)
    told = run.blamed().explanation
    assert (told.cause, told.is_proved) == ("wrong_match", True)

    monkeypatch.setattr(blame, "find_doubts", lambda _: {Field.MATCH: Doubt(since=0, contradicted=END)})
    failure = run.blamed()
    assert (failure.explanation.cause, failure.code.is_hint) == ("committed_without_majority", True)
    assert "match_index" in failure.explanation.added_hint


def test_a_voter_with_one_vote_does_not_explain_two_leaders(tmp_path: Path) -> None:
    keeps_its_term = (
        "            self._observe_term(args.term)\n",
        "            if self._me == 3:\n                return RequestVoteReply(args.term, True)\n"
        "            self._observe_term(args.term)\n",
    )
    two_votes_win = ("2 * len(self._votes) > len(self._peers)", "len(self._votes) == 2")
    run = watch_own(
        tmp_path, "TestTwoCandidates", TWO_CANDIDATES, keeps_its_term, two_votes_win, oracles=OracleSet.LAB
    )
    assert any(text.startswith("TERM_IGNORED: S3") for text in accusations(run.history()))
    failure = run.blamed()
    assert (failure.kind, failure.explanation.cause) == ("ElectionSafetyViolated", "elected_without_majority")


def test_a_wrong_commit_index_in_a_request_spoils_no_log(tmp_path: Path) -> None:
    raft = edited(tmp_path, ("entries, self.commit_index)", "entries, last)"))
    history = watch(raft, "TestAgree", tmp_path, oracles=OracleSet.LAB).history()
    spoiled = {
        each.value.part for wrong in wrong_request(history) for each in _damage.damage_of(history, wrong)
    }
    assert spoiled == {Part.COMMIT}


def test_a_request_is_not_blamed_for_a_commit_index_that_falls_before_it_leaves(tmp_path: Path) -> None:
    falls = ("            self._advance_commit_index()  # here", "            self.commit_index = 0  # here")
    history = watch(edited(tmp_path, falls), "TestAgree", tmp_path).history()
    assert any(
        place.sent and (place.sent.leader_commit or 0) > place.state.commit for place in history.emitted
    )
    assert [*wrong_request(history)] == []


def test_a_cut_for_an_old_leader_gets_the_advice_to_refuse_that_leader(tmp_path: Path) -> None:
    obeys = ("if args.term < self.current_term:", "if False:")
    echoes_term = ("(self.current_term, success=True)", "(args.term, success=True)")
    run = watch(edited(tmp_path, obeys, echoes_term), "TestOldLeader", tmp_path, oracles=OracleSet.LAB)
    failure = run.blamed()
    assert (failure.explanation.cause, failure.advice) == ("entry_deleted", remedies.REFUSE_OLD_TERM)
