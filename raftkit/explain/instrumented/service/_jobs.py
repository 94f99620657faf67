"""Sorts the reads and writes of a service by the command or the request that they were for."""

import sys
from collections.abc import Collection
from dataclasses import dataclass, field, replace
from functools import cached_property

from raftkit.explain.instrumented.field_paths import pattern_of
from raftkit.invariants.recording.field_values import FieldWrite, field_writes, line_of_write
from raftkit.invariants.recording.records import Changed, PathRead, Received, Recording, Took, Turn
from raftkit.invariants.recording.replay import living
from raftkit.model import FieldFact, seconds
from raftkit.trace.run_history import RunHistory


@dataclass(eq=False)
class Job:
    """What a thread did for one message of its Raft, or for one request.

    Attributes:
        took: None for a request.
        reads: For each path, the position in the recording at which it was first read.
    """

    turn: Turn
    took: Took | None
    reads: dict[str, int] = field(default_factory=dict)
    changed: list[str] = field(default_factory=list)

    @cached_property
    def footprint(self) -> str:
        """What it has read and changed, without the keys. That tells a Put from a Get, or from a copy of a Put."""
        return sys.intern(str([sorted(set(map(pattern_of, paths))) for paths in (self.reads, self.changed)]))


class ServiceRun:
    """The recording of a run's services.

    Attributes:
        writes: By path and server.
        commands: The jobs for commands and snapshots, in their order.
        handlers: The jobs for requests, by the line of the request's delivery.
    """

    def __init__(self, recording: Recording, history: RunHistory) -> None:
        self.recording, self.history = recording, history
        self.writes = field_writes(recording, history.events)
        self.commands: list[Job] = []
        self.handlers: dict[int, Job] = {}
        self._writers: dict[int, Job] = {}
        current: dict[tuple[int, int, int], Job] = {}
        for position, turn, record in living(recording, history.events):
            thread = turn.server, turn.incarnation, turn.thread
            if type(record) is PathRead and (job := current.get(thread)):
                job.reads.setdefault(sys.intern(record.path), position)
            elif type(record) is Changed and (job := current.get(thread)):
                job.changed.append(record.path)
                self._writers[position] = job
            elif type(record) is Received:
                current[thread] = self.handlers[record.line] = Job(turn, None)
            elif type(record) is Took and record.index:
                current[thread] = Job(turn, record)
                self.commands.append(current[thread])
            elif type(record) is Took:
                current.pop(thread, None)

    def command_of(self, write: FieldWrite) -> Job | None:
        """Return the command or the snapshot that was being applied at a write."""
        job = self._writers.get(write.position)
        return job if job and job.took else None

    def jobs_for(self, server: int | None, indexes: Collection[int]) -> list[Job]:
        """Return what a server did for the commands at these indexes."""
        own = (job for job in self.commands if job.turn.server == server)
        return [job for job in own if job.took and not job.took.is_snapshot and job.took.index in indexes]

    def fact_of_change(self, path: str, write: FieldWrite, what: str) -> FieldFact:
        """Say what has happened to a field, for which command or snapshot, and at which line."""
        if (job := self.command_of(write)) and (took := job.took):
            what += f" by snapshot {took.index}" if took.is_snapshot else f" at index {took.index}"
        text = f"{what} at t={seconds(write.turn.at_ns)}"
        return self.with_place(FieldFact(server=write.turn.server, name=path, text=text), write)

    def with_place(self, fact: FieldFact, write: FieldWrite) -> FieldFact:
        """Return a fact with the time and the line of a write."""
        if not write.stack:
            return fact
        site = self.recording.sites[write.stack[0]]
        line = line_of_write(site, fact.name)
        return replace(fact, at_ns=write.turn.at_ns, file=site.file, line=line, function=site.function)
