"""Watches a run that has failed, and adds the line that took the wrong step to its failure."""

from dataclasses import replace

from raftkit.model import Result
from raftkit.runner.explained import explained
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.recording_parts import InvalidRecording
from raftkit.runner.side_runs.watched_run import record


def watch_failure(request: RunRequest, result: Result) -> Result:
    """Return the result with what a watched run has found, and write the servers' states beside its trace.

    If the recording is invalid, the result stays as it is. If the watched run has another trace, its own result is
    returned, which says how it ended.
    """
    assert result.failure is not None
    try:
        again, recording = record(
            replace(request, trace_file="", first_trace_file=result.trace_file, live_logs=False)
        )
    except InvalidRecording:
        return result
    if again.trace_digest != result.trace_digest:
        return again
    return explained(result, request, recording=recording)
