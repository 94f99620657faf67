"""A report says that a server began no election only if that is true, and names the requests that held it back."""

from pathlib import Path

import pytest
from watching import REFERENCE, accusations, edited, marked, watch

from raftkit.explain.instrumented.delays.timers import no_election
from raftkit.support.paths import suites_dir

pytestmark = pytest.mark.slow

OLD_TERM = "            if args.term < self.current_term:\n"
RESTARTS_ITS_TIMER = (OLD_TERM, f"{OLD_TERM}                self._postpone_election()\n")
NEVER_WAKES = ("wait(rest if", "wait(None if")
DECIDES = "            is_granted = is_free and is_complete\n"
RESTARTS_FOR_EACH_CANDIDATE = (DECIDES, f"{DECIDES}            self._postpone_election()\n")
S0_IS_ALWAYS_FIRST = ("random.uniform(*ELECTION_TIMEOUT_SECONDS)", "0.3 * (self._me + 1)")
OUTDATED_CANDIDATE = """
part: outdated
tests:
  TestOutdatedCandidate:
    servers: 3
    steps:
      - disconnect: 0
      - agree: {command: 1, servers: 2, retry: true}
      - connect: 0
      - sleep: 1s
      - check_one_leader
"""
ADOPTS_TERM = "            self.voted_for = None  # a vote belongs to its term\n"
SLOW_CLOCK = """
part: slow
tests:
  TestSlowClock:
    servers: 3
    steps:
      - clock: {servers: 0, slow: 95%}
      - disconnect: 0
      - sleep: 4s
"""
ALONE = """
part: alone
tests:
  TestAlone:
    servers: 1
    steps:
      - check_one_leader
"""


def test_requests_of_a_deposed_leader_are_named(tmp_path: Path) -> None:
    scenario = (suites_dir() / "chaos/quiet.yaml").read_text()
    (tmp_path / "sooner.yaml").write_text(scenario.replace("three, within: 20s", "three, within: 4s"))
    run = watch(edited(tmp_path, RESTARTS_ITS_TIMER), f"{tmp_path}/sooner::TestDeposedLeaderChaos", tmp_path)
    failure = run.blamed()
    assert failure.explanation.cause == "no_election"
    assert "Requests of an old term" in failure.explanation.broken_by
    assert "do not reset the election timer" in failure.advice


def test_a_server_that_gets_none_is_not_told_of_them(tmp_path: Path) -> None:
    failure = watch(edited(tmp_path, NEVER_WAKES), "TestAgree", tmp_path).blamed()
    assert failure.explanation.cause == "no_election"
    assert "old term" not in failure.explanation.broken_by + failure.advice


def test_refused_candidates_of_new_terms_are_not_called_old(tmp_path: Path) -> None:
    (tmp_path / "outdated.yaml").write_text(OUTDATED_CANDIDATE)
    raft = edited(tmp_path, RESTARTS_FOR_EACH_CANDIDATE, S0_IS_ALWAYS_FIRST)
    failure = watch(raft, f"{tmp_path}/outdated::TestOutdatedCandidate", tmp_path).blamed()
    assert failure.explanation.cause == "no_election"
    assert "kept refusing votes" in failure.explanation.broken_by
    assert "old term" not in failure.explanation.broken_by + failure.advice
    assert marked(failure) == "self._postpone_election()"


def test_a_timer_that_each_new_term_restarts_is_marked_beside_servers_with_fast_clocks(
    tmp_path: Path,
) -> None:
    raft = edited(tmp_path, (ADOPTS_TERM, f"{ADOPTS_TERM}            self._postpone_election()\n"))
    failure = watch(raft, "chaos/partitions::TestRefusedCandidatesChaos", tmp_path).blamed()
    assert failure.explanation.cause == "no_election"
    assert "reset its election timer when it refused one" in failure.explanation.broken_by
    assert (marked(failure), failure.code.function) == ("self._postpone_election()", "_observe_term")


def test_a_server_with_a_slow_clock_may_wait_long(tmp_path: Path) -> None:
    (tmp_path / "slow.yaml").write_text(SLOW_CLOCK)
    run = watch(REFERENCE, f"{tmp_path}/slow::TestSlowClock", tmp_path)
    assert not [*no_election(run.history())]


def test_a_single_server_that_never_counts_its_vote_has_held_elections(tmp_path: Path) -> None:
    (tmp_path / "alone.yaml").write_text(ALONE)
    raft = edited(tmp_path, ("self._count_vote(self._me)", "self._votes.add(self._me)"))
    run = watch(raft, f"{tmp_path}/alone::TestAlone", tmp_path)
    assert (
        run.result.failure.explanation.cause != "no_election"
    )  # the trace has no message that could show one
    assert run.blamed().explanation.cause == "win_ignored"


def test_a_single_server_that_wins_is_not_accused(tmp_path: Path) -> None:
    (tmp_path / "alone.yaml").write_text(ALONE)
    assert accusations(watch(REFERENCE, f"{tmp_path}/alone::TestAlone", tmp_path).history()) == []


def test_a_candidate_that_sends_nothing_has_begun_an_election(tmp_path: Path) -> None:
    gives_up = "time.sleep(0.01)\n        self.role = FOLLOWER"
    raft = edited(tmp_path, ("self._count_vote(self._me)", gives_up))
    assert not [*no_election(watch(raft, "TestAgree", tmp_path).history())]
