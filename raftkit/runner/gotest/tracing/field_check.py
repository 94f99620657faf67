"""Gives one group of a tapped run to the invariants."""

from collections.abc import Sequence
from dataclasses import replace

from raftkit.explain.violations import failure_of_step
from raftkit.invariants.check import check_fields, find_reported_step
from raftkit.invariants.recording.history import History
from raftkit.model import STATE_INVARIANTS, Failure
from raftkit.runner.gotest.rule_findings import RuleCheck
from raftkit.runner.gotest.tracing.recordings import recording_of
from raftkit.runner.gotest.tracing.tapped_run import WrittenTrace
from raftkit.trace import Event, TestEnded
from raftkit.trace.run_history import RunHistory

SKIPPED_FIELDS = frozenset({STATE_INVARIANTS})


def find_violations(written: WrittenTrace, events: Sequence[Event]) -> RuleCheck:
    """Return one violation of each kind, and how much the rules have checked."""
    recording, seen = recording_of(written, written.checked_lines), _checked_events(written, events)
    if recording is None:
        if written.checked_lines < written.lines - 1:
            return RuleCheck()  # a group that begins late has none
        return RuleCheck(
            blind_spot="the run left no recording of Raft's fields", skipped_checks=SKIPPED_FIELDS
        )
    check = check_fields(recording, seen, written.clones(seen))
    steps = [
        replace(each, evidence=replace(each.any_evidence, checked_until_ns=seen[-1].at_ns))
        for each in map(failure_of_step, check.steps)
    ]
    return RuleCheck(
        violations=tuple(steps),
        rules=len(check.rules),
        blind_spot=check.left_out,
        skipped_checks=SKIPPED_FIELDS if check.has_skipped else frozenset(),
        suspicions=check.suspicions,
    )


def has_step(step: Failure, written: WrittenTrace, events: Sequence[Event]) -> bool:
    """Whether it is this group that has taken a violation."""
    recording, trace = (
        recording_of(written, written.checked_lines),
        RunHistory(_checked_events(written, events)),
    )
    return recording is not None and find_reported_step(History(recording, trace), step) is not None


def _checked_events(written: WrittenTrace, events: Sequence[Event]) -> list[Event]:
    """Return the beginning of a trace that the rules read, as if the test had ended there."""
    seen = events[: written.checked_lines]
    return [*seen, TestEnded(seen[-1].at_ns, "passed", "")]
