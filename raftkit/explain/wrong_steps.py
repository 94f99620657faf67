"""Words a wrong step that a check of fields has found as a failure, so that all reports can show it."""

from dataclasses import replace

from raftkit.explain.cause import Cause
from raftkit.explain.instrumented.conclusion import cause_of_step
from raftkit.invariants.check import find_reported_step
from raftkit.invariants.recording.history import History
from raftkit.invariants.wrong_step import WrongStep
from raftkit.model import WRONG_STEP, Failure
from raftkit.model.evidence import Evidence


def failure_of_step(wrong: WrongStep) -> Failure:
    """Return a step without its line. ``explain`` adds that, given a recording with statements."""
    place = wrong.step.place
    return Failure(
        kind=WRONG_STEP,
        variant=wrong.name,
        summary=f"server {place.server} {wrong.breach.words}",
        observed=wrong.text,
        servers=(place.server,),
        witness=wrong.witness,
        evidence=Evidence(rule_broken_ns=place.at_ns),
    )


def find_step_again(failure: Failure, history: History) -> Cause | None:
    """Return the step of such a failure as its cause, with its line."""
    wrong = find_reported_step(history, failure)
    return cause_of_step(failure, history, replace(wrong, witness=failure.witness)) if wrong else None
