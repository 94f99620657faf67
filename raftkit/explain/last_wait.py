"""The wait in which a test has run out of time. A delay explains a timeout only if it covers most of that."""

from collections.abc import Iterable

from raftkit.model import SECOND, Failure
from raftkit.model.failure_kinds import is_overdue
from raftkit.trace import StepBegan
from raftkit.trace.run_history import RunHistory

SHORTEST_WAIT_NS = SECOND
"""No test gives an election or an agreement less time."""
_TIMEOUTS = ("TestLimitExceeded", "NoAttemptSucceeded", "MembersDiffer", "ReadNeverEnds", "NothingAnswered")


def is_timeout(failure: Failure) -> bool:
    """Whether a test has failed because it waited in vain."""
    return is_overdue(failure.kind) or failure.kind in _TIMEOUTS or failure.any_evidence.no_acceptor


class LastWait:
    """It begins with the test's last long step. A check that takes no time judges the sleep before it."""

    def __init__(self, history: RunHistory) -> None:
        self._end_ns = history.end_ns
        steps_ns = (step.at_ns for step in history.all(StepBegan))
        self.began_ns = max((each for each in steps_ns if each <= self._end_ns - SHORTEST_WAIT_NS), default=0)

    def is_covered(self, delays: Iterable[tuple[int, int]]) -> bool:
        """Whether delays, each from one time to another, fill more than half of it."""
        covered_ns, reached_ns = 0, self.began_ns
        for first_ns, last_ns in sorted(delays):
            if (last_ns := min(last_ns, self._end_ns)) > reached_ns:
                covered_ns += last_ns - max(first_ns, reached_ns)
                reached_ns = last_ns
        return 2 * covered_ns > self._end_ns - self.began_ns
