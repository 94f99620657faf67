"""One event can get a warning from one oracle, and fail the test by another."""

from raftkit import trace as events
from raftkit.explain.story import _noticed_at
from raftkit.model import Failure
from raftkit.trace.history import RunHistory


def test_a_failure_is_noticed_at_its_event_and_not_at_the_warning():
    claim = events.StateRead(5, 1, 2, True)
    history = RunHistory(
        [claim, events.Warned(5, "look out"), events.TestEnded(5, "failed", "VotedTwice: a")]
    )
    assert _noticed_at(Failure(kind="VotedTwice", summary="a"), history) == claim
