"""Sorts a service's reads and writes by the command or request that they were for, and makes each field's history.

A history has the command of each change. A command that changed nothing is listed if it read the field, or if it names
the field's key or shard. Later ones that read and change the same fields are only counted.

At most 20,000 such mentions are stored. Past the limits, the largest tables lose their oldest keys.
"""

import re
import sys
from bisect import bisect
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from msgspec import structs

from raftkit.explain.instrumented.field_changes import (
    MOST_SERVICE_PATHS,
    AppliedCommand,
    FieldChange,
    FieldChanges,
    FieldHistory,
    IdleCommand,
    keys_in,
    outer_paths,
    pattern_of,
)
from raftkit.explain.instrumented.recorded_changes import changes_in, fair_share
from raftkit.explain.value_text import format_value
from raftkit.invariants.recording.field_values import FieldWrite, field_writes, line_of_write
from raftkit.invariants.recording.records import ABSENT, Changed, PathRead, Received, Recording, Took, Turn
from raftkit.invariants.recording.replay import living
from raftkit.model import FieldFact, seconds
from raftkit.trace import Applied
from raftkit.trace.history import RunHistory

_QUOTED = re.compile(r"""["']([^"']*)["']""")
DEEPEST_COMMAND = 4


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
        records = living(recording, history.events)
        self.writes = field_writes(records)
        self.commands: list[Job] = []
        self.handlers: dict[int, Job] = {}
        self._writers: dict[int, Job] = {}
        current: dict[tuple[int, int, int], Job] = {}
        for position, turn, record in records:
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


def service_changes(run: ServiceRun, shown: Sequence[str]) -> FieldChanges:
    """Return what is stored with a failure. The paths that its report has ``shown`` are among it."""
    stored = changes_in(run.recording, run.history.events, run.writes, _kept_paths(run, shown))
    commands = _Commands(run)
    idle = _idle_jobs(run, stored.histories, commands)
    share = fair_share(map(len, idle.values()))
    histories = []
    for history in stored.histories:
        key = history.name, history.server
        writes, jobs = run.writes[key][history.dropped :], idle.get(key, [])
        histories.append(
            structs.replace(
                history,
                changes=[
                    commands.added_to(history.name, *each)
                    for each in zip(history.changes, writes, strict=True)
                ],
                group=run.history.group_of(history.server),
                idle=[
                    IdleCommand(job.turn.at_ns, job.turn.line, commands.number(job))
                    for job in _most_telling(jobs, writes, share)
                ],
                dropped_idle=max(len(jobs) - share, 0),
            )
        )
    return structs.replace(stored, histories=histories, commands=commands.listed, is_of_service=True)


def _kept_paths(run: ServiceRun, shown: Sequence[str]) -> list[str]:
    """Take paths from each table in turn, the newest first, so that one of requests does not push out the shards."""
    counts, ranks = Counter[str](), dict.fromkeys(shown, 0)
    for path, _ in reversed(run.writes):
        if path not in ranks:
            counts[pattern := pattern_of(path)] += 1
            ranks[path] = counts[pattern]
    return sorted(ranks, key=ranks.__getitem__)[:MOST_SERVICE_PATHS]


class _Commands:
    """Finds the commands of jobs in the trace, and numbers those that are stored."""

    def __init__(self, run: ServiceRun) -> None:
        self._run = run
        self._applied = {
            (each.server, each.incarnation, each.index): each for each in run.history.all(Applied)
        }
        self._numbers: dict[Job, int] = {}
        self._kinds: dict[str, int] = {}
        self.listed: list[AppliedCommand] = []

    def of(self, job: Job) -> Any:
        assert job.took is not None
        applied = self._applied.get((job.turn.server, job.turn.incarnation, job.took.index))
        return applied.command if applied and not job.took.is_snapshot else None

    def number(self, job: Job) -> int:
        assert job.took is not None
        if job not in self._numbers:
            self._numbers[job] = len(self.listed)
            text = "a snapshot" if job.took.is_snapshot else format_value(_without_blanks(self.of(job)))
            kind = self._kinds.setdefault(job.footprint, len(self._kinds))
            self.listed.append(AppliedCommand(job.took.index, text, kind))
        return self._numbers[job]

    def added_to(self, path: str, change: FieldChange, write: FieldWrite) -> FieldChange:
        if (job := self._run.command_of(write)) is None:
            return change
        old = ABSENT if change.old is None and "[" in path else change.old
        return structs.replace(change, old=old, is_after_restart=False, command=self.number(job))


def _without_blanks(command: Any, depth: int = 0) -> Any:
    """Most labs have one struct for all commands, and leave most of it empty. A 0 alone may name a shard."""
    if type(command) is not dict or depth > DEEPEST_COMMAND:
        return command
    parts = {name: _without_blanks(each, depth + 1) for name, each in command.items()}
    return {name: each for name, each in parts.items() if not _is_blank(each)}


def _is_blank(value: Any) -> bool:
    if type(value) is dict:
        return not any(value.values())
    return value in ("", None, []) or (type(value) is list and len(value) > 1 and not any(value))


def _idle_jobs(
    run: ServiceRun, histories: Sequence[FieldHistory], commands: _Commands
) -> dict[tuple[str, int], list[Job]]:
    """Return by history the commands that have read its field, or name its key or shard, and left it as it was."""
    # If no command changes a field, it is a setting, or another thread executes the commands.
    applied = {path.partition("[")[0] for job in run.commands for path in job.changed}
    concerned: defaultdict[tuple[str, int], list[str]] = defaultdict(list)
    for history in histories:
        if (path := history.name).partition("[")[0] in applied:
            elements = [each for each in outer_paths(path) if each.endswith("]")]
            for topic in (path, *elements[-1:], *keys_in(path)):
                concerned[topic, history.server].append(path)
    idle = defaultdict(list)
    for job in run.commands:
        server, topics = job.turn.server, (*job.reads, *_named_keys(commands.of(job)))
        paths = {path for topic in topics for path in concerned.get((topic, server), ())}
        for path in paths.difference(job.changed):
            idle[path, server].append(job)
    return idle


def _most_telling(jobs: list[Job], writes: list[FieldWrite], room: int) -> list[Job]:
    """Prefer the first job of each kind after each change, so that Gets do not push out a refused Install."""
    if len(jobs) <= room:
        return jobs
    lines = [each.turn.line for each in writes]
    firsts = set({(bisect(lines, job.turn.line), job.footprint): job for job in reversed(jobs)}.values())
    kept = set(sorted(jobs, key=firsts.__contains__)[-room:])
    return [job for job in jobs if job in kept]


def _named_keys(command: Any, depth: int = 0) -> Iterator[str]:
    """Yield ``["x"]`` for a command with ``Key: "x"``, and ``[3]`` for one with ``Shard: 3`` or ``ShardIDs: [3]``."""
    if type(command) is str and not depth:  # Python's commands are texts
        yield from (f'["{each}"]' for each in _QUOTED.findall(command))
    for name, value in command.items() if type(command) is dict and depth <= DEEPEST_COMMAND else ():
        if _is_blank(value):
            continue
        if type(value) is str and "key" in str(name).lower():
            yield f'["{value}"]'
        elif "shard" in str(name).lower() and "Groups" not in command:  # the Shards of a Config are groups
            yield from (f"[{each}]" for each in (value if type(value) in (list, dict) else [value]))
        elif type(value) is dict:
            yield from _named_keys(value, depth + 1)
