"""Recognises a panic that the course's tester has caused itself, by calling a method of a nil Raft.

When the tester of 2021 crashes a server, it sets ``cfg.rafts[i]`` to nil. If its applier is still busy with a message
of that server, it calls ``cfg.rafts[i].Snapshot``, which panics at the student's first use of ``rf``.

Only the words change. ``go test`` fails there, too, and a lab could print such a panic to get rid of a failure.
"""

import re
from dataclasses import replace

from raftkit.model import Failure
from raftkit.runner.gotest.goroutines import Stack, stack_text

NIL_RAFT = "nil_raft"
"""The variant of such a failure. No second run must look for its line among the student's."""
_CALL_ON_NIL = re.compile(r"\.\(\*Raft\)\.(Snapshot|CondInstallSnapshot)\(0x0,")
"""Go prints the receiver first. It adds a question mark to a value that may be outdated, which proves nothing."""


def with_nil_raft(failure: Failure, dump: str, stack: Stack) -> Failure:
    """Return a panic's failure; in other words if its goroutine is the tester's, and has called a nil Raft."""
    call = _CALL_ON_NIL.search(dump.partition("\ngoroutine ")[2].partition("\n\n")[0])
    if not (
        call and stack.testers_place and stack.students and stack.students[-1].function == f"Raft.{call[1]}"
    ):
        return failure
    testers = replace(stack, frames=tuple(frame for frame in stack.frames if not frame.is_students))
    return replace(
        failure,
        variant=NIL_RAFT,
        observed=f"the tester itself called {call[1]} on a nil *Raft, at {stack.testers_place}. The tester of 2021 "
        "does that if it crashes a server whose last ApplyMsg it has not handled yet",
        details=stack_text("a goroutine", testers),
        advice=f"this can make a correct Raft fail under go test, too; to be safe, make {call[1]} return if rf == nil",
    )
