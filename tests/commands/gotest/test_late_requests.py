"""A held request is named only if the run gets past its failure without it."""

import pytest

from raftkit.model import SECOND
from raftkit.runner.gotest.tracing.late_requests import Repeated, needed_request
from raftkit.trace import ServerCrashed


@pytest.mark.parametrize(
    ("with_it", "without_it", "is_named"),
    [(2, None, True), (2, 9, True), (2, 2, False), (5, None, False)],
    ids=["passes without", "fails much later without", "fails anyway", "arrived long before"],
)
def test_only_a_needed_request_is_named(with_it, without_it, is_named):
    def repeat(last):
        failed = without_it if last.at_ns == SECOND else with_it
        return Repeated(failed and failed * SECOND, [f"{SECOND} {2 * SECOND}"])

    assert bool(needed_request(repeat, [ServerCrashed(0, 1, 0)])) is is_named
