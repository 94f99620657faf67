"""What to do about a fault that met nobody depends on the kind of fault."""

import pytest

from raftkit.model import FailureLocation
from raftkit.runner.judging.failures import no_fault_effect


@pytest.mark.parametrize(
    ("kind", "advice"),
    [("crash", "a leader does not reply to RPCs"), ("partition", "make the fault last longer")],
)
def test_advice_on_a_crash_at_a_point_is_about_that_point(kind: str, advice: str) -> None:
    where = FailureLocation(suite="x.yaml", line=3, test="T", step="", at_ns=0)
    assert advice in no_fault_effect([(4, kind, "x")], where).advice
