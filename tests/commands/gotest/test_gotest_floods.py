"""The beginning of a flood of RPCs explains only those failures that a flood can cause."""

import pytest

from raftkit.model import SECOND, Failure, Result, Verdict
from raftkit.model.evidence import Evidence, Flood
from raftkit.runner.gotest.traceable import FLOOD_FACTOR, TRACE_FACTOR, explaining_flood, tracing_seconds

FLOOD = Flood(began_ns=SECOND, last_ns=5 * SECOND, rpcs_before=100, rpcs=10_000)


@pytest.mark.parametrize(
    ("kind", "summary", "is_explained"),
    [
        ("TestFailed", "one(7) failed to reach agreement", True),
        ("TestFailed", "too many RPCs (9000) for 10 entries", True),
        ("TestLimitExceeded", "the test did not end", True),
        ("TestFailed", "apply error: commit index=2 server=3 55 != server=4 45", False),
        ("TestFailed", "term 3 has 2 (>1) leaders", False),
        ("TestFailed", "a complaint of the student's own", False),
    ],
)
def test_a_wrong_value_needs_the_whole_run(kind, summary, is_explained):
    failure = Failure(kind=kind, summary=summary, evidence=Evidence(flood=FLOOD))
    result = Result(
        id="Test", part="2B", title="", seed=1, verdict=Verdict.FAILED, failure=failure, cpu_seconds=1
    )
    assert explaining_flood(result) == (FLOOD if is_explained else None)
    assert tracing_seconds(result) == pytest.approx(TRACE_FACTOR / 100 if is_explained else FLOOD_FACTOR)
