"""The events that are shown of a stretch of a trace: all of a short one; of a long one its ends, and some between."""

from collections.abc import Sequence

from raftkit.model import ExplanationStep
from raftkit.report.failure.decided import SHARP_LINES
from raftkit.report.trace_diff import TraceContext, describe_event
from raftkit.trace import (
    Disconnected,
    Event,
    FaultBegan,
    RpcDelayed,
    RpcDropped,
    RpcDuplicated,
    ServerCrashed,
)
from raftkit.trace.servers import ShownRole

MOST_BETWEEN = 5
_FAULTS = (Disconnected, FaultBegan, ServerCrashed)
_BAD_LUCK = (RpcDelayed, RpcDropped, RpcDuplicated)


def key_events(events: Sequence[Event], first: int, last: int) -> tuple[ExplanationStep, ...]:
    """Return what happened from one line to another, both included; nothing if they are the same."""
    if first == last:
        return ()
    known = TraceContext()
    told: dict[int, ExplanationStep] = {}
    weights: dict[int, int] = {}
    for line, event in enumerate(events[:last], 1):
        if line >= first:
            told[line] = ExplanationStep(text=str(describe_event(event, known)), at_ns=event.at_ns, line=line)
        changed = known.note(event)
        stands = changed is not None and known.servers[changed].role in (
            ShownRole.CANDIDATE,
            ShownRole.LEADER,
        )
        weights[line] = 2 if isinstance(event, _FAULTS) or stands else isinstance(event, _BAD_LUCK)
    if last - first <= SHARP_LINES:
        return tuple(told.values())
    between = sorted((weights[line], line) for line in range(first + 1, last - 1))
    # The rate becomes high between the last two lines.
    lines = {first, *(line for _, line in between[-MOST_BETWEEN:]), last - 1, last}
    return tuple(told[line] for line in sorted(lines))
