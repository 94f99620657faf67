"""Runs a test with a world that records the servers' statements and fields, and ties the records to the trace."""

import time
from collections import defaultdict, deque
from contextlib import suppress
from dataclasses import replace
from typing import Any

import msgspec
from msgspec import structs

from raftkit import trace as events
from raftkit.cluster import Simulation
from raftkit.contract import locate
from raftkit.errors import RunFailed
from raftkit.invariants.recording.records import Recording
from raftkit.model import Result
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.instruments import progress
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.request import (
    ForCheck,
    ForExplanation,
    ForRecording,
    PauseChoice,
    RunRequest,
    records_service,
)
from raftkit.runner.side_runs.recording_parts import RecordedPart, RecordingParts
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.support.explaining_limits import MOST_FIELD_EVENTS
from raftkit.trace import Event, Trace
from raftkit.trace.collected import collect_events
from raftkit.trace.prose import DigestWithoutPrints
from raftkit.worlds import World, messages
from raftkit.worlds.messages import Idle, Recorded, SourceLoaded, ToWorld

_Key = tuple[Any, ...]
"""The type of an event, and those of its fields that an output of the world determines."""
_decode = msgspec.msgpack.Decoder().decode


class RecordCollector(Instrument):
    """Collects the recording of a run. A run that begins again, after a lesson, begins a new one."""

    def __init__(self, purpose: ForRecording, *, keeps_events: bool = False) -> None:
        self.purpose = purpose
        self._keeps_events = keeps_events
        self.events: list[Event] = []
        self.parts = RecordingParts()
        self.digest = DigestWithoutPrints()
        self._world: _InstrumentedWorld | None = None

    def on_simulation(self, simulation: Simulation, trace: Trace) -> None:
        """Stand between a new simulation and its world."""
        self.parts = RecordingParts()
        self.digest = DigestWithoutPrints()
        self.events = []
        if self._keeps_events:
            collect_events(trace, self.events)
        else:  # the caller reads them from the first run's trace, so it must know that they are the same
            trace.on_lines = self.digest.add
        self._world = _InstrumentedWorld(simulation.world, trace, self.parts, self.purpose)
        simulation.world = self._world
        simulation.on_output(RecordedPart, self._world.take)

    def review(self, run: SimulatedRun, judgement: Judgement) -> Judgement:
        """Ask for the locks that are held, before the world is closed."""
        assert self._world is not None
        self._world.collect_locks()
        return judgement


