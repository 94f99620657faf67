"""A scenario that assumes another design is not applicable: followers fetch, answers are calls, and so on."""

from pathlib import Path
from shutil import copyfile, copytree

import pytest

from raftkit.commands.grade.gradebook import RunGrade
from raftkit.model import NO_SNAPSHOTS, USUAL_MODE, Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.suite import find_tests, suites_dir

ROOT = Path(__file__).parents[3]
FETCHES = ROOT / "impls/sound/fetches_its_entries.py"
ANSWERS = ROOT / "impls/sound/answers_by_calls.py"
APPENDS_SNAPSHOTS = ROOT / "impls/sound/sends_snapshots_in_append_entries.py"
REFERENCE = ROOT / "impls/reference/raft.py"


def run(file: Path, name: str, seed: int = 1) -> Result:
    (test,) = find_tests([name], suites_dir=suites_dir())
    return run_and_explain(
        RunRequest(
            suite=test.suite, test=name, implementation=str(file), seed=seed, limits=Limits(), mode=USUAL_MODE
        )
    )


@pytest.mark.slow
@pytest.mark.parametrize("test", ["TestMuteServerChaos", "TestAgreeingPartChaos", "TestLostHeartbeatChaos"])
def test_faults_for_a_leaders_requests_do_not_apply_to_fetching_followers(test: str) -> None:
    result = run(FETCHES, test)
    assert result.verdict is Verdict.NOT_APPLICABLE
    assert "followers fetch entries" in result.reason


@pytest.mark.slow
def test_fetching_is_seen_although_every_server_has_led_before_the_first_commit() -> None:
    result = run(FETCHES, "TestSwarm1", seed=132)
    assert result.verdict is Verdict.NOT_APPLICABLE
    assert "followers fetch entries" in result.reason


@pytest.mark.slow
def test_followers_that_fetch_are_not_said_to_get_no_entries(tmp_path: Path) -> None:
    agree = "{agree: {command: random, servers: all, retry: true}}"
    suite = tmp_path / "cut.yaml"
    suite.write_text(
        f"part: cut\ntests:\n  TestCut: {{servers: 3, steps: [{agree}, {{disconnect: 0}}, {agree}]}}\n"
    )
    request = RunRequest(
        suite=str(suite),
        test="TestCut",
        implementation=str(FETCHES),
        seed=1,
        limits=Limits(),
        trace_file=str(tmp_path / "trace.jsonl"),
    )
    failure = run_and_explain(request).failure
    assert failure.kind == "AgreementFailed"
    assert failure.explanation.cause != "no_entries"


@pytest.mark.slow
@pytest.mark.parametrize(
    "test", ["TestMuteServerChaos", "TestNewTermInReplyChaos", "TestSwarm6", "TestAimedElections3"]
)
def test_a_server_that_answers_by_calls_need_not_answer_without_calls(test: str) -> None:
    result = run(ANSWERS, test)
    assert result.verdict is Verdict.NOT_APPLICABLE
    assert "answer by calls" in result.reason


CATCHING_UP = """
part: own
tests:
  TestCatchingUp:
    servers: 3
    service: snapshotting
    steps:
      - check_one_leader: {save: leader}
      - disconnect: leader + 1
      - {repeat: 12, steps: [{agree: {command: random, servers: 2, retry: true}}]}
      - {repeat: 1, steps: [{delay: {AIM, reply: false, by: 10ms}}]}
      - connect: leader + 1
      - agree: {command: random, servers: all, retry: true}
"""


@pytest.mark.parametrize(
    ("design", "aim", "verdict"),
    [
        (APPENDS_SNAPSHOTS, "rpc: install_snapshot", Verdict.NOT_APPLICABLE),
        (APPENDS_SNAPSHOTS, "rpc: other", Verdict.VACUOUS),
        (APPENDS_SNAPSHOTS, "rpc: other, by: 1ms}}, {delay: {rpc: install_snapshot", Verdict.VACUOUS),
        (REFERENCE, "rpc: install_snapshot", Verdict.PASSED),
        (REFERENCE, "rpc: install_snapshot, to: leader", Verdict.VACUOUS),
    ],
)
def test_a_fault_of_install_snapshot_does_not_apply_where_snapshots_travel_otherwise(
    tmp_path: Path, design: Path, aim: str, verdict: Verdict
) -> None:
    suite = tmp_path / "own.yaml"
    suite.write_text(CATCHING_UP.replace("AIM", aim))
    request = RunRequest(
        suite=str(suite), test="TestCatchingUp", implementation=str(design), seed=1, limits=Limits()
    )
    assert run_and_explain(request).verdict is verdict


