"""Proves that a run was stuck at its end, and not merely late.

A tester's patience proves nothing. For example, it waits half a minute for an entry that an extra election has rightly
replaced. So the trace must show something that every correct lab would have done in that time.
"""

from collections.abc import Sequence

from raftkit.model import seconds
from raftkit.runner.setup.slow_runs import STUCK_NS
from raftkit.trace import (
    Applied,
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultEnded,
    Held,
    NetworkChanged,
    OperationCalled,
    OperationReturned,
    Restored,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    Started,
    TestBegan,
)
from raftkit.trace.calls import CallReader

_CHANGES = (Connected, Disconnected, FaultBegan, FaultEnded, NetworkChanged, ServerCrashed, ServerCreated)


def find_stall(events: Sequence[Event]) -> str:
    """Say what was overdue throughout the last ``STUCK_NS`` of a run, while the tester changed nothing; or nothing."""
    began, since_ns = events[0], events[-1].at_ns - STUCK_NS
    assert isinstance(began, TestBegan)
    if any(isinstance(each, _CHANGES) and each.at_ns >= since_ns for each in events):
        return ""
    kinds = list(map(type, events))
    if kinds.count(FaultBegan) > kinds.count(FaultEnded):  # a partition
        return ""
    links = {each.server: type(each) for each in events if isinstance(each, Connected | Disconnected)}
    connected = sorted(server for server, kind in links.items() if kind is Connected)
    if began.clerks:
        return _stuck_clerk(events, since_ns) if len(connected) == began.servers else ""
    networks = [each for each in events if type(each) is NetworkChanged]
    is_lossy = any(each.unreliable or each.long_reordering for each in networks[-1:])
    has_majority = len(began.groups) == 1 and 2 * len(connected) > began.servers
    return _stuck_raft(events, connected, since_ns) if has_majority and not is_lossy else ""


def has_late_pause(events: Sequence[Event]) -> bool:
    """Whether a goroutine was held during the time that :func:`find_stall` looks at."""
    return any(type(each) is Held and each.until_ns > events[-1].at_ns - STUCK_NS for each in events)


def _stuck_raft(events: Sequence[Event], connected: list[int], since_ns: int) -> str:
    """A majority elects a leader. All apply what that leader has applied, or has accepted in its own term."""
    calls = filter(None, map(CallReader().read, events))
    late = [call for call in calls if call.sent_ns >= since_ns and call.source in connected]
    leaders = {call.leadership for call in late if call.leadership}
    if (
        len(leaders) > 1
        or len(connected) == 1
        or any(call.kind is None or call.term is None for call in late)
    ):
        return ""
    if not leaders:
        return f"no connected server has sent anything as a leader since t={seconds(since_ns)}"
    (leader, term), due = leaders.pop(), 0
    applied: dict[int, int] = {}
    for event in events:
        if isinstance(event, Applied | SnapshotApplied | Restored):
            if event.at_ns >= since_ns:
                return ""
            applied[event.server] = max(event.index, applied.get(event.server, 0))
        if type(event) is ServerCrashed and event.server == leader:
            due = 0  # it forgets what is committed
        elif isinstance(event, Applied | Started) and event.server == leader and event.at_ns < since_ns:
            is_due = isinstance(event, Applied) or (event.accepted and event.term == term)
            due = max(due, event.index) if is_due else due
    for server in connected:
        if (index := applied.get(server, 0)) < due:
            return (
                f"S{server} has applied only up to index {index} of {due}, although the leader, "
                f"S{leader}, can reach it"
            )
    return ""


def _stuck_clerk(events: Sequence[Event], since_ns: int) -> str:
    """Some call returns. But the lab lets a handler wait for ever for an index that its server never reaches."""
    waiting: dict[int, OperationCalled] = {}
    last_starts: dict[int | None, Started] = {}
    applied: set[tuple[int, int]] = set()
    for event in events:
        if type(event) is OperationCalled and event.at_ns < since_ns:
            waiting[event.operation] = event
        elif type(event) is OperationReturned:
            if event.at_ns >= since_ns:
                return ""
            waiting.pop(event.operation, None)
        elif type(event) is Started:
            last_starts[event.operation] = event
        elif type(event) is Applied:
            applied.add((event.server, event.index))
    starts = [last_starts.get(operation) for operation in waiting]
    if not starts or not all(each and (each.server, each.index) in applied for each in starts):
        return ""
    first = next(iter(waiting.values()))
    return f"C{first.client}'s call at t={seconds(first.at_ns)} has not returned, although Raft has applied its index"
