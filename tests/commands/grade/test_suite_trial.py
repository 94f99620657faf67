"""A teacher's own tests are tried on correct Rafts, and a test that may be unfair is a question."""

import shlex
from contextlib import closing
from pathlib import Path

import pytest
from grade_fakes import FakePool, graded, hand_in_texts
from raftkit_command import run_raftkit

from raftkit.cli.commands import run
from raftkit.commands.grade.execution.worker import GradingWorker
from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.suite_trial import RAFT_DESIGNS, SERVICE_DESIGNS, SuiteTrials, Trial
from raftkit.contract import locate
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.support.paths import impls_dir

SUITE = """part: mine
tests:
  TestDeafLeader:
    servers: 3
    steps:
      - agree: {command: 1, servers: all}
      - check_one_leader: {save: leader}
      - partition: {shape: isolate, around: leader, lost: received}
      - start: {server: leader, command: 2, save_index: index}
      - sleep: 3s
      - check_not_committed: index
"""
FAIR = """  TestAgrees: {servers: 3, steps: [{agree: {command: 1, servers: all}}]}
  TestPut: {servers: 3, clerks: 1, steps: [{call: put}, check_service]}
"""
RUBRIC = "seeds: 1\nparts: {own: {suite: mine.yaml, points: 10}, TestInitialElection2A: 1}\n"


@pytest.fixture(autouse=True)
def course(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    hand_in_texts(tmp_path, {"ada": "a"}, RUBRIC)
    Path("mine.yaml").write_text(SUITE)


def grade(pool: FakePool):
    """Return the questions, and on which designs tests were tried."""
    resume = ["--resume"] * Path("out").exists()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("raftkit.commands.grade.session.open_pool", lambda *_: pool)
        run(["grade", "submissions", "--rubric", "rubric.yaml", "-o", "out", "--trust", *resume])
    return read_gradebook(Path("out")).to_decide, [name for name, _, _ in pool.made if name != "ada"]


@pytest.mark.nightly
def test_only_the_unfair_test_fails_a_design_and_its_command_shows_that(tmp_path):
    Path("mine.yaml").write_text(SUITE + FAIR)
    trials = SuiteTrials(load_rubric(tmp_path / "rubric.yaml"), tmp_path)
    with closing(LocalPool(1, GradingWorker)) as pool:
        trials.run(pool)
    (test, unfair), *fair = trials.results()
    assert unfair.design == "complete"
    assert [trial for _, trial in fair] == [Trial(), Trial()]
    done = run_raftkit(*shlex.split(trials.command(test, unfair))[1:], cwd=tmp_path, timeout=300)
    assert done.returncode == 1, done.stdout + done.stderr


def test_the_estimate_includes_the_trial(monkeypatch, capsys):
    """Each run takes 3 s here: one of the student, and one of each design."""
    monkeypatch.setattr("raftkit.commands.grade.time_estimate.seconds_per_cost", lambda _: (1.0, 1.0))
    Path("rubric.yaml").write_text("seeds: 1\nparts: {own: {suite: mine.yaml, points: 10}}\n")
    run(["grade", "submissions", "--rubric", "rubric.yaml", "-o", "out", "--trust", "--dry-run", "-j1"])
    assert f" {3 * (1 + len(RAFT_DESIGNS))} s   by default" in capsys.readouterr().out


def test_each_version_of_a_test_is_tried_and_asked_about_once():
    ends = {("complete", 1): "fails", ("sound/sends_without_waiting.py", 1): "fails"}
    (question,), tried = grade(pool := FakePool(ends, backwards=True))
    assert (question.topic, sorted(tried), pool.made[-1][0]) == ("unfair-test", sorted(RAFT_DESIGNS), "ada")
    assert "raftkit test mine.yaml::TestDeafLeader --impl complete --seed 1" in question.details
    Path("mine.yaml").write_text(f"# a comment\n{SUITE}")
    assert grade(FakePool()) == ((question,), [])
    Path("decisions.yaml").write_text(question.choices[-1].lines[0])
    assert grade(FakePool()) == ((), [])
    Path("mine.yaml").write_text(SUITE.replace("3s", "4s"))
    assert [each.topic for each in grade(FakePool(ends))[0]] == ["unfair-test"]
    Path("mine.yaml").write_text(SUITE.replace("3s", "1ms"))
    assert grade(FakePool({("complete", 1): "does nothing"})) == ((), list(RAFT_DESIGNS))


class InterruptedPool(FakePool):
    def outcome(self, task):
        raise KeyboardInterrupt


@pytest.mark.parametrize("pool", [FakePool({("complete", 1): "starves"}), InterruptedPool()])
def test_a_trial_without_a_result_is_a_question_until_it_is_made(pool):
    grade(FakePool())
    Path("out/trials.json").write_bytes(b"{\xff")
    (question,), _ = grade(pool)
    assert "was not tried" in question.text
    assert grade(FakePool()) == ((), list(RAFT_DESIGNS))


@pytest.mark.parametrize(
    ("others", "is_asked"),
    [("fails", True), ("fails refused", True), ("fails passes", False), ("starves", False), ("", False)],
)
def test_a_test_that_everybody_fails_is_a_question(tmp_path, others, is_asked):
    hand_in_texts(tmp_path, {end: end for end in others.split()}, "seeds: 1\nparts: {TestReElection2A: 1}\n")
    book = graded(tmp_path, FakePool({("ada", 1): "fails"} | {(end, 1): end for end in others.split()}))
    assert ("failed-test" in [each.topic for each in book.to_decide]) is is_asked


@pytest.mark.parametrize("design", RAFT_DESIGNS | SERVICE_DESIGNS)
def test_the_manual_has_each_design_under_a_name_that_works_anywhere(design):
    assert f"`{design}`" in (impls_dir().parent / "docs/reference/suites.md").read_text()
    assert locate(design, impls=impls_dir()).path.is_relative_to(impls_dir())
