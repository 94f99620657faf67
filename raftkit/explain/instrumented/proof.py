"""How much a failed run proves about a violation.

A step is the cause only if a chain of exact links leads from it to the failure, and the step itself is proved. Fields
alone prove it only where the run bears their reading out: a misread field can lie on a true chain, too.
"""

from dataclasses import replace

from raftkit.explain.cause import Grounds
from raftkit.invariants.recording.field_validation import find_doubts
from raftkit.invariants.recording.history import History
from raftkit.invariants.violation import Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.invariants.witnesses import Witnesses, is_suspicion
from raftkit.invariants.witnesses.by_harm import harm_done, may_have_harmed
from raftkit.model import Failure
from raftkit.trace.clones import Clones

PLAIN_FACTS = (
    ViolationKind.LOCK_NOT_RELEASED,
    ViolationKind.LOCK_HELD,
    ViolationKind.SWALLOWED_ERROR,
    ViolationKind.NEVER_AWAITED,
    ViolationKind.EVENT_LOOP_BLOCKED,
)
"""The recorder has seen these itself, and no field was read for them."""


class StepProof:
    """Asks the witnesses of a failed run. The failure is one of them, for the steps that a chain leads to."""

    def __init__(self, history: History, failure: Failure, clones: Clones | None) -> None:
        self._history = history
        self._failure = failure
        self._witnesses = Witnesses(history, clones)
        self.doubts = find_doubts(history)

    def may_be_blamed(self, violation: Violation) -> bool:
        """Whether a step may stand on the screen, as a cause or as a hint."""
        return (
            may_have_harmed(self._failure, violation, self._history) or self.confirmed(violation) is not None
        )

    def confirmed(self, violation: Violation) -> Violation | None:
        """Return a step with its witness, if it needs one; None if it lacks one."""
        if not is_suspicion(violation):
            return violation
        witness = self._witnesses.testimony(violation)
        return replace(violation, witness=witness) if witness else None

    def as_cause(self, violation: Violation) -> Violation:
        """Return a step that the failure goes back to, with all that this failure adds to its proof."""
        confirmed = self.confirmed(violation)
        harm = harm_done(self._failure, violation, self._history) if violation.delay_ns is None else ""
        if harm:
            return replace(confirmed or replace(violation, witness=harm), may_be_safe=False)
        if confirmed and (confirmed.witness or confirmed.is_borne_out(self.doubts)):
            return confirmed
        return replace(violation, may_be_safe=True)


def grounds_of(violation: Violation, *, is_linked: bool) -> Grounds:
    """Return what a step shows. ``is_linked`` says whether it is about the failure's own entry, term or value."""
    if violation.kind in PLAIN_FACTS:
        return Grounds.FACT
    return Grounds.VIOLATION if violation.is_sure and is_linked else Grounds.INFERENCE
