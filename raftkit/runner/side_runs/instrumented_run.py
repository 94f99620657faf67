"""Runs a test with a world that records the servers' statements and fields."""

import time
from dataclasses import replace

from raftkit.contract import locate
from raftkit.invariants.recording.records import Recording
from raftkit.model import Result
from raftkit.runner.conditions import PauseChoice
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.instruments import progress
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.purpose import ForExplanation, ForRecording, records_service
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.collector import RecordCollector
from raftkit.support.explaining_limits import MOST_FIELD_EVENTS
from raftkit.trace import Event


def record(
    request: RunRequest, collector: RecordCollector | None = None, *others: Instrument
) -> tuple[Result, Recording]:
    """Run a test for the collector's purpose, by default to explain its Raft.

    The caller compares the trace with that of the first run.

    Raises:
        InvalidRecording: The world has sent what no recorder sends.
    """
    collector = collector or RecordCollector(ForExplanation())
    request = replace(request, purpose=collector.purpose)
    result = run_and_explain(request, instruments=[collector, *others])
    service = request.fitted(has_clerks=True).location.service if records_service(request.purpose) else None
    location = service.code if service else locate(request.implementation).raft
    with progress.reported_by(time.monotonic_ns):  # reading a long recording must not look like a hang
        return result, collector.parts.assemble(location, result.servers, request.mode.clock_factor)


def record_passed(
    request: RunRequest, passed: Result, purpose: ForRecording, *others: Instrument
) -> tuple[Recording, list[Event]]:
    """Repeat a run that has passed, and return the recording and the events, which the invariants read.

    A long run is given up after the request's ``most_events``, or else after ``MOST_FIELD_EVENTS``.

    Raises:
        InvalidRecording: The world has sent what no recorder sends.
    """
    request = replace(request, trace_file="")
    request = request.under(most_events=request.conditions.most_events or MOST_FIELD_EVENTS)
    if not passed.slow_ns:  # a try with injected pauses may have been dropped
        request = request.under(pauses=PauseChoice.NONE)
    collector = RecordCollector(purpose, keeps_events=True)
    _, recording = record(request, collector, *others)
    return recording, collector.events
