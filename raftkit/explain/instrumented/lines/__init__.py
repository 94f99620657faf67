"""From a violation to lines of source: the line to blame, and the lines that its values and conditions come from.

For a missing step, the excerpt has the branch that ran, and the small helpers that it called. A line is blamed only
if one condition kept the step from running, or if a statement for the step ran with a wrong value. An excerpt names
an exception that was caught on the way. It does not enter the course's ``persister.go``, a function that only logs,
or a lab's own ``min`` and ``max``.
"""

from raftkit.explain.instrumented.lines.listing import Origin, origin_of

__all__ = ["Origin", "origin_of"]
