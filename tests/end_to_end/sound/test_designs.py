"""The sound designs of ``impls/sound`` pass: the lab's tests by a sample, the storms, and every oracle."""

from pathlib import Path

import pytest

from raftkit.model import USUAL_MODE, Limits, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir

pytestmark = pytest.mark.slow

DESIGNS = Path(__file__).parents[3] / "impls" / "sound"
SAMPLE = [
    ("2A.yaml", "TestReElection2A"),
    ("2B.yaml", "TestRejoin2B"),
    ("2B.yaml", "TestConcurrentStarts2B"),
    ("2C.yaml", "TestPersist12C"),
    ("2D.yaml", "TestSnapshotInstallCrash2D"),
    ("storm.yaml", "TestCrashStorm"),
]
"""What 2A-2D and the storms ask for, at a tenth of their cost; ``raftkit test --impl impls/sound/NAME.py`` has all."""


@pytest.mark.parametrize(
    "design", sorted({*DESIGNS.glob("*.py")} - {*DESIGNS.glob("reference*.py")}), ids=lambda path: path.stem
)
def test_a_sound_design_is_never_failed(design: Path) -> None:
    """Nor does any of them turn a run vacuous."""
    for suite, test in SAMPLE:
        request = RunRequest(
            suite=str(suites_dir() / suite),
            test=test,
            implementation=str(design),
            seed=1,
            limits=Limits(),
            mode=USUAL_MODE,
        )
        result = run_and_explain(request)
        assert result.verdict is Verdict.PASSED, f"{test}: {result.reason}"
