"""The example apps survive the power losses of the suite ``disk``."""

import pytest
from app_runs import EXAMPLES, changed_example, run_in_suite

from raftkit.model import Verdict
from raftkit.suite import suites_dir


@pytest.mark.nightly
@pytest.mark.parametrize("example", sorted(folder.name for folder in EXAMPLES.glob("with_*")))
@pytest.mark.parametrize("test", ["TestAllServersDisk", "TestEachOperationDisk1"])
def test_an_example_survives_power_losses(child, tmp_path, example, test):
    changed_example(tmp_path, example, {})
    result = run_in_suite(child, tmp_path, suites_dir() / "disk.yaml", test, seed=2)
    assert result.verdict is Verdict.PASSED
