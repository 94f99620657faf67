"""Examines a run that has failed, and adds the line that took the wrong step to its failure."""

from dataclasses import replace

from raftkit.model import WRONG_STEP, Result
from raftkit.runner.examining_limits import is_above_raft, without_line
from raftkit.runner.explained import explained
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.collector import RecordCollector
from raftkit.runner.side_runs.instrumented_run import record, record_passed
from raftkit.runner.side_runs.recording_parts import InvalidRecording


def examine_failure(request: RunRequest, result: Result) -> Result:
    """Return the result with what an instrumented run has found, and write the servers' states beside its trace.

    If the recording is invalid, the failure only gets a note. If the instrumented run differs in more than the text of
    its prints, its own result is returned, which says how it ended.
    """
    assert result.failure is not None
    request = replace(request, records_service=is_above_raft(result.failure))
    collector = RecordCollector()
    try:
        if (
            result.failure.kind == WRONG_STEP
        ):  # the explainer must see the same stretch of the run as the check did
            recording, collector = record_passed(replace(request, first_trace_file=result.trace_file), result)
            return explained(result, request, recording=recording, events=collector.events)
        again, recording = record(
            replace(request, trace_file="", first_trace_file=result.trace_file, live_logs=False), collector
        )
    except InvalidRecording:
        return without_line(result, "left a recording that cannot be read")
    is_same_run = again.trace_digest == result.trace_digest or collector.digest.matches(result.trace_file)
    return explained(result, request, recording=recording) if is_same_run else again
