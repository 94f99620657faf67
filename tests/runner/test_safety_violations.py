"""Which failures of an extra run have evidence beyond the servers' fields."""

import pytest

from raftkit.model import INVARIANT_VIOLATION, Failure
from raftkit.runner.explaining.failure_signature import FailureSignature

OUT_OF_RANGE = "runtime error: index out of range [-1]"
RAFT, TESTER = "    raft/raft.go:7  Raft.at\n", "    raft/config.go:9  config.one\n"
IN_GO_FORMAT = "lab/raft.(*Raft).at(0x1)\n\t/lab/src/raft/raft.go:7\n"


@pytest.mark.parametrize(
    ("fields", "has_evidence"),
    [
        ({"kind": INVARIANT_VIOLATION, "witness": "a clone has voted again"}, True),
        ({"kind": INVARIANT_VIOLATION}, False),
        ({"kind": "TestFailed", "summary": "term 3 has 2 (>1) leaders"}, True),
        ({"kind": "TestFailed", "summary": "apply error: commit index=3 server=1 5 != server=2 6"}, True),
        ({"kind": "TestFailed", "summary": "one(5) failed to reach agreement"}, False),
        ({"kind": "TestFailed", "summary": "got index 3 but expected 2"}, False),
        ({"kind": "Panic", "variant": OUT_OF_RANGE, "details": RAFT + TESTER}, True),
        ({"kind": "Panic", "variant": OUT_OF_RANGE, "details": IN_GO_FORMAT}, True),
        ({"kind": "Panic", "variant": OUT_OF_RANGE, "details": TESTER + RAFT}, False),
        ({"kind": "Panic", "variant": OUT_OF_RANGE}, False),
        ({"kind": "Panic", "variant": "no answer in time", "details": RAFT}, False),
        ({"kind": "FatalError", "variant": "concurrent map writes", "details": RAFT}, True),
        ({"kind": "CommittedWithoutMajority"}, True),
        ({"kind": "AgreementFailed"}, False),
        ({"kind": "TestLimitExceeded"}, False),
        ({"kind": "Deadlock"}, False),
        ({"kind": "DataRace"}, False),
        ({"kind": "ProcessDied", "details": RAFT}, False),
        ({"kind": "CheckFailed"}, False),
    ],
    ids=str,
)
def test_the_signature_says_whether_there_is_evidence(fields, has_evidence):
    assert FailureSignature.of(Failure(**{"summary": ""} | fields)).has_evidence is has_evidence
