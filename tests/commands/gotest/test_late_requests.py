"""A held request is named only if the run gets past its failure when it comes on time."""

import pytest

from raftkit.model import SECOND
from raftkit.runner.gotest.tracing.fewer_pauses import Repeated, needed_request
from raftkit.trace import ServerCrashed


@pytest.mark.parametrize(
    ("as_it_was", "on_time", "later", "is_named"),
    [(2, None, 2, True), (2, 9, 2, True), (2, 2, 2, False), (2, None, None, False), (5, None, 5, False)],
    ids=["passes", "fails much later", "fails anyway", "by chance", "arrived long before"],
)
def test_only_a_needed_request_is_named(as_it_was, on_time, later, is_named):
    def repeat(last):
        failed = as_it_was if last.at_ns != SECOND else later if last.percent else on_time
        return Repeated(failed and failed * SECOND, [f"{SECOND} {2 * SECOND}"])

    assert bool(needed_request(repeat, [ServerCrashed(0, 1, 0)])) is is_named
