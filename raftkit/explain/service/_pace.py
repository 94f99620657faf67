"""Where the time of a slow test has gone."""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from statistics import median

from raftkit.explain.by_kind import NO_CAUSE
from raftkit.explain.cause import Cause, in_ms
from raftkit.explain.service._operations import ClerkOperation
from raftkit.model import SLOW_CALLS
from raftkit.support.text import pluralize
from raftkit.trace import Applied, RpcSent, Started
from raftkit.trace.history import RunHistory


def pace(history: RunHistory, operations: Sequence[ClerkOperation]) -> Cause:
    """Say how long a call takes, and how much of that Raft takes. Medians leave out the wait for the first leader."""
    times = [each.returned.at_ns - each.called.at_ns for each in operations if each.returned]
    if not times:
        return NO_CAUSE
    text = f"{pluralize(len(times), 'call')} returned, and the median call took {in_ms(median(times))}"
    if until_applied := list(_times_until_applied(history)):
        text += (
            f". After start(), a command took {in_ms(median(until_applied))} to reach the leader's service"
        )
        if until_sent := list(_times_until_sent(history)):
            text += f", and the leader sent its next AppendEntries after {in_ms(median(until_sent))}"
    return Cause(SLOW_CALLS, (), text)


def _times_until_applied(history: RunHistory) -> Iterator[int]:
    started_ns: dict[tuple[int, int], int] = {}
    for event in history.events:
        if type(event) is Started and event.accepted:
            started_ns[event.server, event.index] = event.at_ns
        elif type(event) is Applied and (event.server, event.index) in started_ns:
            yield event.at_ns - started_ns.pop((event.server, event.index))


def _times_until_sent(history: RunHistory) -> Iterator[int]:
    sent: dict[int, list[RpcSent]] = {}
    for call in history.appends:
        sent.setdefault(call.source, []).append(call.request)
    for start in history.starts:
        own = sent.get(start.server, [])
        if (position := bisect_left(own, history.line(start), key=history.line)) < len(own):
            yield own[position].at_ns - start.at_ns
