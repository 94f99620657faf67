"""A server asks for votes after another candidate's request was delivered to it, and also grants that request.

The messages are the same whether it has voted twice or only has a late thread, so a copy of it must decide.
"""

from pathlib import Path

import pytest

from raftkit.model import Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.side_runs import restart_check
from raftkit.suite import suites_dir
from raftkit.support.paths import impls_dir

RAFT = """
import time

from reference_raft import FOLLOWER, RequestVoteArgs, RequestVoteReply
from reference_raft import Raft as Reference


class Raft(Reference):
    def _ask_in_vain(self, peer):
        # Every log is ahead of this one, so the request wins no vote, and the first election goes on undisturbed.
        self._call(peer, "request_vote", RequestVoteArgs(self.current_term, self._me, -1, -1), lambda *_: None)

    def _stand_in(self, term):
        self.current_term = term
        self.voted_for = self._me
        self._save()
        self._postpone_election()

    def request_vote(self, args):
        if args.last_log_term < 0:
            return RequestVoteReply(self.current_term, False)
        with self._lock:
            is_new_term = args.term > self.current_term
        {before}
        if {forgets_own_vote}:
            with self._lock:
                if self.voted_for == self._me:
                    self.voted_for = None
                    self.role = FOLLOWER
        reply = super().request_vote(args)
        {after}
        return reply
"""
STANDS = """if is_new_term:
            with self._lock:
                self._stand_in(args.term)
                self._ask_in_vain(args.candidate_id)
            time.sleep(0.005)"""
STANDS_AND_REFUSES_ONCE = f"""{STANDS}
            return RequestVoteReply(args.term, False)"""
ASKS_BEFORE_REPLY = """with self._lock:
            self._ask_in_vain(args.candidate_id)
        time.sleep(0.005)"""
ASKS_AFTER_REPLY = """with self._lock:
            self._ask_in_vain(args.candidate_id)"""


def run(folder: Path, *, votes_twice: bool, before: str = "", after: str = "") -> Result:
    (folder / "reference_raft.py").write_text((impls_dir() / "reference/raft.py").read_text())
    (folder / "raft.py").write_text(RAFT.format(before=before, after=after, forgets_own_vote=votes_twice))
    request = RunRequest(
        suite=str(suites_dir() / "2A.yaml"),
        test="TestInitialElection2A",
        implementation=str(folder / "raft.py"),
        seed=1,
        limits=Limits(),
        trace_file=str(folder / "trace.jsonl"),
    )
    return run_and_explain(request)


@pytest.mark.parametrize(
    "design",
    [
        pytest.param({"before": STANDS}, id="it-stands-before-the-handler-runs"),
        pytest.param({"before": STANDS_AND_REFUSES_ONCE}, id="its-disk-has-the-term-when-it-is-asked-again"),
        pytest.param({"after": ASKS_AFTER_REPLY}, id="its-request-leaves-after-its-reply"),
    ],
)
def test_a_candidate_that_votes_for_another_fails(tmp_path, design):
    failure = run(tmp_path, votes_twice=True, **design).failure
    assert failure is not None
    assert failure.kind == "VotedTwice"
    assert failure.witness
    assert failure.explanation.cause == "voted_twice"


@pytest.mark.parametrize("asks", [ASKS_BEFORE_REPLY, ASKS_AFTER_REPLY], ids=["before-reply", "after-reply"])
def test_a_follower_with_a_late_request_passes_with_a_remark_that_has_only_facts(tmp_path, asks):
    result = run(tmp_path, votes_twice=False, after=asks)
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())
    (warning,) = result.remarks
    assert warning.kind == "AskedAfterVoting"
    assert "learned" not in warning.observed
    assert "candidate" not in warning.observed


def test_the_check_is_skipped_if_the_copy_never_becomes_a_candidate(tmp_path, monkeypatch):
    monkeypatch.setattr(restart_check, "votes_as_candidate", lambda *_: None)
    result = run(tmp_path, votes_twice=True, before=STANDS)
    assert result.verdict is Verdict.PASSED
    assert [skipped.oracles for skipped in result.not_judged] == [("one_vote",)]