class _InstrumentedWorld:
    """A world that writes lines of the trace into its messages, and finds the line of each output."""

    def __init__(self, inner: World, trace: Trace, parts: RecordingParts, purpose: ForRecording) -> None:
        self._records_service = records_service(purpose)
        self._fields_only = isinstance(purpose, ForCheck)
        self._inner = inner
        self._trace = trace
        self._parts = parts
        self._now_ns = 0
        self._running: set[int] = set()
        self._questions: dict[int, type] = {}
        self._rpc_line = 0
        self._snapshot_lines: dict[int, int] = {}
        self._due: dict[_Key, RecordedPart] = {}
        """The parts whose last record is shown by an event before the world runs again, or by none."""
        self._applying: defaultdict[_Key, deque[RecordedPart]] = defaultdict(deque)
        """Those that wait for a service."""
        trace.subscribe(self._on_event)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._inner, name)

    def send(self, message: ToWorld) -> None:
        match message:
            case messages.DeliverRequest() | messages.DeliverReply():
                message = structs.replace(message, line=self._rpc_line)
            case messages.Snapshot(server=server):
                message = structs.replace(message, line=self._snapshot_lines.get(server, 0))
            case messages.CreateServer(call=call, server=server):
                message = structs.replace(
                    message,
                    is_instrumented=True,
                    records_service=self._records_service,
                    fields_only=self._fields_only,
                )
                self._questions[call] = events.ServerCreated
                self._running.add(server)
            case messages.KillServer(server=server):
                self._running.discard(server)
            case messages.Start(call=call):
                self._questions[call] = events.Started
            case messages.GetState(call=call):
                self._questions[call] = events.StateRead
            case messages.Invoke(call=call, method="read_index"):
                self._questions[call] = events.ReadEnded
        self._inner.send(message)

    def run_until(self, at_ns: int) -> Idle:
        self._due.clear()
        idle = self._inner.run_until(at_ns)
        self._now_ns = idle.now_ns
        outputs: list[Any] = []
        for output in idle.outputs:
            if type(output) is SourceLoaded:
                self._parts.add_source(output)
            elif type(output) is Recorded:
                outputs.append(RecordedPart(output))
            else:
                if outputs and type(outputs[-1]) is RecordedPart:
                    outputs[-1].event = self._event_of(output)
                outputs.append(output)
        return Idle(idle.now_ns, outputs)

    def kill_and_inspect(self, now_ns: int, *, holdings: bool) -> list[messages.AfterKillState]:
        self._running.clear()
        return self._inner.kill_and_inspect(now_ns, holdings=holdings)

    def take(self, part: RecordedPart) -> None:
        """Keep records, at the moment when the harness comes to them among the outputs."""
        part.line = self._trace.lines
        if self._parts.add(part) and part.event:
            if part.event[0] in (events.Applied, events.SnapshotApplied):
                self._applying[part.event].append(part)
            else:
                self._due[part.event] = part

    def collect_locks(self) -> None:
        if not self._running or self._records_service or self._fields_only:
            return
        for server in sorted(self._running):
            self._inner.send(messages.ReportLocks(server))
        with suppress(RunFailed):  # the world's process has ended
            for output in self.run_until(self._now_ns).outputs:
                if type(output) is RecordedPart:
                    output.line = self._trace.lines
                    self._parts.add_locks(output)

    def _event_of(self, output: Any) -> _Key:
        match output:
            case messages.RpcRequest():
                return events.RpcSent, output.call
            case messages.RpcReply():
                return events.RpcReplied, output.server
            case messages.SaveDone():
                return events.Persisted, output.server
            case messages.SaveRefused():
                return events.SaveFailed, output.server
            case messages.ServerRaised():
                return events.Raised, output.server
            case messages.StartSeen():
                return events.Started, output.server, output.index, output.term, output.is_accepted
            case messages.ApplyMessage() | messages.ApplySeen():
                kind = events.SnapshotApplied if output.command is None else events.Applied
                return kind, output.server, output.incarnation, output.index
            case messages.Answer() if output.call in self._questions:
                value = _decode(output.value)
                fields = value if isinstance(value, list) else [] if value is None else [value]
                return self._questions.pop(output.call), output.server, *fields
        return ()

    def _on_event(self, event: Event) -> None:
        line, part = self._trace.lines, None
        match event:
            case events.RpcDelivered() | events.RpcAnswered() | events.RpcFailed():
                self._rpc_line = line
            case events.SnapshotTaken():
                self._snapshot_lines[event.server] = line
            case events.Applied() | events.SnapshotApplied():
                waiting = self._applying.get((type(event), event.server, event.incarnation, event.index))
                part = waiting.popleft() if waiting else None
            case _:
                part = self._due.pop(_key_of(event), None)
        if part is not None:
            part.emitted_line = line


def _key_of(event: Event) -> _Key:
    match event:
        case events.RpcSent():
            return events.RpcSent, event.call
        case events.RpcReplied():
            return events.RpcReplied, event.target
        case events.Started():
            return events.Started, event.server, event.index, event.term, event.accepted
        case events.StateRead():
            return events.StateRead, event.server, event.term, event.leader
        case events.ReadEnded() if event.index is not None:
            return events.ReadEnded, event.server, event.index
    return type(event), getattr(event, "server", None)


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
