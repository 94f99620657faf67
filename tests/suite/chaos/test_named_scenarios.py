"""The scenarios of ``suites/chaos``: sound implementations come through, and for some, who does not."""

from pathlib import Path

import pytest

from raftkit.model import Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import Test, find_tests, suites_dir

pytestmark = pytest.mark.slow

IMPLS = Path(__file__).parents[3] / "impls"
POLLING = Path(__file__).with_name("polls_its_timers.py")
SCENARIOS = {test.id: test for test in find_tests(["chaos"], suites_dir=suites_dir())}

SLOW = """
import time
import reference


class Raft(reference.Raft):
    def __init__(self, *args):
        time.sleep(0.1)
        super().__init__(*args)
"""

COMMITTED_EARLY = """
part: mine
tests:
  TestEarly:
    servers: 3
    steps:
      - agree: {command: 7, servers: all, retry: true}
      - sleep: 2s
      - check_not_committed: {index: 1, unless: term_opened}
"""

CONVICTED = [
    ("commits_old_terms_by_counting", "TestFigure8Chaos", "CommittedOldTerm"),
    ("takes_a_compacted_log_for_an_empty_one", "TestEmptyLogChaos", "VotedForOutdatedLog"),
    ("rounds_the_majority_down", "TestFourServersChaos", "ElectedWithoutMajority"),
    ("saves_in_two_steps", "TestCrashBetweenTwoSavesChaos", "AppliedOutOfOrder"),
    ("truncates_always", "TestOvertakenEntriesChaos", "AcknowledgedEntryLost"),
    ("ignores_its_disk", "TestBadDisksChaos", "AnsweredBeforeSaving"),
    ("takes_an_old_snapshot", "TestLateSnapshotsChaos", "SnapshotWentBack"),
    ("waits_twice_as_long", "TestSilenceChaos", "NoLeader"),
    ("ignores_terms_in_replies", "TestMuteServerChaos", "AgreementFailed"),
    ("ends_when_it_is_late", "TestLongFreezeChaos", "NotCaughtUp"),
    ("believes_old_replies", "TestOldAcknowledgementChaos", "CommittedWithoutMajority"),
    ("drops_what_follows_a_snapshot", "TestEntriesBehindSnapshotChaos", "AcknowledgedEntryLost"),
    ("stays_a_candidate", "TestLostElectionChaos", "CheckFailed"),
    ("retries_at_once", "TestUnheardFollowerChaos", "CheckFailed"),
]
"""Who is wrong, where that shows with the first seed, and as what."""


def run(test: Test, implementation: str, seed: int = 1) -> Result:
    """One run, of an implementation by its path below ``impls``."""
    return run_and_explain(
        RunRequest(
            suite=str(Path(test.suite).absolute()),
            test=test.id,
            implementation=str(IMPLS / implementation),
            seed=seed,
            limits=Limits(),
        )
    )


@pytest.mark.parametrize("test", SCENARIOS)
@pytest.mark.sweep(by=[lambda test: SCENARIOS[test].suite, lambda test: SCENARIOS[test].servers])
def test_a_sound_implementation_comes_through_and_is_struck(test: str) -> None:
    """A pass counts: every fault bit, and what the scenario is about happened."""
    result = run(SCENARIOS[test], "reference")
    assert (result.verdict, result.remarks) == (Verdict.PASSED, ()), result.reason


def test_servers_may_take_their_time_to_start(tmp_path: Path) -> None:
    """A library reads its files first."""
    (tmp_path / "reference.py").write_text((IMPLS / "reference/raft.py").read_text())
    (tmp_path / "raft.py").write_text(SLOW)
    result = run(SCENARIOS["TestSplitVotesChaos"], str(tmp_path))
    assert result.verdict is Verdict.PASSED, result.reason


@pytest.mark.parametrize(
    ("heartbeat", "timeouts"), [(0.05, (0.15, 0.3)), (0.1, (0.25, 0.4)), (0.15, (1.0, 1.5))]
)
@pytest.mark.parametrize("test", ["TestSlowRepairChaos", "TestLostHeartbeatChaos"])
def test_other_timeouts_than_the_references_pass(tmp_path: Path, test, heartbeat, timeouts) -> None:
    """The paper's own are the first."""
    settings = f"HEARTBEAT_SECONDS, ELECTION_TIMEOUT_SECONDS = {heartbeat}, {timeouts}\n"
    (tmp_path / "raft.py").write_text((IMPLS / "reference/raft.py").read_text() + settings)
    result = run(SCENARIOS[test], str(tmp_path))
    assert result.verdict is Verdict.PASSED, result.reason
    assert not any("lost heartbeat" in warning.summary for warning in result.remarks)


