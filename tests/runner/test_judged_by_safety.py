"""``judged_by: safety``: a test's own checks fail nobody, what is wrong in any case does."""

import pytest

from raftkit.model import Verdict

RAFT = """
    class Raft:
        def __init__(self, peers, me, persister, apply_ch):
            self.me = me
        def start(self, command):
            {start}
        def get_state(self):
            return 1, {leads}
        def kill(self):
            pass
"""
AGREE = "- agree: {command: 7, servers: all}\n"


@pytest.mark.parametrize(
    ("implementation", "steps", "kind", "verdict"),
    [
        pytest.param({}, AGREE, "AgreementFailed", Verdict.VACUOUS, id="no-agreement"),
        pytest.param({}, "- check_one_leader\n", "NoLeader", Verdict.VACUOUS, id="no-leader"),
        pytest.param({}, "- check: {that: 1 > 2}\n", "CheckFailed", Verdict.VACUOUS, id="own-check"),
        pytest.param(
            {"leads": "True"}, "- check_one_leader\n", "ElectionSafetyViolated", Verdict.FAILED, id="a-rule"
        ),
        pytest.param({"start": "raise KeyError(7)"}, AGREE, "KeyError", Verdict.CRASHED, id="an-exception"),
    ],
)
def test_only_what_is_wrong_in_any_case_fails(run, implementation, steps, kind, verdict):
    """The same run fails as usual without it."""
    source = RAFT.format(**{"start": "return 0, 1, False", "leads": "False", **implementation})
    usual = run(steps, source)
    assert (usual.failure.kind, usual.verdict.is_inconclusive) == (kind, False)
    result = run(steps, source, judged_by="safety")
    assert result.verdict is verdict
    assert kind in f"{result.failure.kind} {result.reason}"
