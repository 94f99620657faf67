"""The part kv convicts each wrong Python service and wrong Rafts below the right one, and passes sound designs."""

from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.contract import locate
from raftkit.model import USUAL_MODE, Layer, Limits, Result, RunMode, Verdict
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.suite import Test, find_tests, suites_dir
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

KV = impls_dir() / "kv"
STORM_SEEDS = (1, 2, 3, 4)
"""As many as a storm gets by default."""
WRONG_SERVICES = {
    "compacts_only_after_writes": ("TestRefusedCallsStormKV", "ServiceStateTooLarge"),
    "executes_duplicates": ("TestLostRepliesStormKV", "NotLinearizable"),
    "forgets_its_clerks": ("TestRestartAfterSnapshotStormKV", "NotLinearizable"),
    "keeps_its_lock": ("TestLostRepliesStormKV", "CallNeverReturned"),
    "reads_without_the_log": ("TestCutOffLeaderStormKV", "NotLinearizable"),
    "registers_after_start": ("TestPausedHandlersStormKV", "CallNeverReturned"),
    "remembers_only_the_newest": ("TestLateRequestsStormKV", "NotLinearizable"),
    "renumbers_after_a_refusal": ("TestDeposedLeaderStormKV", "NotLinearizable"),
    "restores_an_old_snapshot": ("TestLateSnapshotsStormKV", "NotLinearizable"),
    "trusts_the_index": ("TestCutOffLeaderStormKV", "NotLinearizable"),
    "waits_for_ever": ("TestCutOffLeaderStormKV", "CallNeverReturned"),
}
WRONG_RAFTS = {
    "applies_twice": ("TestLostRepliesStormKV", "AppliedOutOfOrder"),
    "believes_leader_commit": ("TestDeposedLeaderStormKV", "StateMachineSafetyViolated"),
    "commits_alone": ("TestLostRepliesStormKV", "CommittedWithoutMajority"),
    "does_not_go_on_from_a_snapshot": ("TestLateSnapshotsStormKV", "IndexError"),
    "does_not_save_an_installed_snapshot": ("TestRestartAfterSnapshotStormKV", "AppliedOutOfOrder"),
    "hands_over_an_old_snapshot": ("TestLateSnapshotsStormKV", "SnapshotWentBack"),
    "truncates_always": ("TestLateRequestsStormKV", "AcknowledgedEntryLost"),
}


@cache
def all_tests() -> dict[str, Test]:
    return {test.id: test for test in find_tests(["kv"], suites_dir=suites_dir())}


def run(path: Path, test: str, seed: int = 1, mode: RunMode = USUAL_MODE) -> Result:
    spec, suite = locate(str(path), service=True).spec, str(all_tests()[test].suite)
    return run_and_explain(
        RunRequest(suite=suite, test=test, implementation=spec, seed=seed, limits=Limits(), mode=mode)
    )


def conviction(path: Path, test: str) -> tuple[str, Layer]:
    for seed in STORM_SEEDS:
        if (failure := run(path, test, seed).failure) is not None:
            assert failure.blame is not None
            return failure.kind, failure.blame.layer
    pytest.fail(f"{test} does not convict {path.stem}")


@pytest.mark.parametrize(
    "path", sorted(set(KV.glob("mutants/*.py")) - {KV / "mutants/kv.py"}), ids=lambda path: path.stem
)
@pytest.mark.sweep(by=[lambda path: WRONG_SERVICES[path.stem][1]])
def test_a_wrong_service_is_convicted(path: Path) -> None:
    test, kind = WRONG_SERVICES[path.stem]
    assert conviction(path, test) == (kind, Layer.SERVICE)


@pytest.mark.parametrize("name", WRONG_RAFTS)
@pytest.mark.sweep(by=[lambda name: WRONG_RAFTS[name][1]])
def test_a_wrong_raft_below_the_reference_is_convicted(name: str) -> None:
    test, kind = WRONG_RAFTS[name]
    assert conviction(impls_dir() / "mutants" / f"{name}.py", test) == (kind, Layer.RAFT)


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["kv/sound/waits_by_index.py", "reference_asyncio"])
def test_another_design_passes_the_storms(name: str) -> None:
    storms = [test for test in all_tests() if "Storm" in test]
    assert {test: run(impls_dir() / name, test).verdict for test in storms} == dict.fromkeys(
        storms, Verdict.PASSED
    )


@pytest.mark.parametrize("name", ["reference", "reference_asyncio"])
def test_the_reference_has_no_data_race(name: str) -> None:
    result = run(impls_dir() / name, "TestLateSnapshotsStormKV", mode=replace(USUAL_MODE, race=True))
    assert result.verdict is Verdict.PASSED, result.reason


@pytest.mark.parametrize(
    "name", ["TestSnapshotRecover3B", "TestSnapshotSize3B", "TestRestartAfterSnapshotStormKV"]
)
def test_a_service_may_let_its_log_grow_almost_to_the_bound(name: str, tmp_path: Path) -> None:
    text, limit = (KV / "kv.py").read_text(), "self._max_raft_state <= self._persister"
    assert limit in text
    (tmp_path / "kv.py").write_text(text.replace(limit, f"7 * {limit}"))
    result = run(tmp_path, name)
    assert result.verdict is Verdict.PASSED, result.reason


def test_a_waiter_that_is_registered_under_a_second_lock_is_too_late(tmp_path: Path) -> None:
    """The handler holds the lock during ``start``, so a pause there holds up the applier, too."""
    start = "        _, term, is_leader = self._raft.start(request)\n"
    text = (KV / "mutants/registers_after_start.py").read_text()
    assert start in text
    (tmp_path / "kv.py").write_text((KV / "kv.py").read_text())
    (tmp_path / "late.py").write_text(text.replace(start, f"        with self._lock:\n    {start}"))
    failures = [run(tmp_path / "late.py", "TestPausedHandlersStormKV", seed).failure for seed in (1, 2, 3)]
    assert [failure and failure.kind for failure in failures] == ["CallNeverReturned"] * 3


def test_a_data_race_in_a_service_is_found() -> None:
    """Its handler reads the state, which belongs to the applier."""
    result = run(
        KV / "mutants/reads_without_the_log.py", "TestConcurrent3A", mode=replace(USUAL_MODE, race=True)
    )
    assert result.failure is not None
    assert result.failure.kind == "DataRace"


@pytest.mark.parametrize("apart", [False, True])
@pytest.mark.sandbox
def test_isolation_does_not_change_a_trace(apart: bool) -> None:
    inline = replace(USUAL_MODE, apart=apart)
    first, second = (
        run(KV, "TestLostRepliesStormKV", mode=mode) for mode in (inline, replace(inline, isolate=True))
    )
    assert (first.verdict, second.verdict) == (Verdict.PASSED, Verdict.PASSED)
    assert first.trace_digest == second.trace_digest != ""


@pytest.mark.nightly
def test_the_zoo_runs_the_part_kv_on_mutants_of_a_service(tmp_path: Path) -> None:
    command = ["zoo", "executes_duplicates", "--mutants", KV / "mutants", "-j", "1"]
    assert "kv finds 1 of 1 bug" in run_raftkit(*command, cwd=tmp_path).stdout
    assert "leave out --columns" in run_raftkit(*command, "--columns", "lab", cwd=tmp_path).stderr
