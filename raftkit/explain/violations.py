"""Turns the violation of a state invariant into a failure, so that all reports can show it."""

from dataclasses import replace

from raftkit.explain.cause import Cause
from raftkit.explain.instrumented.conclusion import cause_of_step
from raftkit.invariants.check import find_reported_step
from raftkit.invariants.recording.history import History
from raftkit.invariants.violation import Violation
from raftkit.model import INVARIANT_VIOLATION, Failure
from raftkit.model.evidence import Evidence


def failure_of_step(violation: Violation) -> Failure:
    """Return a step without its line. ``explain`` adds that, given a recording with statements."""
    place = violation.step.place
    return Failure(
        kind=INVARIANT_VIOLATION,
        variant=violation.name,
        summary=f"server {place.server} {violation.kind.words}",
        observed=violation.text,
        servers=(place.server,),
        witness=violation.witness,
        evidence=Evidence(rule_broken_ns=place.at_ns),
    )


def find_step_again(failure: Failure, history: History) -> Cause | None:
    """Return the step of such a failure as its cause, with its line."""
    violation = find_reported_step(history, failure)
    return cause_of_step(failure, history, replace(violation, witness=failure.witness)) if violation else None
