"""Finds a call that blocks a server's event loop, such as ``time.sleep(1)`` in a coroutine.

All other tasks of that server then seem to be stuck at their ``await``, and none of them is to blame.
"""

from collections import Counter
from dataclasses import replace
from typing import NamedTuple

from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Place
from raftkit.invariants.recording.records import Blocked, BlockingKind
from raftkit.invariants.violation import STALL_NS, Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import Failure, seconds
from raftkit.model.failure_kinds import is_overdue
from raftkit.trace import FaultBegan

_AWAITED_FORMS = {
    BlockingKind.CALL: "`await peer.call_async(...)`",
    BlockingKind.APPLY: "`await apply_ch.put_async(...)`",
    BlockingKind.SLEEP: "`await asyncio.sleep(...)`",
    BlockingKind.OTHER: "`await asyncio.to_thread(...)`",
}
"""The cause names these, too, because a small screen has no room for the remedy."""
_REMEDIES = {
    BlockingKind.CALL: "in a coroutine, write `await peer.call_async(...)` instead of `peer.call(...)`",
    BlockingKind.APPLY: "in a coroutine, write `await apply_ch.put_async(...)` instead of `apply_ch.put(...)`",
    BlockingKind.SLEEP: "in a coroutine, write `await asyncio.sleep(...)` instead of `time.sleep(...)`",
    BlockingKind.OTHER: "await an asynchronous version of this call, or run it with `await asyncio.to_thread(...)`",
}


class _Block(NamedTuple):
    """A blocking call, the place at which it ended, and how much of it lies in the time that is examined."""

    end: Place
    call: Blocked
    lasted_ns: int


def find_block_behind(
    history: History, failure: Failure, effect: Violation | None, lately_ns: int
) -> Violation | None:
    """Return the call that has blocked a loop for most of the time in which its server should have acted.

    ``effect`` is the step that would be blamed otherwise. Without one, the time from ``lately_ns`` on is examined.
    """
    if effect and effect.delay_ns is None:
        return None  # to be slow is no excuse for a forbidden step
    if effect and isinstance(effect.step, Omitted):
        begin_ns, end_ns = effect.step.idle or (effect.at.at_ns, effect.at.at_ns + (effect.delay_ns or 0))
        if found := _blocking_call(history, effect.at.server, begin_ns, end_ns):
            return found
    if effect or not (is_overdue(failure.kind) or failure.any_evidence.unreturned_call):
        return None
    servers = sorted({life.server for life in history.lives})
    calls = (_blocking_call(history, server, max(0, lately_ns), history.trace.end_ns) for server in servers)
    blocked = [call for call in calls if call]
    suspects = failure.explanation.servers[:1] if failure.explanation else ()
    # A minority may stand still without harm, unless the trace points at one of its servers.
    is_too_many = 2 * len(blocked) >= len(servers)
    return next((call for call in blocked if is_too_many or call.at.server in suspects), None)


def find_longest_block(history: History) -> Violation | None:
    """Return the longest blocking call of a run, if it is long enough to cause an election."""
    longest = max(_blocks(history, 0, history.trace.end_ns), key=lambda each: each.lasted_ns, default=None)
    return (
        _blocking_call(history, longest.end.server, longest.call.since_ns, longest.end.at_ns)
        if longest
        else None
    )


def _blocks(history: History, begin_ns: int, end_ns: int) -> list[_Block]:
    """Return the blocking calls in a time. One in which raftkit has frozen the server only seems to be long."""
    freezes = [fault for fault in history.trace.all(FaultBegan) if fault.kind == "freeze"]
    return [
        _Block(end, call, lasted_ns)
        for end, call in history.records_of(None, Blocked)
        if call.stack and (lasted_ns := min(end.at_ns, end_ns) - max(call.since_ns, begin_ns)) > 0
        if not any(
            end.server in each.servers and call.since_ns <= each.at_ns <= end.at_ns for each in freezes
        )
    ]


def _blocking_call(history: History, server: int, begin_ns: int, end_ns: int) -> Violation | None:
    """Return the statement that has blocked a server longest, if it was blocked for more than half of a time."""
    blocks = [each for each in _blocks(history, begin_ns, end_ns) if each.end.server == server]
    by_site = Counter[int]()
    for block in blocks:
        by_site[block.call.stack[0]] += block.lasted_ns
    if by_site.total() <= max(STALL_NS, (end_ns - begin_ns) // 2):
        return None
    ((number, blocked_ns),) = by_site.most_common(1)
    end, call, _ = next(each for each in blocks if each.call.stack[0] == number)
    site = history.program.sites[number]
    text = (
        f"{end.who} blocked its event loop at {site.file}:{site.line} for {seconds(blocked_ns)}, between "
        f"t={seconds(begin_ns)} and t={seconds(end_ns)}. Unlike {_AWAITED_FORMS[call.kind]}, that call lets no other "
        "task run"
    )
    step = Taken(replace(end, stack=call.stack), flaw=Flaw.EXACT)
    return Violation(ViolationKind.EVENT_LOOP_BLOCKED, text, step, blocked_ns, advice=_REMEDIES[call.kind])
