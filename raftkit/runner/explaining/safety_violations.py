"""Decides which findings prove that a Raft is unsafe. Those fail a command, even if all of its tests have passed.

Invariants: the answer follows from the failure alone, and no pause or delay can make it true of a correct Raft. So
the proof must not rest on raftkit's reading of the servers' fields alone, because a correct design can look wrong
there. Nor does a hang, a data race or a lab's own ``panic`` count: none shows a wrong value, and the last may only
mean that raftkit has paused a goroutine for longer than the author expected.

A finding is *confirmed* if this holds both for the run that found it, and for a repeat with the same seed
(``raftkit/sessions/batch/tally/findings.py``).
"""

import re

from raftkit.course.complaints import is_wrong_at_any_pace
from raftkit.model import INVARIANT_VIOLATION, Failure
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.stack_text import crash_stack
from raftkit.report.failure.rows import own_frames

_BY_RUNTIME = re.compile(
    r"runtime error:|send on closed channel|close of \w+ channel|assignment to entry in nil map|"
    r"interface conversion:|sync: "
)
"""Any other panic is the lab's own."""


def is_safety_violation(failure: Failure | None) -> bool:
    """Whether the failure of an extra run has evidence beyond the servers' fields."""
    if failure is None:
        return False
    if failure.kind == INVARIANT_VIOLATION:
        return bool(failure.witness)  # the messages or a clone have confirmed what the fields show
    if failure.kind == "TestFailed":
        return is_wrong_at_any_pace(failure)  # a tester that has only waited in vain proves nothing
    if is_runtime_panic(failure):
        # A tester that finds no leader uses -1 as an index, so the innermost frame must be the lab's.
        stack = crash_stack(failure.details, failure.thread_lines)
        return bool(stack) and stack[0] in own_frames(failure)
    return has_trait(failure.kind, Trait.SAFETY)


def is_runtime_panic(failure: Failure) -> bool:
    """Whether Go's runtime has ended the program, and not a call of ``panic`` in the lab or its tester."""
    if failure.kind == "Panic":
        return bool(_BY_RUNTIME.match(failure.variant))
    return failure.kind == "FatalError"  # only the runtime raises these, as for concurrent map writes
