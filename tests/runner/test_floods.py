"""A flood is called what it is, and the explanation of any failure has limits that leave its verdict alone."""

from contextlib import closing
from dataclasses import replace

import pytest
from altered import run, wrong

from raftkit.model import MS, Limits, RunMode, Verdict
from raftkit.oracles import futile_requests
from raftkit.report.timeline import draw_beside
from raftkit.runner import RunRequest
from raftkit.runner.child import abnormal_result
from raftkit.runner.child.abnormal_result import LastEvents, count_rpcs
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.explaining.rerun_limits import can_be_instrumented
from raftkit.suite import suites_dir
from raftkit.support import explaining_limits
from raftkit.trace import RpcSent, Trace

ABOUT = abnormal_result.RunInfo(part="", title="", servers=3)
ENTRY_FITS_NO_REQUEST = (
    (
        "self.log.between(prev + 1, last)",
        "list(__import__('itertools').takewhile(lambda e: len(repr(e)) < 2048, self.log.between(prev + 1, last)))",
    ),
    ("self.next_index[peer] = last + 1", "self.next_index[peer] = prev + len(entries) + 1"),
)
NEVER_WINS = "and reply.vote_granted:", "and False:"


def request_for(folder, suite="2A", test="TestInitialElection2A"):
    return RunRequest(
        suite=str(suites_dir() / f"{suite}.yaml"),
        test=test,
        implementation=str(folder),
        seed=1,
        limits=Limits(),
        trace_file=str(folder / "trace.jsonl"),
    )


@pytest.mark.nightly
def test_an_entry_that_fits_no_request_ends_the_test(tmp_path, monkeypatch):
    monkeypatch.setattr(futile_requests, "MOST_REPEATS", 2_000)
    folder = wrong(tmp_path, *ENTRY_FITS_NO_REQUEST)
    result = run(folder, RunMode(), "TestCommandSizes1", suite=suites_dir() / "swarm.yaml")
    failure = result.failure
    assert (failure.kind, failure.variant, failure.explanation.cause) == (
        "RpcFlood",
        "no_progress",
        "too_many_requests",
    )
    assert result.lab_seconds < 10  # the test would wait for a minute


@pytest.mark.parametrize(
    ("every_ns", "is_same", "is_flood"),
    [(MS // 2, True, True), (10 * MS, True, False), (MS // 2, False, False)],
)
@pytest.mark.parametrize("has_adapter", [False, True])
def test_the_trace_of_a_stopped_run_shows_its_requests_and_a_flood(
    tmp_path, has_adapter, every_ns, is_same, is_flood
):
    trace = Trace(file := tmp_path / "trace.jsonl")
    for call in range(300):
        labels = {"kind": "ask", "stamp": (1, call), "sender": 2} if has_adapter else {}
        trace.emit(RpcSent(call * every_ns, call, 2, 1, "ask", 9, {"index": 0 if is_same else call} | labels))
    trace.close()
    assert count_rpcs(str(file)) == 300
    assert ("server 2 sent server 1 the same ask 300 times" in LastEvents(str(file)).flood(1)) == is_flood


@pytest.mark.parametrize("is_too_long", [True, False])
def test_a_trace_that_is_too_long_is_neither_explained_nor_drawn(tmp_path, monkeypatch, is_too_long):
    if is_too_long:
        monkeypatch.setattr(explaining_limits, "LONGEST_TRACE_BYTES", 1024)
    result = run(wrong(tmp_path, NEVER_WINS))
    (tmp_path / "result.json").write_text("{}")
    draw_beside(tmp_path / "trace.jsonl", tmp_path / "result.json")
    assert (result.verdict, result.failure.kind) == (Verdict.FAILED, "NoLeader")
    assert ("raftkit shows no cause, line or timeline" in result.failure.watch_note) == is_too_long
    assert (result.failure.explanation is None) == is_too_long
    assert can_be_instrumented(request_for(tmp_path), result) != is_too_long
    assert (tmp_path / "report.html").exists() != is_too_long


@pytest.mark.slow
@pytest.mark.parametrize("limit", ["cpu_seconds", "memory_bytes"])
def test_the_verdict_stands_if_its_explanation_passes_a_limit(tmp_path, monkeypatch, limit):
    monkeypatch.setattr(abnormal_result, "EXPLAINING_LIMITS", replace(Limits(), **{limit: -1}))
    with closing(RunnerClient()) as child:
        result = child.run(request_for(wrong(tmp_path, NEVER_WINS)), ABOUT)
    assert (result.verdict, result.failure.kind, result.failure.explanation) == (
        Verdict.FAILED,
        "NoLeader",
        None,
    )
    assert "did not finish: it needed more than" in result.warnings[-1]
