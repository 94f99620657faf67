"""Compares two traces, and describes their first difference in Raft's terms.

``compare`` reads both at once and finds the first event that differs; ``describe_event`` says in words what an event
is; ``describe_difference`` makes sentences of the two: *at 2.314s S2 used to grant its vote for term 4 to S1; now it
refuses*.
"""

from raftkit.report.trace_diff.compare import FirstDifference, TraceContext, compare, describe_event
from raftkit.report.trace_diff.text import DifferenceText, describe_difference

__all__ = [
    "DifferenceText",
    "FirstDifference",
    "TraceContext",
    "compare",
    "describe_difference",
    "describe_event",
]
