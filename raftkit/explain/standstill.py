"""Where a test has run out of time: its last wait, and what the group looked like when it made no progress."""

from collections.abc import Collection, Iterable, Iterator

from raftkit.explain.cause import at, listed_servers
from raftkit.explain.moments._servers import who_lacks_what
from raftkit.model import SECOND, Failure
from raftkit.model.failure_kinds import is_overdue
from raftkit.support.text import pluralize
from raftkit.trace import (
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultEnded,
    NetworkChanged,
    ServerCrashed,
    StepBegan,
)
from raftkit.trace.calls import Call
from raftkit.trace.history import RunHistory

LATELY_NS = 2 * SECOND
"""The lab's tester waits so long for one command."""


def who_stood_still(history: RunHistory) -> str:
    """Return some sentences on the end of a run. They state facts, and blame nobody."""
    changes = [each for each in history.events if isinstance(each, Connected | Disconnected | ServerCrashed)]
    by_server, last_change = {each.server: each for each in changes}, changes[-1] if changes else None
    connected = {server for server, change in by_server.items() if type(change) is Connected}
    # Only the time counts since the test last changed who is connected.
    since_ns = (
        max(history.end_ns - LATELY_NS, last_change.at_ns) if last_change else history.end_ns - LATELY_NS
    )
    calls = [call for call in history.calls if call.sent_ns >= since_ns and call.source in connected]
    sentences = [_reachable_text(history, connected, last_change)]
    if leadership := _leadership_text(calls):
        sentences.append(f"in the last {(history.end_ns - since_ns) / SECOND:.1f} s, {leadership}")
    sentences += [step.text for step in who_lacks_what(history)]
    return ". ".join(text[0].upper() + text[1:] for text in sentences)


def _reachable_text(history: RunHistory, connected: set[int], last_change: Event | None) -> str:
    """Say which servers were connected since when, and whether a fault or an unreliable network was still there."""
    if not connected or last_change is None:
        return "no server was connected"
    who = "all servers" if len(connected) == history.size else listed_servers(connected)
    text = f"{who} {'were' if len(connected) > 1 else 'was'} connected since {at(last_change)}"
    is_fault_going_on = len(history.all(FaultBegan)) > len(history.all(FaultEnded))
    if is_fault_going_on:
        text += f", during the {history.all(FaultBegan)[-1].text}"
    is_unreliable = any(each.unreliable for each in history.all(NetworkChanged)[-1:])
    return f"{text}, over an unreliable network" if is_unreliable else text


def _leadership_text(calls: list[Call]) -> str:
    """Say who led the highest term among these calls, and which followers refused all of its requests."""
    from_leaders = [call for call in calls if call.is_from_leader]
    if not from_leaders:
        return _no_leader_text(calls)
    last = max(from_leaders, key=lambda call: call.term or 0)
    text = f"S{last.source} led term {last.term}"
    if (term_count := len({call.term for call in from_leaders})) > 1:
        text += f", the last of {term_count} terms with a leader"
    for follower, count in _refusing_followers([call for call in from_leaders if call.term == last.term]):
        text += f"; S{follower} refused all {count} requests that it answered"
    return text


def _refusing_followers(calls: list[Call]) -> Iterator[tuple[int, int]]:
    """Yield each server that has refused all of these calls that it answered readably, and how many these were."""
    for follower in sorted({call.target for call in calls}):
        answered = [call for call in calls if call.target == follower and call.is_accepted is not None]
        if answered and not any(call.is_accepted for call in answered):
            yield follower, len(answered)


def _no_leader_text(calls: list[Call]) -> str:
    """Say whether there were elections, where nobody sent as a leader; nothing if an unreadable request may have."""
    unreadable = (call for call in calls if call.kind is None or call.term is None)
    if any(not call.is_probe for call in unreadable):  # a probe only tests a server's link to itself
        return ""
    terms = {call.term for call in calls if call.is_vote_request}
    elections = (
        f"there were candidates in {pluralize(len(terms), 'term')}" if terms else "none asked for votes"
    )
    return f"none of them acted as leader, and {elections}"


# The wait in which a test has run out of time. A delay explains a timeout only if it covers most of that.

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
