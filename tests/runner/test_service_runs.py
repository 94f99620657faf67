"""Tests with clerks, run on the reference service: what the network does to clerks, and who sees their messages."""

from pathlib import Path

import pytest

from raftkit.errors import SuiteError
from raftkit.model import MS, USUAL_MODE, Limits, Result, Verdict
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.suite import load_suite, suites_dir
from raftkit.support.paths import impls_dir
from raftkit.trace import Event, RpcDelivered, RpcDuplicated, RpcFailed, RpcSent, read_trace

SERVICE = str(impls_dir() / "kv" / "kv.py")


def run(folder: Path, fields: str, implementation: str = SERVICE) -> tuple[Result, list[Event]]:
    suite, trace = folder / "mine.yaml", folder / "trace.jsonl"
    suite.write_text(f"part: mine\ntests:\n  TestMine: {{servers: 3, {fields}}}\n")
    request = RunRequest(
        suite=str(suite),
        test="TestMine",
        implementation=implementation,
        seed=1,
        limits=Limits(),
        mode=USUAL_MODE,
        trace_file=str(trace),
    )
    return run_and_explain(request), list(read_trace(str(trace)))


def test_a_late_request_arrives_after_its_call_has_failed(tmp_path: Path) -> None:
    fault = "delay: {rpc: clerk, count: 1, by: 300ms, times_out: true}"
    result, events = run(
        tmp_path, f"clerks: 1, steps: [call: put, {fault}, call: append, sleep: 400ms, heal, check_service]"
    )
    assert (result.verdict, result.not_judged, result.warnings) == (Verdict.PASSED, (), ())
    (failed,) = [each for each in events if type(each) is RpcFailed and each.why == "timed out"]
    (arrived,) = [each for each in events if type(each) is RpcDelivered and each.call == failed.call]
    assert (failed.source, failed.method) == (3, "KVServer.submit")
    assert arrived.at_ns - failed.at_ns > 270 * MS


def test_only_requests_of_servers_arrive_twice(tmp_path: Path) -> None:
    _, events = run(tmp_path, "clerks: 1, steps: [duplicate: {after: 1ms}, call: put]")
    sources = {each.source for each in events if type(each) is RpcDuplicated}
    assert sources
    assert sources <= {0, 1, 2}


def test_a_clerk_learns_soon_that_a_server_is_out_of_reach(tmp_path: Path) -> None:
    steps = "limit_clerk: {clerk: 0, to: []}, call: {kind: get, wait: false}, sleep: 1s"
    _, events = run(tmp_path, f"clerks: 1, steps: [{steps}]")
    assert sum(type(each) is RpcSent and each.source == 3 for each in events) > 10
    assert not any(type(each) is RpcDelivered and each.source == 3 for each in events)


def test_a_run_without_a_write_can_be_vacuous(tmp_path: Path) -> None:
    result, _ = run(tmp_path, "clerks: 1, must_happen: [write_acknowledged], steps: [call: get]")
    assert result.verdict is Verdict.VACUOUS


@pytest.mark.parametrize(("wait", "verdict"), [("false", Verdict.PASSED), ("true", Verdict.VACUOUS)])
def test_a_crash_counts_only_during_a_call(tmp_path: Path, wait: str, verdict: Verdict) -> None:
    steps = f"call: {{kind: get, wait: {wait}}}, sleep: 1ms, crash: 0"
    assert (
        run(tmp_path, f"clerks: 1, must_happen: [crashed_during_call], steps: [{steps}]")[0].verdict
        is verdict
    )


def test_a_result_says_which_half_was_raftkits(tmp_path: Path) -> None:
    (tmp_path / "raft.py").write_text((impls_dir() / "reference" / "raft.py").read_text())
    result, _ = run(tmp_path, "clerks: 1, steps: [call: put]", str(tmp_path / "raft.py"))
    assert (result.verdict, "raftkit's own service" in result.warnings[0]) == (Verdict.PASSED, True)
    result, _ = run(tmp_path, "steps: [check_one_leader]")
    assert (result.verdict, "run on raftkit's reference" in result.warnings[0]) == (Verdict.PASSED, True)


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ("steps: [call: get]", "`call` is only for a test with `clerks`"),
        ("max_raft_state: 1000, steps: [heal]", "`max_raft_state` is only for a test with `clerks`"),
        ("handlers: slow, steps: [heal]", "`handlers` is only for a test with `clerks`"),
        ("clerks: 1, steps: [check_liveness]", "`check_liveness` is not for a test with `clerks`"),
        ("clerks: 1, service: slow, steps: [heal]", "`service` is not for a test with `clerks`"),
        ("clerks: 0, steps: [heal]", "expected 1 to 20 clerks"),
        ("clerks: 1, max_raft_state: 0, steps: [heal]", "expected a number of bytes"),
        ("clerks: 1, steps: [duplicate: {rpc: clerk}]", "requests of clerks cannot be duplicated"),
    ],
)
def test_a_suite_that_mixes_service_and_raft_is_refused(fields: str, message: str) -> None:
    with pytest.raises(SuiteError, match=message):
        load_suite("mine.yaml", text=f"part: mine\ntests:\n  TestMine: {{servers: 3, {fields}}}\n".encode())


@pytest.mark.parametrize(
    ("steps", "message"),
    [
        ("call: {kind: get, clerk: 1}", "there is no clerk 1"),
        ("start_clerks, call: get", "clerk 0 is busy"),
        ("crash: 0, check_service", "there are still faults"),
    ],
)
def test_a_step_that_cannot_run_is_the_suites_error(tmp_path: Path, steps: str, message: str) -> None:
    result, _ = run(tmp_path, f"clerks: 1, steps: [{steps}]")
    assert (result.verdict, message in result.reason) == (Verdict.ERROR, True)


@pytest.mark.nightly
def test_the_reference_passes_the_whole_part_with_nothing_unjudged() -> None:
    suite = load_suite(suites_dir() / "kv.yaml")
    for test in suite.tests:
        request = RunRequest(
            suite=suite.path, test=test.id, implementation=SERVICE, seed=1, limits=Limits(), mode=USUAL_MODE
        )
        result = run_and_explain(request)
        assert (result.verdict, result.not_judged, result.warnings) == (Verdict.PASSED, (), ()), test.id
