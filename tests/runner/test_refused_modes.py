"""A way to run that cannot work is refused beforehand, so it never fails an implementation."""

import pytest

from raftkit.contract import locate
from raftkit.errors import ContractError, RunFailed
from raftkit.model import Clock, RunMode, Verdict
from raftkit.runner.setup.unsupported_tests import refuse_faults, refuse_mode
from raftkit.suite import find_tests, suites_dir
from raftkit.support.paths import impls_dir

GO, PYTHON = str(impls_dir() / "go/2022"), str(impls_dir() / "reference")


@pytest.mark.parametrize(
    ("implementation", "mode", "found"),
    [
        (GO, {"preempt": True}, "--preempt"),
        (GO, {"race": True, "isolate": True}, "--race and --isolate"),
        (GO, {"clock": Clock.REAL, "race": True}, "--clock real and --race"),
        (GO, {"clock": Clock.REAL, "apart": True}, "--clock real and --apart"),
        (PYTHON, {"clock": Clock.REAL}, "--clock real"),
    ],
    ids=["preempt", "isolated race", "real race", "real apart", "real Python"],
)
def test_the_refusal_names_the_options(implementation, mode, found):
    with pytest.raises(ContractError) as refused:
        refuse_mode(locate(implementation), RunMode(**mode))
    assert refused.value.found == found


@pytest.mark.slow
def test_go_runs_in_real_time_but_cannot_be_frozen_there():
    lab, real = locate(GO), RunMode(clock=Clock.REAL)
    (test,) = find_tests(["TestLongFreezeChaos"], suites_dir=suites_dir())
    refuse_mode(lab, real)
    refuse_faults(lab, RunMode(), test)
    with pytest.raises(RunFailed) as refused:
        refuse_faults(lab, real, test)
    assert refused.value.verdict is Verdict.NOT_APPLICABLE
