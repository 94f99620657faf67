"""Runs a test with a world that records the servers' statements and fields."""

import time
from dataclasses import replace

from raftkit.contract import locate
from raftkit.field_rules.recording.records import Recording
from raftkit.model import Result
from raftkit.runner.instruments import progress
from raftkit.runner.request import RunRequest
from raftkit.runner.run_test import run_test
from raftkit.runner.side_runs.collector import RecordCollector
from raftkit.support.explaining_limits import MOST_FIELD_EVENTS


def record(request: RunRequest, collector: RecordCollector | None = None) -> tuple[Result, Recording]:
    """Run a test as ``run_test`` does, instrumented. The caller compares the trace with that of the first run.

    Raises:
        InvalidRecording: The world has sent what no recorder sends.
    """
    collector = collector or RecordCollector()
    result = run_test(replace(request, is_instrumented=True), collector=collector)
    service = request.fitted(has_clerks=True).location.service if request.records_service else None
    location = service.code if service else locate(request.implementation).raft
    with progress.reported_by(time.monotonic_ns):  # reading a long recording must not look like a hang
        return result, collector.parts.assemble(location, result.servers, request.mode.clock_factor)


def record_passed(request: RunRequest, passed: Result) -> tuple[Recording, RecordCollector]:
    """Repeat a run that has passed, and return what the rules on fields read.

    A long run is given up after the request's ``most_events``, or else after ``MOST_FIELD_EVENTS``.

    Raises:
        InvalidRecording: The world has sent what no recorder sends.
    """
    request = replace(
        request,
        trace_file="",
        live_logs=False,
        most_events=request.most_events or MOST_FIELD_EVENTS,
        is_never_slow=request.is_never_slow or not passed.slow_ns,
    )
    collector = RecordCollector(keeps_events=True)
    _, recording = record(request, collector)
    return recording, collector
