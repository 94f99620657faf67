"""The scenarios that ``raftkit test`` runs by default, and the variants of scenarios for other designs."""

from pathlib import Path

import pytest

from raftkit.commands.default_scenarios import DEFAULT_SCENARIOS
from raftkit.model import USUAL_MODE, Limits, Result, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import find_tests, suites_dir

IMPLS = Path(__file__).parents[3] / "impls"
TESTS = {test.id: test for test in find_tests(["2B", "2C", "chaos", "saves"], suites_dir=suites_dir())}
DEFAULT = {test.id: test for test in find_tests(DEFAULT_SCENARIOS, suites_dir=suites_dir())}
PRE_VOTE = IMPLS / "sound/stands_only_if_it_can_win.py"


def run(test: str, implementation: Path, folder: Path, seed: int = 1, mode: RunMode = USUAL_MODE) -> Result:
    return run_and_explain(
        RunRequest(
            suite=str(Path(TESTS[test].suite).absolute()),
            test=test,
            implementation=str(implementation),
            seed=seed,
            limits=Limits(),
            mode=mode,
            trace_file=str(folder / "trace.jsonl"),
        )
    )


def variant(folder: Path, base: Path, code: str) -> Path:
    """A Raft that derives from another one, which it knows as ``Base``."""
    (folder / "reference.py").write_text((IMPLS / "reference/raft.py").read_text())
    (folder / "base.py").write_text(base.read_text())
    (folder / "mine.py").write_text(f"from base import Raft as Base\n\nclass Raft(Base):{code}")
    return folder / "mine.py"


@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize(
    ("mutant", "test", "kind", "cause"),
    [
        (
            "believes_old_replies",
            "TestOldRepliesChaos",
            "CommittedWithoutMajority",
            "an acknowledgement of term",
        ),
        (
            "saves_its_vote_in_two_steps",
            "TestCrashWhileVotingChaos",
            "VotedForOutdatedLog",
            "It restarted at",
        ),
        ("clears_its_vote_for_a_pre_vote", "TestVoteKeptWithPreVoteChaos", "VotedTwice", "began a PreVote"),
        ("takes_the_term_of_a_snapshot", "TestSnapshotOfOldTermChaos", "TermWentBack", "got a snapshot"),
        ("counts_old_votes", "TestOldVotesChaos", "ElectedWithoutMajority", "term"),
    ],
)
@pytest.mark.slow
def test_a_default_scenario_convicts_and_names_the_cause(tmp_path, mutant, test, kind, cause, seed) -> None:
    assert test in DEFAULT
    failure = run(test, IMPLS / f"mutants/{mutant}.py", tmp_path, seed).failure
    assert failure is not None
    assert failure.kind == kind
    assert failure.explanation is not None
    assert cause in failure.explanation.broken_by


@pytest.mark.slow
def test_a_log_that_is_cut_without_a_saved_snapshot_is_convicted(tmp_path: Path) -> None:
    mutant = IMPLS / "mutants/cuts_its_log_without_a_saved_snapshot.py"
    failure = run("TestSnapshotNotSavedChaos", mutant, tmp_path).failure
    assert failure is not None
    assert failure.explanation is not None
    assert "which it never saved" in failure.explanation.broken_by
    assert "a save failed with an OSError" in failure.explanation.broken_by


@pytest.mark.parametrize(
    ("mutant", "test", "cause"),
    [
        ("compares_lengths_first", "TestRejoin2B", "which has a log that ends at index 5 of term 1"),
        ("forgets_its_log", "TestPersist22C", "It restarted at"),
        (
            "takes_a_compacted_log_for_an_empty_one",
            "TestEmptyLogAfterRestartChaos",
            "which has an empty log",
        ),
    ],
)
def test_a_vote_for_an_outdated_log_has_its_cause(tmp_path: Path, mutant: str, test: str, cause: str) -> None:
    failure = run(test, IMPLS / f"mutants/{mutant}.py", tmp_path).failure
    assert failure is not None
    assert failure.kind == "VotedForOutdatedLog"
    assert failure.explanation is not None
    assert cause in failure.explanation.broken_by


def test_no_default_scenario_fails_a_raft_for_wrong_clocks() -> None:
    """The one with a fast clock checks nothing after it has set that clock."""
    (only,) = [test for test in DEFAULT.values() if "clock" in test.step_names]
    names = [step.name for step in only.all_steps]
    assert set(names[names.index("clock") + 1 :]) == {
        "disconnect",
        "connect",
        "let",
        "repeat",
        "if",
        "sleep",
        "remark",
    }


