"""Which ends of a run its slow places excuse."""

from types import SimpleNamespace

import pytest

from raftkit.model import Failure, Verdict
from raftkit.runner.setup.slow_runs import STUCK_NS, is_excused


@pytest.mark.parametrize(
    ("verdict", "kind", "pauses", "since_ns", "is_healed", "expected"),
    [
        pytest.param(Verdict.FAILED, "NoLeader", 1, STUCK_NS - 1, False, True, id="late"),
        pytest.param(Verdict.FAILED, "NoLeader", 1, STUCK_NS, False, False, id="stuck"),
        pytest.param(Verdict.FAILED, "NoLeader", 1, 0, True, False, id="healed"),
        pytest.param(Verdict.FAILED, "NoLeader", 0, 0, False, False, id="never-paused"),
        pytest.param(Verdict.FAILED, "VotedTwice", 1, 0, False, False, id="unsafe"),
        pytest.param(Verdict.FAILED, "DataRace", 1, 0, False, False, id="wrong-at-any-pace"),
        pytest.param(Verdict.VACUOUS, "Vacuous", 1, STUCK_NS, True, True, id="vacuous"),
        pytest.param(Verdict.ERROR, "HarnessFault", 1, 0, False, False, id="error"),
    ],
)
def test_only_what_slowness_can_cause_is_excused(verdict, kind, pauses, since_ns, is_healed, expected):
    slowness, failure = SimpleNamespace(pauses=pauses, until_ns=0), Failure(kind=kind, summary="")
    assert is_excused(verdict, failure, slowness, is_healed=is_healed, now_ns=since_ns) is expected
