"""Makes the instrumented rerun of a run that has failed, and adds the line of the violation to its failure."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import islice

from msgspec import structs

from raftkit.model import INVARIANT_VIOLATION, Result
from raftkit.runner.explaining.explained import explained
from raftkit.runner.explaining.rerun_limits import is_above_raft, without_line
from raftkit.runner.request import ForExplanation, RunRequest
from raftkit.runner.side_runs.collector import RecordCollector, record, record_passed
from raftkit.runner.side_runs.recording_parts import InvalidRecording
from raftkit.runner.side_runs.saved_disks import SavedDisks
from raftkit.support.explaining_limits import AFTER_STEP_NS, MOST_FIELD_EVENTS
from raftkit.trace import Logged, read_trace


def rerun_failure(request: RunRequest, result: Result) -> Result:
    """Return the result with what an instrumented run has found, and write the servers' states beside its trace.

    If the recording is invalid, the failure only gets a note. If the instrumented run differs in more than the text of
    its prints, its own result is returned, which says how it ended.
    """
    assert result.failure is not None
    purpose = ForExplanation(
        first_trace_file=result.trace_file, records_service=is_above_raft(result.failure)
    )
    request = replace(request, purpose=purpose, trace_file="")
    collector = RecordCollector(purpose)
    disks = SavedDisks()
    try:
        if result.failure.kind == INVARIANT_VIOLATION:
            return _rerun_for_violation(request, purpose, result)
        again, recording = record(request, collector, disks)
    except InvalidRecording:
        return without_line(result, "left a recording that cannot be read")
    is_same_run = again.trace_digest == result.trace_digest or collector.digest.matches(result.trace_file)
    return explained(result, request, recording=recording, clones=disks) if is_same_run else again


def _rerun_for_violation(request: RunRequest, purpose: ForExplanation, result: Result) -> Result:
    """Record the run until soon after its violation. If that does not show it, record as much as the check did."""
    for most_events in (*_lengths_after_step(result), request.conditions.most_events):
        recording, events = record_passed(request.under(most_events=most_events), result, purpose)
        if events[-1].at_ns < result.lab_ns:
            recording = structs.replace(recording, is_complete=False)
        instrumented = explained(result, request, recording=recording, events=events)
        if instrumented.failure and instrumented.failure.code:
            break
    return instrumented


def _lengths_after_step(result: Result) -> Iterator[int]:
    assert result.failure is not None
    stops = [(result.failure.any_evidence.rule_broken_ns or 0) + after for after in AFTER_STEP_NS]
    counted_events = (event for event in read_trace(result.trace_file) if type(event) is not Logged)
    for length, event in enumerate(islice(counted_events, MOST_FIELD_EVENTS)):
        if stops and event.at_ns > stops[0]:
            del stops[0]
            yield length
