"""Repeats a test that has failed under ``--harsh`` with fewer delays, to find the pause or request that mattered."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain.needed_pause import with_needed_pause
from raftkit.model import INVARIANT_VIOLATION, MS, SECOND, Failure, Result, seconds
from raftkit.model.evidence import Evidence
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.injected_pauses import LastPause, NeededPause
from raftkit.runner.gotest.deciding_run import proves_bug
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.rule_checker import RuleChecker
from raftkit.runner.gotest.single_run import GoTestRun, GoTestRunner
from raftkit.runner.gotest.traceable import early_stops
from raftkit.support.text import without_numbers
from raftkit.trace import Event, ServerCrashed, read_trace
from raftkit.trace.log_lines import count_events

MOST_EVENTS = 2_000_000
"""Of all repeats together. They have no taps, so this takes about 20 s of processor time."""
MOST_CHECKED_EVENTS = 300_000
"""The same for repeats that the oracles read."""
LATER_NS = 2 * SECOND
"""With other pauses, a rule may break so much later."""


def with_pause(result: Result, runner: GoTestRunner, checker: RuleChecker) -> Result:
    """Return a traced failure with the pause that it needs. The checker's program has the conditions of its run."""
    first = result.failure
    assert first is not None
    program = checker.program
    broken_ns = first.any_evidence.rule_broken_ns
    most_events, is_of_fields = MOST_EVENTS, first.kind == INVARIANT_VIOLATION
    if broken_ns is not None:
        most_events = MOST_CHECKED_EVENTS
        program = replace(program.with_taps(records_fields=is_of_fields), stop_ns=broken_ns + LATER_NS)
    elif stops := early_stops(
        result
    ):  # the trace of a hang ends early, but each repeat lasts until the limit
        most_events = MOST_EVENTS * stops[0] // result.lab_ns

    def run_with(last: LastPause) -> tuple[GoTestRun, Failure | None]:
        with runner.runs_of(result.id, result.seed) as run_program:
            run = run_program(program.with_last_pause(last))
            if is_of_fields:
                return run, checker.check(run, run_program).find_step(first.variant)
            if broken_ns is not None:
                return run, checker.check(run, run_program).broken_rule
        counts = run.failure and (
            _is_same_complaint(first, run.failure) or proves_bug(run.failure, run.output, runner.package.root)
        )
        return run, run.failure if counts else None

    def repeat(last: LastPause) -> Failure | None:
        run, failure = run_with(last)
        return failure and replace(failure, evidence=Evidence(pause_site=run.ended.note(Note.LAST_PAUSE)))

    def repeat_for_requests(last: LastPause) -> Repeated:
        run, failure = run_with(last)
        failed_ns = (failure.any_evidence.rule_broken_ns or run.ended.lab_ns) if failure else None
        return Repeated(failed_ns, run.ended.notes.get(Note.LATE_REQUEST, []))

    result = with_needed_pause(result, repeat, most_events)
    if result.failure is None or result.failure.pause or has_trait(first.kind, Trait.ONLY_IN_LONG_RUNS):
        return result
    events = list(read_trace(result.trace_file))
    is_affordable = MOST_REPEATS * count_events(events) <= most_events
    pause = needed_request(repeat_for_requests, events) if is_affordable else None
    return replace(result, failure=replace(result.failure, pause=pause))


def _is_same_complaint(first: Failure, second: Failure) -> bool:
    return bool(first.variant) and without_numbers(second.variant) == without_numbers(first.variant)


# A failure may need a request that ``source/harsh/crashes.go`` has held until a restart.
#
# A repeat is the failed run up to that request. The request is named if the failure stays when it comes a millisecond
# later, and goes when it is not held. Either changes all that follows, so only those just before the failure are tried.

PLACE = -1
JUST_BEFORE_NS = 100 * MS
MOST_TRIED = 3
"""No more are held at a time."""
MOST_REPEATS = 1 + 2 * MOST_TRIED
NOT_HELD, HELD_LONGER = 0, 101
NEVER_NS = 10**6 * SECOND


class LateRequest(NamedTuple):
    """When a request was held, and when it went on."""

    at_ns: int
    until_ns: int


class Repeated(NamedTuple):
    """When a repeat has failed like the first run, if it has, and its notes on late requests."""

    failed_ns: int | None
    notes: Sequence[str]


def needed_request(repeat: Callable[[LastPause], Repeated], events: Sequence[Event]) -> NeededPause | None:
    """Return the request whose delay the failure needs, if repeats show one."""
    if not any(type(event) is ServerCrashed for event in events):
        return None
    failed_ns, notes = repeat(LastPause(NEVER_NS, PLACE, NOT_HELD, NEVER_NS))
    if failed_ns is None:
        return None

    def fails(request: LateRequest, percent: int) -> bool:
        again_ns = repeat(LastPause(request.at_ns, PLACE, percent, NEVER_NS)).failed_ns
        return again_ns is not None and again_ns <= failed_ns + JUST_BEFORE_NS

    recent = [each for each in _read(notes) if abs(failed_ns - each.until_ns) <= JUST_BEFORE_NS]
    for request in reversed(recent[-MOST_TRIED:]):
        if not fails(request, NOT_HELD) and fails(request, HELD_LONGER):
            held_ms = round((request.until_ns - request.at_ns) / MS)
            return NeededPause(
                text=f"At t={seconds(request.at_ns)}, a request was delayed for {held_ms} ms, until just "
                "after a restart",
                lines=(),
                trace_line=max(1, sum(event.at_ns <= request.at_ns for event in events)),
            )
    return None


def _read(notes: Sequence[str]) -> list[LateRequest]:
    return [LateRequest(*map(int, note.split())) for note in notes]
