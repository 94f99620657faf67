"""Watches a run that has failed, and adds the line that took the wrong step to its failure."""

import time
from contextlib import suppress
from dataclasses import replace

from raftkit.explain.failure import from_watched_run
from raftkit.explain.watched.states import write_states
from raftkit.model import Result
from raftkit.runner import progress
from raftkit.runner.go_lab import in_own_words
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.recording_parts import InvalidRecording
from raftkit.runner.side_runs.watched_run import record
from raftkit.trace import read_trace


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
    with progress.reported_by(time.monotonic_ns):  # a slow explanation must not look like a hang
        failure, states = from_watched_run(result.failure, list(read_trace(result.trace_file)), recording)
        with suppress(OSError):
            write_states(result.trace_file, states)
    return in_own_words(replace(result, failure=failure), request.location)
