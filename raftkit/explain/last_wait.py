"""The wait in which a test has run out of time. A delay explains a timeout only if it covers most of that."""

from collections.abc import Collection, Iterable

from raftkit.model import SECOND, Failure
from raftkit.model.failure_kinds import is_overdue
from raftkit.trace import Event, StepBegan
from raftkit.trace.run_history import RunHistory

_TIMEOUTS = ("TestLimitExceeded", "NoAttemptSucceeded", "MembersDiffer", "ReadNeverEnds", "NothingAnswered")


def is_timeout(failure: Failure) -> bool:
    """Whether a test has failed because it waited in vain."""
    return is_overdue(failure.kind) or failure.kind in _TIMEOUTS or failure.any_evidence.no_acceptor


class LastWait:
    """It begins with the test's last step of a second or more. A quick check judges the sleep before it."""

    def __init__(self, history: RunHistory) -> None:
        self._end_ns = history.end_ns
        self.began_ns = self._last_of(history.all(StepBegan))
        self._retried_ns = max(self.began_ns, self._last_of(history.starts))

    def _last_of(self, events: Iterable[Event]) -> int:
        return max((each.at_ns for each in events if each.at_ns <= self._end_ns - SECOND), default=0)

    def is_covered(self, delays: Collection[tuple[int, int]]) -> bool:
        """Whether delays fill more than half of it, or of the wait for the last command that it has started."""
        return self._fill_half(delays, self.began_ns) or self._fill_half(delays, self._retried_ns)

    def _fill_half(self, delays: Iterable[tuple[int, int]], began_ns: int) -> bool:
        covered_ns, reached_ns = 0, began_ns
        for first_ns, last_ns in sorted(delays):
            if (last_ns := min(last_ns, self._end_ns)) > reached_ns:
                covered_ns += last_ns - max(first_ns, reached_ns)
                reached_ns = last_ns
        return 2 * covered_ns > self._end_ns - began_ns
