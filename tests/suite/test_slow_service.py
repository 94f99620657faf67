"""A service that is slow holds entries up while a snapshot arrives, which no other test brings about."""

from pathlib import Path

import pytest

from raftkit.model import USUAL_MODE, Limits, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain

ROOT = Path(__file__).parents[2]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("implementation", "verdict"),
    [
        pytest.param("mutants/goes_back_to_what_it_had_applied.py", Verdict.FAILED, id="goes-back"),
        pytest.param("reference", Verdict.PASSED, id="reference"),
    ],
)
def test_who_forgets_a_snapshot_that_came_meanwhile_fails(implementation: str, verdict: Verdict) -> None:
    request = RunRequest(
        suite=str(ROOT / "suites" / "storm.yaml"),
        test="TestSlowServiceStorm",
        implementation=str(ROOT / "impls" / implementation),
        seed=3,
        limits=Limits(),
        mode=USUAL_MODE,
    )
    assert run_and_explain(request).verdict is verdict
