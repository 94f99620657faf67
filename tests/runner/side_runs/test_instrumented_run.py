"""An instrumented run has the trace of the plain run, and its records name the right lines of that trace."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from raftkit import trace
from raftkit.invariants.recording.records import Emitted, Received, Turn
from raftkit.model import USUAL_MODE, Limits
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.side_runs.collector import record
from raftkit.support.paths import impls_dir, suites_dir

SENDERS = {trace.RpcSent: "source", trace.RpcReplied: "target"}
RECEIVERS = {
    trace.RpcDelivered: "target",
    trace.RpcAnswered: "source",
    trace.RpcFailed: "source",
    trace.SnapshotTaken: "server",
}
EMITTED = (
    *SENDERS,
    trace.Persisted,
    trace.Applied,
    trace.SnapshotApplied,
    trace.Started,
    trace.StateRead,
    trace.ServerCreated,
)


def case(implementation: str, test: str = "TestPersist12C", **mode: Any) -> Any:
    name = "-".join([Path(implementation).stem, test[-2:], *mode])
    return pytest.param(implementation, test, mode, id=name)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("implementation", "test", "mode"),
    [
        case("reference"),
        case("reference_asyncio"),
        case("reference", "TestBasicAgree2B", apart=True),
        case("reference", "TestInitialElection2A", clock_factor=3),
        case("reference", "TestBasicAgree2B", isolate=True),
        case("reference", race=True),
        case("reference", preempt=True),
        case("reference", "TestBasicAgree2B", isolate=True, apart=True),
        case("reference", "TestSnapshotBasic2D"),
        case("sound/has_a_thread_for_each_follower.py"),
    ],
)
@pytest.mark.sandbox
def test_the_trace_is_the_same_and_each_record_has_its_event(
    tmp_path: Path, implementation: str, test: str, mode: dict[str, Any]
) -> None:
    request = RunRequest(
        suite=str(suites_dir() / f"{test[-2:]}.yaml"),
        test=test,
        implementation=str(impls_dir() / implementation),
        seed=1,
        limits=Limits(),
        mode=replace(USUAL_MODE, **mode),
    )
    plain = run_and_explain(replace(request, trace_file=str(tmp_path / "trace.jsonl")))
    watched, recording = record(request)
    assert (watched.trace_digest, watched.failure) == (plain.trace_digest, None)

    events = [None, *trace.read_trace(plain.trace_file)]
    emitted, turn = [], recording.records[0]
    for each in recording.records:
        if isinstance(each, Turn):
            turn = each
            assert events[turn.line].at_ns <= turn.at_ns <= events[turn.line + 1].at_ns
        elif isinstance(each, Received):
            event = events[each.line]
            assert getattr(event, RECEIVERS[type(event)]) == turn.server
        elif isinstance(each, Emitted) and each.line:
            event = events[each.line]
            assert getattr(event, SENDERS.get(type(event), "server")) == turn.server
            assert each.stack
            emitted.append(each.line)
    assert sorted(emitted) == [line for line, event in enumerate(events) if isinstance(event, EMITTED)]
