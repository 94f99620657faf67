"""Which failures of a lab's own tests share one search for their line."""

import pytest

from raftkit.model import Failure
from raftkit.runs.batch.failure_signature import FailureSignature


@pytest.mark.parametrize(
    ("kind", "summary", "is_alike"),
    [
        ("TestFailed", "one(7) failed to reach agreement", True),
        ("TestFailed", "expected one leader, got none", False),
        ("Panic", "one(7) failed to reach agreement", False),
    ],
)
def test_two_lines_look_alike_only_if_the_tester_says_the_same_there(kind, summary, is_alike):
    first = FailureSignature.of(
        Failure(kind=kind, summary="one(100) failed to reach agreement"), 0, "config.go:5"
    )
    second = FailureSignature.of(Failure(kind=kind, summary=summary), 0, "config.go:9")
    assert (first.symptom == second.symptom) is is_alike
