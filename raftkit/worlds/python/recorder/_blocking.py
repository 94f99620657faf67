"""Recognises a thread that waits inside a coroutine or a callback, so that its whole event loop stands still."""

from traceback import walk_stack

from raftkit.invariants.recording.records import BlockingKind
from raftkit.simulator import Task
from raftkit.support.paths import is_library_file

_BLOCKING = {
    "LocalPeer.call": BlockingKind.CALL,
    "LocalApplyChannel.put": BlockingKind.APPLY,
    "_Clock.sleep": BlockingKind.SLEEP,
    "AppCall.wait": BlockingKind.OTHER,
    "Condition.wait": BlockingKind.OTHER,
    "Event.wait": BlockingKind.OTHER,
    "Thread.join": BlockingKind.OTHER,
}
"""Only these count. raftkit also holds threads up by itself, as in a slow save, and that is nobody's mistake."""


def find_blocking_call(task: Task) -> BlockingKind | None:
    """Return the kind of call in which the parked thread of an event loop waits. An idle loop is in none."""
    if task.on_park is None or task.glet is None or task.glet.gr_frame is None:
        return None
    codes = [frame.f_code for frame, _ in walk_stack(task.glet.gr_frame)]
    for depth, code in enumerate(codes[:-1]):
        if (kind := _BLOCKING.get(code.co_qualname.rpartition("<locals>.")[2])) is not None:
            # If a package makes the call, the user cannot replace it with its asynchronous twin.
            return BlockingKind.OTHER if is_library_file(codes[depth + 1].co_filename) else kind
    return None