def changed(design: Path, folder: Path, old: str, new: str) -> Path:
    file = copytree(design.parent, folder / "lab") / design.name
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))
    return file


@pytest.mark.slow
def test_answers_by_calls_excuse_no_failure_before_the_fault(tmp_path: Path) -> None:
    never_commits = changed(ANSWERS, tmp_path, "self._note_match(receipt.sender, receipt.index)", "pass")
    assert run(never_commits, "TestMuteServerChaos").failure.kind == "AgreementFailed"


@pytest.mark.slow
@pytest.mark.parametrize("fields", ["ok: bool = True", "term: int = 0; success: bool = False"])
def test_a_reply_that_only_confirms_the_delivery_is_no_answer(tmp_path: Path, fields: str) -> None:
    result = run(changed(ANSWERS, tmp_path, '"""The reply to every call."""', fields), "TestRejoin2B")
    assert (result.verdict, result.remarks) == (Verdict.PASSED, ())
    assert result.not_judged


def test_an_exception_that_gather_keeps_for_ever_is_shown_with_the_failure(tmp_path: Path) -> None:
    design = ANSWERS.with_name("gathers_its_calls.py")
    file = changed(design, tmp_path, "gather(*calls,", "gather(*calls, asyncio.sleep(100),")
    file.write_text(file.read_text().replace("reply.vote_granted", "reply.typo"))
    failure = run(file, "TestInitialElection2A").failure
    assert failure.kind == "NoLeader"
    assert "AttributeError" in failure.details


@pytest.mark.slow
def test_a_leader_that_sends_entries_is_not_excused() -> None:
    assert (
        run(ROOT / "impls/mutants/ignores_terms_in_replies.py", "TestMuteServerChaos").verdict
        is Verdict.FAILED
    )


@pytest.mark.slow
def test_fetching_excuses_no_broken_safety_rule(tmp_path: Path) -> None:
    copyfile(REFERENCE, tmp_path / "reference.py")
    records = "[Entry(e.term, 0) for e in reply.records] if self.log.last_index else reply.records"
    (tmp_path / "raft.py").write_text(FETCHES.read_text().replace("reply.records)", f"{records})"))
    result = run(tmp_path / "raft.py", "TestMuteServerChaos")
    assert result.failure.kind in ("UnknownCommand", "StateMachineSafetyViolated")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "file", "method"),
    [
        ("impls/reference", "raft.py", "snapshot"),
        ("tests/worlds/program/library", "raft.py", "compact"),
        ("tests/worlds/program/library", "with_asyncio.py", "compact"),
    ],
)
def test_without_snapshots_only_2d_fails(tmp_path: Path, source: str, file: str, method: str) -> None:
    path = copytree(ROOT / source, tmp_path / "lab") / file
    path.write_text(path.read_text().replace(f"def {method}(", "def _unused("))
    for test in ("TestLateSnapshotsChaos", "TestOldSnapshotStorm"):
        result = run(path, test)
        assert (result.verdict, result.failure.kind) == (Verdict.NOT_APPLICABLE, NO_SNAPSHOTS)
    assert not run(path, "TestSnapshotBasic2D").verdict.is_fine


@pytest.mark.parametrize(("kind", "is_open"), [(NO_SNAPSHOTS, False), ("NotApplicable", True)])
def test_missing_snapshots_get_no_points_and_need_no_decision(kind: str, is_open: bool) -> None:
    broke = FailureSignature(kind=kind)
    grade = RunGrade(seed=1, verdict=Verdict.NOT_APPLICABLE, broke=broke)
    assert (grade.has_passed, grade.is_vacuous) == (False, is_open)