@pytest.mark.slow
@pytest.mark.parametrize("when", ["True", "args.term > term", "False"])
def test_a_timer_that_begins_anew_at_a_refused_vote_is_a_remark(tmp_path: Path, when: str) -> None:
    code = f"""
    def request_vote(self, args):
        term, reply = self.current_term, super().request_vote(args)
        with self._lock:
            if {when}:
                self._postpone_election()
        return reply
    """
    result = run("TestRefusedVotesChaos", variant(tmp_path, IMPLS / "reference/raft.py", code), tmp_path)
    assert result.verdict is Verdict.PASSED, result.reason
    assert ["refuse one" in warning.advice for warning in result.remarks] == [True] * (when != "False")


@pytest.mark.slow
def test_a_timer_that_a_deposed_leader_restarts_is_convicted() -> None:
    test, mutant = DEFAULT["TestDeposedLeaderChaos"], IMPLS / "mutants/waits_for_old_leaders.py"
    request = RunRequest(
        suite=test.suite, test=test.id, implementation=str(mutant), seed=1, limits=Limits(), mode=USUAL_MODE
    )
    failure = run_and_explain(request).failure
    assert failure is not None
    assert failure.kind == "MajorityStandsStill"


@pytest.mark.slow
def test_a_timer_that_refused_votes_restart_is_not_blamed_on_a_deposed_leader(tmp_path: Path) -> None:
    """The lab's tests accept this habit. With timeouts that never change, it can fail TestOldLeaderChaos."""
    code = """
    def _postpone_election(self):
        self._election_at = __import__("time").monotonic() + 0.4 + 0.07 * self._me

    def request_vote(self, args):
        with self._lock:
            self._postpone_election()
        return super().request_vote(args)
    """
    result = run("TestDeposedLeaderChaos", variant(tmp_path, IMPLS / "reference/raft.py", code), tmp_path)
    assert result.verdict is Verdict.PASSED, result.reason


@pytest.mark.nightly
@pytest.mark.parametrize("test", [*DEFAULT, "TestNewTermInReplyChaos"])
def test_a_raft_with_pre_vote_passes(tmp_path: Path, test: str) -> None:
    result = run(test, PRE_VOTE, tmp_path)
    assert result.verdict is Verdict.PASSED, result.reason


@pytest.mark.slow
def test_a_leader_with_pre_vote_must_keep_its_vote_when_it_steps_down(tmp_path: Path) -> None:
    """TestLostQuorumChaos is not applicable to it."""
    code = """
    def _postpone_election(self):
        if self.role == "follower" and self.voted_for == self._me and len(self._votes) > 1:
            self.voted_for = None
        super()._postpone_election()
    """
    failure = run("TestVoteKeptWithPreVoteChaos", variant(tmp_path, PRE_VOTE, code), tmp_path).failure
    assert failure is not None
    assert failure.kind == "VotedTwice"


def test_a_leader_with_pre_vote_must_read_the_terms_of_replies(tmp_path: Path) -> None:
    code = """
    def _run_call(self, peer, method, args, on_reply):
        reply = self._peers[peer].call(method, args)
        with self._lock:
            if self.current_term == args.term and not self._is_dead:
                on_reply(peer, args, reply)
    """
    result = run("TestNewTermInReplyChaos", variant(tmp_path, PRE_VOTE, code), tmp_path)
    assert "a leader stays in its term" in result.reason


@pytest.mark.slow
@pytest.mark.parametrize(("counts_old_terms", "kind"), [(True, "CommittedOldTerm"), (False, None)])
def test_a_leader_with_an_entry_of_its_own_must_not_commit_by_counting(
    tmp_path, counts_old_terms, kind
) -> None:
    """TestFigure8Chaos is not applicable to it. It sends at most ten entries in a message."""
    code = f"""
    def _call(self, peer, method, args, on_reply):
        if method == "append_entries":
            del args.entries[10:]
            self.next_index[peer] = args.prev_log_index + len(args.entries) + 1
        super()._call(peer, method, args, on_reply)

    def _advance_commit_index(self):
        index = max(self.match_index[peer] for peer in self._others)
        if {counts_old_terms} and index > self.commit_index:
            self._commit(index)
        super()._advance_commit_index()
    """
    base = IMPLS.parent / "tests/end_to_end/sound/numbers_commands_alone.py"
    failure = run("TestFigure8WithOwnEntryChaos", variant(tmp_path, base, code), tmp_path).failure
    assert (failure and failure.kind) == kind


@pytest.mark.slow
def test_a_raft_that_transfers_leadership_is_tested_on_slow_repairs(tmp_path: Path) -> None:
    result = run("TestSlowRepairAfterTransferChaos", IMPLS / "sound/hands_over_its_office.py", tmp_path)
    assert result.verdict is Verdict.PASSED, result.reason
