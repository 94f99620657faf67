"""A server that begins no election is told of requests of an old term, but only if such requests kept coming."""

from pathlib import Path

import pytest
from watching import edited, marked, watch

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


def test_requests_of_a_deposed_leader_are_named(tmp_path: Path) -> None:
    scenario = (suites_dir() / "chaos/quiet.yaml").read_text()
    (tmp_path / "sooner.yaml").write_text(scenario.replace("three, within: 20s", "three, within: 4s"))
    run = watch(edited(tmp_path, RESTARTS_ITS_TIMER), f"{tmp_path}/sooner::TestDeposedLeaderChaos", tmp_path)
    failure = run.blamed()
    assert failure.explanation.cause == "no_election"
    assert "Requests of an old term" in failure.explanation.broken_by
    assert "do not restart the election timer" in failure.advice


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
