"""The page of a key/value service: clerks have lanes, and the calls that cannot be ordered are marked and in view."""

from pathlib import Path

import pytest

from raftkit.model import USUAL_MODE, Limits
from raftkit.report.json_report import json_test
from raftkit.report.reported_result import ReportedResult
from raftkit.report.timeline import write_report
from raftkit.runner.request import RunRequest
from raftkit.runner.run_test import run_test
from raftkit.support.paths import impls_dir, suites_dir
from raftkit.trace import RpcDelivered, read_trace

MARKED = """() => {
  const { model, filter, view } = timeline;
  const { layout } = timeline.scene();
  return model.spans.calls.flatMap((calls, clerk) => calls.filter((call) => filter.marked.has(call.operation)).map(
    (call) => [call.text, view.from <= call.from && call.to <= view.to && layout.y(model.servers + clerk) < layout.height]));
}"""


@pytest.mark.slow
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
    result = run_test(request)
    assert result.failure is not None
    report = tmp_path / "report.html"
    write_report(tmp_path / "trace.jsonl", json_test(ReportedResult(result=result, repeat="")), report)
    page = open_page(report)
    assert page.inner_text("#answer-head").startswith("NotLinearizable in the service")
    assert "C0" in page.inner_text(".told .names")
    assert page.locator(".told .arrow").count() >= 2
    marked = page.evaluate(MARKED)
    assert len(marked) == len(result.failure.findings.operations)
    assert all(is_in_view for _, is_in_view in marked)
    assert any(text.startswith("get k0 → x") for text, _ in marked)
    page.locator(".told button").first.click()
    assert "C0 asks for put k0" in page.inner_text("#live")


@pytest.mark.slow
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
    write_report(trace, json_test(ReportedResult(result=run_test(request), repeat="")), report)
    late = {each.at_ns for each in read_trace(trace) if type(each) is RpcDelivered and each.copy}
    arrows = open_page(report).evaluate("() => timeline.model.messages.arrows")
    assert late
    assert late <= {each["arrives"] for each in arrows if not each["isLost"]}
    assert not any(each["isLost"] or each["isDuplicate"] for each in arrows)