@pytest.mark.parametrize(
    ("heartbeat", "timeouts", "test"),
    [
        (0.2, (0.7, 1.0), "TestBurstChaos"),
        (0.2, (0.7, 1.0), "TestTwoSnapshotsChaos"),
        (0.2, (1.0, 2.0), "TestLateAcknowledgementsChaos"),
        (0.2, (1.0, 2.0), "TestLostQuorumChaos"),
    ],
)
def test_a_raft_that_polls_passes_with_slow_heartbeats(tmp_path: Path, heartbeat, timeouts, test) -> None:
    """A scenario must not count on the reference's speed."""
    settings = f"HEARTBEAT_SECONDS, ELECTION_TIMEOUT_SECONDS = {heartbeat}, {timeouts}\n"
    (tmp_path / "raft.py").write_text(POLLING.read_text() + settings)
    for seed in (1, 2, 3, 4):
        result = run(SCENARIOS[test], str(tmp_path), seed)
        assert result.verdict is Verdict.PASSED, f"seed {seed}: {result.reason}"


@pytest.mark.parametrize("test", ["TestAgreeingPartChaos", "TestHalfReplacedTailChaos"])
def test_a_leader_may_step_down_after_the_papers_shortest_timeout(tmp_path: Path, test) -> None:
    """These scenarios leave a leader without a majority, and CheckQuorum soon notices that."""
    settings = "HEARTBEAT_SECONDS, ELECTION_TIMEOUT_SECONDS = 0.05, (0.15, 0.3)\n"
    (tmp_path / "reference.py").write_text((IMPLS / "reference/raft.py").read_text() + settings)
    (tmp_path / "raft.py").write_text((IMPLS / "sound/stands_only_if_it_can_win.py").read_text())
    for seed in (1, 4):
        result = run(SCENARIOS[test], str(tmp_path), seed)
        assert result.verdict is Verdict.PASSED, f"seed {seed}: {result.reason}"


@pytest.mark.parametrize(
    ("implementation", "verdict"),
    [
        ("../tests/end_to_end/sound/numbers_commands_alone.py", Verdict.NOT_APPLICABLE),
        ("reference", Verdict.FAILED),
    ],
)
def test_a_leaders_own_entry_excuses_a_commit(tmp_path: Path, implementation, verdict) -> None:
    """As in Figure 8, where such an entry rightly commits the old one."""
    (tmp_path / "early.yaml").write_text(COMMITTED_EARLY)
    [test] = find_tests([str(tmp_path / "early.yaml")], suites_dir=suites_dir())
    assert run(test, implementation).verdict is verdict


def test_a_timeout_shorter_than_two_heartbeats_is_a_remark() -> None:
    """The lab's own tests accept it."""
    result = run(SCENARIOS["TestLostHeartbeatChaos"], "mutants/has_no_patience.py")
    assert result.verdict is Verdict.PASSED, result.reason
    assert any("lost heartbeat" in warning.summary for warning in result.remarks)


@pytest.mark.parametrize("test", [name for name, test in SCENARIOS.items() if "chaos/figures" in test.suite])
def test_so_does_one_in_asyncio_style(test: str) -> None:
    """What is choreographed does not hang on who leads how soon."""
    result = run(SCENARIOS[test], "reference_asyncio", seed=2)
    assert result.verdict is Verdict.PASSED, result.reason


@pytest.mark.parametrize("test", SCENARIOS.values(), ids=SCENARIOS)
def test_each_says_what_it_is_about_and_what_must_show(test: Test) -> None:
    """A title, a source, and faults or facts without which a pass is none."""
    assert test.title[0].islower()
    assert test.source
    assert test.must_happen or test.background


@pytest.mark.parametrize(("mutant", "test", "kind"), CONVICTED)
def test_who_is_wrong_there_is_convicted(mutant: str, test: str, kind: str) -> None:
    """Choreographed scenarios show their bug with any seed."""
    result = run(SCENARIOS[test], f"mutants/{mutant}.py")
    assert result.verdict is Verdict.FAILED
    assert result.failure is not None
    assert result.failure.kind == kind


def test_a_vote_that_is_given_under_another_lock_is_given_twice() -> None:
    """Only where code takes time, and then in one seed of two."""
    mutant = "mutants/looks_first_and_votes_later.py"
    result = run(SCENARIOS["TestTwoCandidatesAtOnceChaos"], mutant, 2)
    assert result.failure is not None
    assert result.failure.kind == "VotedTwice"
