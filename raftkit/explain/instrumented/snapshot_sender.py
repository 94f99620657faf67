"""Recognises the forms of one bug: the handler of InstallSnapshot sends the snapshot to the service itself.

From run to run, such a Raft deadlocks, leaves a gap, sets its service back, or crashes in its applier. Advice for any
one of these leads to the next. So all get one remedy, and are one defect.
"""

from dataclasses import replace

from raftkit.explain.instrumented.lines.flow import Flow
from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Life, Place, TraceMark, Write
from raftkit.invariants.recording.log import Field
from raftkit.invariants.recording.records import Waiting
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import BugPattern, remedies
from raftkit.trace import SnapshotApplied

_OF_ORDER = (ViolationKind.SNAPSHOT_OVERTAKEN, ViolationKind.SNAPSHOT_WENT_BACK)


def with_remedy(history: History, violation: Violation) -> Violation:
    """Return a violation with the remedy of its pattern, if it is a form of one; else as it is."""
    if violation.kind is ViolationKind.LOCK_HELD:
        return _for_held_lock(history, violation)
    place = violation.step.place
    is_about_applying = violation.kind in _OF_ORDER or _is_about_last_applied(violation.step)
    if not is_about_applying or not _follows_new_snapshot(place):
        return violation
    if (send := _send_by_handler(history, place.life)) is None:
        return violation
    if violation.kind is ViolationKind.SNAPSHOT_OVERTAKEN and isinstance(place, Write):
        # The write that has installed the snapshot is right. The snapshot is late because of who sends it.
        sending = Place(place.life, place.thread, place.position, place.at_ns, place.line, (send,))
        violation = replace(violation, step=Taken(sending, flaw=Flaw.EXACT, also=place.stack[:1]))
    elif place.shows(SnapshotApplied) and isinstance(violation.step, Taken):
        # The message was right when it was built, so no line that has filled it is to blame.
        violation = replace(violation, step=replace(violation.step, value="", flaw=Flaw.EXACT))
    return replace(
        violation, pattern=BugPattern.SNAPSHOT_SENT_BY_HANDLER, advice=remedies.SNAPSHOT_BY_APPLIER
    )


def _follows_new_snapshot(place: Place) -> bool:
    """Whether a step can come from a race between a leader's snapshot and the entries.

    It cannot if the server has got no snapshot, or if the thread installs one that was old when it came. That handler
    lacks a check, and would still throw its log away if another thread did the sending.
    """
    ends = [
        (got, call.named_index)
        for got in place.life.received
        if (call := got.delivered) and call.is_snapshot and got.position <= place.position
    ]
    parent, _ = place.life.parents.get(place.thread, (None, 0))
    own = [(got, end) for got, end in ends if got.thread in (place.thread, parent)]
    return any(end >= (got.state.applied or 0) for got, end in own[-1:] or ends)


def _is_about_last_applied(step: Taken | Omitted) -> bool:
    """Whether a running server has set ``lastApplied`` wrongly, or too late. A restart has no second thread."""
    place = step.place
    if place.life.born is None or place.position <= place.life.born.position:
        return False
    if isinstance(step, Omitted):
        return Field.APPLIED in step.variables
    return isinstance(place, Write) and place.variable is Field.APPLIED


def _for_held_lock(history: History, violation: Violation) -> Violation:
    """Advise against an unlock in place, if a thread holds its lock while it sends to the service.

    Once the lock is free, a second thread can reach that line, and overtake the first.
    """
    holder = violation.step.place
    stacks = (
        wait.stack for end, wait in history.records_of(holder.life, Waiting) if end.thread == holder.thread
    )
    if not (stack := next(stacks, ())) or not history.program.applies(history.program.sites[stack[0]]):
        return violation
    if holder.thread in _installing_threads(holder.life):
        return replace(
            violation, pattern=BugPattern.SNAPSHOT_SENT_BY_HANDLER, advice=remedies.SNAPSHOT_BY_APPLIER
        )
    return replace(violation, advice=remedies.ONE_APPLIER)


def _send_by_handler(history: History, life: Life) -> int | None:
    """Return the statement by which InstallSnapshot, or a thread that it starts, sends to the service.

    If the service has got no snapshot yet, the source of the functions that have installed one decides.
    """
    if given := _last_installed_snapshot(history):
        if given.thread not in _installing_threads(given.life):
            return None  # the handler may send, too, but only into a queue of the applier
        flow = Flow(history.program, Execution(history.recording, given.life), given)
        return flow.stack[0].statement.number if flow.stack else None
    threads, program = _installing_threads(life), history.program
    writes = (write for writes in life.writes.values() for write in writes if write.thread in threads)
    functions = dict.fromkeys(program.sites[number].function for write in writes for number in write.stack)
    statements = (number for function in functions for number in program.functions[function])
    return next((number for number in statements if program.applies(program.sites[number])), None)


def _last_installed_snapshot(history: History) -> TraceMark | None:
    """Return where any server has last given its service a snapshot from a leader, and not one from its own disk."""
    for mark in reversed(history.emitted):
        if type(mark.event) is SnapshotApplied:
            requests = (got.delivered for got in mark.life.received if got.position < mark.position)
            if any(call and call.is_snapshot and call.named_index == mark.event.index for call in requests):
                return mark
    return None


def _installing_threads(life: Life) -> set[int]:
    """Return the threads that have handled an InstallSnapshot, and those that they have started.

    A thread that handles other requests, too, is an event loop. It sends snapshots and entries in their order.
    """
    calls = [(got.thread, call) for got in life.received if (call := got.delivered)]
    threads = {thread for thread, call in calls if call.is_snapshot}
    threads -= {thread for thread, call in calls if not call.is_snapshot}
    for thread, (parent, _) in life.parents.items():  # parents come before their children
        if parent in threads:
            threads.add(thread)
    return threads
