"""The page of a key/value service: clerks have lanes, and the calls that cannot be ordered are marked and in view."""

from pathlib import Path

import pytest

from raftkit import trace as events
from raftkit.explain.failure import from_trace
from raftkit.model import SECOND, USUAL_MODE, Basis, Blame, Failure, Layer, Limits, Result, Verdict
from raftkit.model.evidence import Evidence
from raftkit.report.files.json_report import json_test
from raftkit.report.reported_result import ReportedResult
from raftkit.report.timeline import write_report
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.support.paths import impls_dir, suites_dir
from raftkit.trace import RpcDelivered, read_trace
from raftkit.trace.messages import SERVICE_PREFIX

MARKED = """() => {
  const { model, filter, view } = timeline;
  const { layout } = timeline.scene();
  return model.spans.calls.flatMap((calls, clerk) => calls.filter((call) => filter.marked.has(call.operation)).map(
    (call) => [call.text, view.from <= call.from && call.to <= view.to && layout.y(model.servers + clerk) < layout.height]));
}"""


@pytest.mark.nightly
def test_the_calls_that_cannot_be_ordered_are_in_view(tmp_path: Path, open_page) -> None:
    request = RunRequest(
        suite=str(suites_dir() / "kv.yaml"),
        test="TestCutOffLeaderStormKV",
        implementation=str(impls_dir() / "kv" / "mutants" / "reads_without_the_log.py"),
        seed=1,
        limits=Limits(),
        mode=USUAL_MODE,
        trace_file=str(tmp_path / "trace.jsonl"),
    )
    result = run_and_explain(request)
    assert result.failure is not None
    report = tmp_path / "report.html"
    write_report(tmp_path / "trace.jsonl", json_test(ReportedResult(result=result, repeat="")), report)
    page = open_page(report)
    assert page.inner_text("#answer-head").startswith("NotLinearizable in the service")
    assert "C0" in page.inner_text(".told .names")
    assert page.locator(".told .arrow").count() >= 2
    marked = page.evaluate(MARKED)
    assert len(marked) == len(result.failure.any_evidence.operations)
    assert all(is_in_view for _, is_in_view in marked)
    assert any(text.startswith("get k0 → x") for text, _ in marked)
    page.locator(".told button").first.click()
    assert "C0 asks for put k0" in page.inner_text("#live")


@pytest.mark.nightly
def test_a_late_request_is_drawn_to_its_server_and_not_as_lost(tmp_path: Path, open_page) -> None:
    trace, report = tmp_path / "trace.jsonl", tmp_path / "report.html"
    request = RunRequest(
        suite=str(suites_dir() / "kv.yaml"),
        test="TestLateRequestsStormKV",
        implementation=str(impls_dir() / "kv" / "kv.py"),
        seed=1,
        limits=Limits(),
        mode=USUAL_MODE,
        trace_file=str(trace),
    )
    write_report(trace, json_test(ReportedResult(result=run_and_explain(request), repeat="")), report)
    late = {each.at_ns for each in read_trace(trace) if type(each) is RpcDelivered and each.copy}
    arrows = open_page(report).evaluate("() => timeline.model.messages.arrows")
    assert late
    assert late <= {each["arrives"] for each in arrows if not each["isLost"]}
    assert not any(each["isLost"] or each["isDuplicate"] for each in arrows)


@pytest.mark.slow
def test_among_groups_the_lanes_of_the_failed_call_come_first(tmp_path: Path, open_page) -> None:
    """Group a has stopped, group b runs, and clerk 1 waits for group c."""
    groups = ("a", 2), ("b", 2), ("c", 2)
    request = 1, 7, 5, f"{SERVICE_PREFIX}Get"
    run = [
        events.TestBegan(
            0, events.SCHEMA_VERSION, "T", "", 1, 6, "reliable", "plain", clerks=2, groups=groups
        ),
        *(events.ServerCreated(0, server, 1, 0, 0) for server in range(6)),
        *(events.ServerCrashed(1, server, 1) for server in range(2)),
        events.OperationCalled(2, 1, 0, "get", "k", "", ""),
        events.RpcSent(2, *request, 1, {"Key": "k"}),
        events.RpcDelivered(3, *request, False),
        events.TestEnded(3 * SECOND, "failed", ""),
    ]
    trace = events.Trace(tmp_path / "trace.jsonl")
    for event in run:
        trace.emit(event)
    trace.close()
    blame, evidence = Blame(Layer.UNDECIDED, Basis.NONE, ""), Evidence(operations=(0,))
    failure = from_trace(Failure(kind="CallNeverReturned", summary="", blame=blame, evidence=evidence), run)
    result = Result(id="T", part="", title="", seed=1, verdict=Verdict.FAILED, failure=failure)
    write_report(
        tmp_path / "trace.jsonl",
        json_test(ReportedResult(result=result, repeat="")),
        tmp_path / "report.html",
    )
    page = open_page(tmp_path / "report.html")
    assert page.evaluate("() => [...timeline.scene().layout.laneY.keys()]") == [7, 4, 5, 2, 3, 6, 0, 1]
    assert "C1's get(k) was called at t=0.000s and has not returned" in page.inner_text("#answer-body")
    assert page.locator(".told .wrong").count() == 0
