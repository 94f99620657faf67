"""Which failures of a lab's own tests a second, tapped run can explain, and what that costs."""

from raftkit.model import Clock, Result

TRACED_KINDS = ("TestFailed", "Panic", "FatalError", "ProcessDied", "TestLimitExceeded")
"""Other failures name their line themselves, or end at a moment of real time."""
TRACE_FACTOR = 6
"""A tapped run and its explanation take about this many times the processor time of the first run."""


def can_be_traced(result: Result) -> bool:
    """Whether a second run of its seed can explain a result."""
    return (
        result.clock is Clock.VIRTUAL and result.failure is not None and result.failure.kind in TRACED_KINDS
    )
