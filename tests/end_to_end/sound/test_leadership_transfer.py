"""A scenario that counts on its leader does not fail a Raft whose leader hands over. Without a transfer, it does."""

import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.model import USUAL_MODE, Limits
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir

pytestmark = pytest.mark.slow

DESIGNS = Path(__file__).parents[3] / "impls" / "sound"
SUITE = """
part: own
title: own
tests:
  TestOwn:
    title: own
    servers: 3
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - sleep: 2s
      - %s
"""


def run(suite, test, implementation, seed=1, **mode):
    request = RunRequest(
        suite=str(suite),
        test=test,
        implementation=str(implementation),
        seed=seed,
        limits=Limits(),
        mode=replace(USUAL_MODE, **mode),
    )
    return run_and_explain(request)


@pytest.fixture
def hands_over_often(tmp_path):
    shutil.copy(DESIGNS / "reference.py", tmp_path)
    source = (DESIGNS / "hands_over_its_office.py").read_text()
    source = source.replace("EVERY_SECONDS = 5.0", "EVERY_SECONDS = 1.3")
    (tmp_path / "often.py").write_text(source.replace("in range(self._me)", "in [(self._me + 1) % 3]"))
    return tmp_path / "often.py"


@pytest.mark.parametrize(
    ("step", "kind"),
    [
        ("start: {server: all, command: random, expect: {accepted: true}%s}", "StartRefused"),
        ("start: {server: all, command: random, expect: {accepted: false}%s}", "StartAccepted"),
        ("start: {server: leader, command: random, expect: {index: 9}%s}", "WrongIndex"),
        ("wait_committed: {index: 9, servers: 1%s}", "NotCommitted"),
        ("wait_committed: {index: 1, servers: 1, command: 9%s}", "WrongCommand"),
    ],
)
def test_a_step_is_excused_only_by_a_transfer_that_it_names(step, kind, hands_over_often, tmp_path):
    plain, excused = tmp_path / "plain.yaml", tmp_path / "excused.yaml"
    plain.write_text(SUITE % (step % ""))
    excused.write_text(SUITE % (step % ", unless: leadership_transferred"))
    assert run(excused, "TestOwn", hands_over_often).verdict == "not_applicable"
    assert run(plain, "TestOwn", hands_over_often).failure.kind == kind
    assert run(excused, "TestOwn", DESIGNS / "reference.py").failure.kind == kind


def test_a_transfer_before_a_follower_learns_of_a_commit_fails_no_scenario():
    """The new leader commits the entries of the old term only with one of its own (Raft §5.4.2)."""
    suite = suites_dir() / "chaos" / "tails.yaml"
    result = run(suite, "TestLongTailChaos", DESIGNS / "hands_over_its_office.py", seed=70, apart=True)
    assert result.verdict == "not_applicable"
    assert "have applied index" in result.failure.observed
