"""Finds the write that last moved a server's election timer.

The timer is a deadline, the time of the last heartbeat, a ``time.Timer``, a flag, or a counter of ticks.
"""

from collections.abc import Collection, Iterator
from itertools import pairwise

from raftkit.explain.instrumented.facts._last_change import FieldAt, RecordedFields
from raftkit.invariants.recording.field_values import FieldWrite
from raftkit.invariants.recording.incarnation import Life
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.recording.records import TimeKind, TimeValue

_TIMER = "time|deadline|elapsed|heard|heartbeat|expir|tick|last.*(rec|contact|seen|active|reset)"
_ELECTION = "elect|deadline|timeout"


def timer_fields(
    fields: RecordedFields, life: Life, position: int, read: Collection[str]
) -> Iterator[FieldAt]:
    """Yield the likeliest timer at its last restart, and then the field with its length, if there is one.

    Args:
        read: The paths that the shown lines read.
    """
    known = {path: fields.writes_until(FieldAt(life, path, position)) for path in fields.of(life)}
    paths = [path for path, writes in known.items() if writes and is_time(path, writes[-1])]
    paths.sort(
        key=lambda path: (not fields.ever_changes(path), path not in read, not mentions(_ELECTION, [path]))
    )
    lengths = [path for path in paths if _is_length(path, known[path][-1])]
    for path in [path for path in paths if path not in lengths][:1]:
        yield FieldAt(life, path, _last_restart(known[path]).position)
    for path in [path for path in lengths if mentions(_ELECTION, [path])][:1]:
        yield FieldAt(life, path, position)


def is_time(path: str, write: FieldWrite) -> bool:
    """Whether a field is about time, by its type or else by its name."""
    is_number = isinstance(write.value, int | float)
    return isinstance(write.value, TimeValue) or (is_number and mentions(_TIMER, [path]))


def _is_length(path: str, write: FieldWrite) -> bool:
    if isinstance(write.value, TimeValue):
        return write.value.kind is TimeKind.DURATION
    return type(write.value) is not bool and mentions("(timeout|interval|duration)(ms|s)?$", [path])


def _last_restart(writes: list[FieldWrite]) -> FieldWrite:
    """Skip what the ticker itself does: it counts ticks, or clears the flag that a handler has set."""
    if type(writes[-1].value) is bool:
        return next((write for write in reversed(writes) if write.value), writes[-1])
    steps = [
        (new.value - old.value, new)
        for old, new in pairwise(writes)
        if type(old.value) is int and type(new.value) is int
    ]
    tick = next((step for step, _ in steps if abs(step) == 1), None)
    return next((write for step, write in reversed(steps) if step != tick), writes[-1])
