"""Repeats a test that has failed under ``--harsh`` with fewer pauses, to find the one that mattered."""

from dataclasses import replace

from raftkit.explain.needed_pause import with_needed_pause
from raftkit.model import SECOND, WRONG_STEP, Failure, Result
from raftkit.model.evidence import Evidence
from raftkit.model.slow_places import LastPause
from raftkit.runner.gotest.deciding_run import SeedRunner, with_taps
from raftkit.runner.gotest.harsh import proves_bug
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.traceable import early_stops
from raftkit.support.text import without_numbers

MOST_EVENTS = 2_000_000
"""Of all repeats together. They have no taps, so this takes about 20 s of processor time."""
MOST_CHECKED_EVENTS = 300_000
"""The same for repeats that the oracles read."""
LATER_NS = 2 * SECOND
"""With other pauses, a rule may break so much later."""


def with_pause(result: Result, runner: SeedRunner) -> Result:
    """Return a traced failure with the pause that it needs."""
    first = result.failure
    assert first is not None
    program, broken_ns = replace(runner.program, has_pauses=True), first.any_evidence.rule_broken_ns
    most_events, is_of_fields = MOST_EVENTS, first.kind == WRONG_STEP
    if broken_ns is not None:
        most_events = MOST_CHECKED_EVENTS
        program = replace(with_taps(program, has_fields=is_of_fields), stop_ns=broken_ns + LATER_NS)
    elif stops := early_stops(
        result
    ):  # the trace of a hang ends early, but each repeat lasts until the limit
        most_events = MOST_EVENTS * stops[0] // result.lab_ns

    def repeat(last: LastPause) -> Failure | None:
        with runner.starting(result.id, result.seed) as start:
            run = start(replace(program, last_pause=last))
            if is_of_fields:
                failure = runner.check(run).find_step(first.variant)
            else:
                failure = run.failure if broken_ns is None else runner.check(run).broken_rule
        if failure is None:
            return None
        is_same_complaint = first.variant and without_numbers(failure.variant) == without_numbers(
            first.variant
        )
        if broken_ns is None and not (
            is_same_complaint or proves_bug(failure, run.output, runner.package.root)
        ):
            return None
        return replace(failure, evidence=Evidence(pause_site=run.ended.note(Note.LAST_PAUSE)))

    return with_needed_pause(result, repeat, most_events)
