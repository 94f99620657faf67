"""Turns a recording and its trace into the lives of the servers."""

import sys
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from typing import Any

from raftkit.explain.watched.agreement import FieldSample
from raftkit.explain.watched.fields import FieldReading, may_be_watched
from raftkit.explain.watched.life import Life, Place, TraceMark, Write, Writes
from raftkit.explain.watched.log import Entries
from raftkit.explain.watched.records import (
    Changed,
    Emitted,
    EntriesChanged,
    Ran,
    Received,
    Record,
    Recording,
    Spawned,
    Turn,
)
from raftkit.explain.watched.variables import OF_THE_LOG, role_named
from raftkit.model import MS
from raftkit.trace import (
    Applied,
    Event,
    PartsDeclared,
    RpcDelivered,
    RpcReplied,
    ServerCrashed,
    ServerCreated,
    SnapshotTaken,
    Started,
)
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import configuration_in, parse_append_request

SAMPLES = 1500
"""About how many events decide which field is which variable."""
MOST_FIELDS = 60
"""How many fields with a fitting name or shape are considered."""
ONE_UPDATE_NS = 5 * MS
"""Within this time, a thread that was interrupted between its log and its snapshot's index completes the change."""


def living(recording: Recording, events: Sequence[Event]) -> Iterator[tuple[int, Turn, Record]]:
    """Yield position, turn and record, except for statements and for what a server does after its crash."""
    crashes = {
        (each.server, each.incarnation): line
        for line, each in enumerate(events, 1)
        if type(each) is ServerCrashed
    }
    turn = None
    from_one: set[int] = set()
    for position, record in enumerate(recording.records):
        if type(record) is Changed and turn is not None:
            if record.path == "id" and record.value == turn.server + 1:
                from_one.add(turn.server)
            elif turn.server in from_one:
                record = _from_zero(record)
        elif type(record) is Turn:
            turn = (
                record
                if record.line < crashes.get((record.server, record.incarnation), len(events) + 1)
                else None
            )
        if turn is not None and type(record) is not Ran:
            yield position, turn, record


class _Renumbered(Changed, frozen=True):
    """Its servers count from 0, while the Raft's own ``id`` counts from 1, as TinyKV's does."""


def _from_zero(record: Changed) -> Changed:
    if isinstance(record.value, dict) and record.path.startswith("Prs[]"):
        return _Renumbered(record.path, {peer - 1: each for peer, each in record.value.items()}, record.stack)
    if isinstance(record.value, int) and record.path == "Vote":
        return _Renumbered(record.path, record.value - 1, record.stack)
    return record


def _servers(events: Sequence[Event]) -> int:
    return len({each.server for each in events if type(each) is ServerCreated})


def _value(record: Changed | EntriesChanged, old: Any, turn: Turn, servers: int) -> Any:
    if isinstance(record, Changed):
        value = record.value
        if isinstance(value, dict) and list(value) == [*range(servers - 1)]:  # a list of the other servers
            return {at + (at >= turn.server): each for at, each in value.items()}
        return value
    return (old if type(old) is Entries else Entries()).changed(record)


def find_layout(
    recording: Recording, events: Sequence[Event], calls: Mapping[int, PaperCall]
) -> FieldReading:
    """Return which field is which variable."""
    values: dict[tuple[int, int], dict[str, Any]] = defaultdict(dict)
    shapes: dict[str, set[type]] = {}
    samples: list[FieldSample] = []
    servers = _servers(events)
    fits = cache(may_be_watched)
    every = len(events) // (3 * SAMPLES) + 1
    for position, turn, record in living(recording, events):
        own = values[turn.server, turn.incarnation]
        if isinstance(record, EntriesChanged) or (
            isinstance(record, Changed)
            and (fits(record.path) or record.path in shapes or role_named(record.value))
        ):
            if record.path in shapes or len(shapes) < MOST_FIELDS:
                own[record.path] = _value(record, own.get(record.path), turn, servers)
                shapes.setdefault(record.path, set())
                if own[record.path] is not None:
                    shapes[record.path].add(type(own[record.path]))
        elif isinstance(record, Emitted) and 0 < record.line <= len(events):
            event = events[record.line - 1]
            if position % every == 0 or type(event) is ServerCreated:
                samples.append(
                    FieldSample(turn.server, event, calls.get(getattr(event, "call", -1)), dict(own))
                )
    snapshots: Collection[int] = {each.index for each in events if type(each) is SnapshotTaken}
    if hides_entries := _hides_entries(events, calls):  # then the service's indexes say nothing of the log
        samples = [each for each in samples if not isinstance(each.event, Started | Applied)]
        snapshots = snapshots and range(sys.maxsize)
    at_zero = any(
        call.is_append and call.named_index < 0 <= call.covered_index and call.is_accepted
        for call in calls.values()
    )
    roles = _role_constants(recording)
    return FieldReading(
        samples, shapes, snapshots, roles, hides_entries=hides_entries, begins_at_zero=at_zero
    )


def _hides_entries(events: Sequence[Event], calls: Mapping[int, PaperCall]) -> bool:
    """Whether the log may have entries that the service does not count: no-ops, or configurations."""
    if any(type(each) is PartsDeclared for each in events):
        return True
    appends = [parse_append_request(call.request.args) for call in calls.values() if call.brought_entries]
    if any(configuration_in(command) for append in appends if append for command in append.commands):
        return True
    has_no_op = any(
        (append.term, None) in zip(append.terms, append.commands, strict=True) for append in appends if append
    )
    return has_no_op and not any(type(each) is Applied and each.command is None for each in events)


def _role_constants(recording: Recording) -> dict[object, str]:
    """The numbers that statements such as ``self.state = LEADER`` have written."""
    constants: dict[object, str] = {}
    for record in recording.records:
        if type(record) is Changed and type(record.value) is int and record.stack:
            name = record.path.rpartition(".")[2]
            reads = [
                read
                for part in recording.sites[record.stack[0]].assigns
                if part.name == name
                for read in part.reads
            ]
            if len(reads) == 1 and (role := role_named(reads[0])) and reads[0].isupper():
                constants[record.value] = role
    return constants


@dataclass
class _Replay:
    """A life while its records are read."""

    life: Life
    values: dict[str, Any] = field(default_factory=dict)
    writes: list[Write] = field(default_factory=list)
    requests: dict[tuple[int, bool], TraceMark] = field(default_factory=dict)

    def settle(self, layout: FieldReading, unfinished: set[int]) -> None:
        """End the present change. A log whose change is not finished stays as it was."""
        life, writes = self.life, self.writes
        if not writes or life.born is None:
            return
        before, after = life.changes[-1].after if life.changes else life.first, layout.state(self.values)
        self.writes = [each for each in writes if each.variable in OF_THE_LOG]
        if self.writes and self.writes[-1].position in unfinished:
            after = replace(after, log=before.log)
        else:
            self.writes = []
        if after != before:
            begun = life.changes[-1].position + 1 if life.changes else 0
            life.changes.append(Writes(max(writes[0].position, begun), before, after, writes))


def read_lives(
    recording: Recording, events: Sequence[Event], calls: Mapping[int, PaperCall], layout: FieldReading
) -> list[Life]:
    """Return the incarnations in the order in which they began."""
    variables = {path: variable for variable, path in layout.paths.items()}
    unfinished = _unfinished(recording, events, {layout.paths.get(each) for each in OF_THE_LOG})
    last_turn = next((each for each in reversed(recording.records) if type(each) is Turn), None)
    end_ns = events[-1].at_ns if recording.is_complete or last_turn is None else last_turn.at_ns
    ends = {(each.server, each.incarnation): each.at_ns for each in events if type(each) is ServerCrashed}
    servers = _servers(events)
    replays: dict[tuple[int, int], _Replay] = {}
    for position, turn, record in living(recording, events):
        key = turn.server, turn.incarnation
        replay = replays.get(key) or replays.setdefault(
            key, _Replay(Life(*key, min(ends.get(key, end_ns), end_ns)))
        )
        life = replay.life
        if isinstance(record, Changed | EntriesChanged):
            life.fields[record.path.rpartition(".")[2]] = getattr(record, "value", record)
        if type(record) is _Renumbered:
            life.first_id = 1
        if isinstance(record, Turn):
            replay.settle(layout, unfinished)
            life.turns.append((position, turn))
        elif isinstance(record, Spawned):
            life.parents[record.thread] = turn.thread, position
        elif isinstance(record, Changed | EntriesChanged) and record.path in variables:
            old, variable = replay.values.get(record.path), variables[record.path]
            new = replay.values[record.path] = _value(record, old, turn, servers)
            write = Write(
                life, turn.thread, position, turn.at_ns, turn.line, record.stack, variable, old, new
            )
            replay.writes.append(write)
            life.writes[variable].append(write)
        elif isinstance(record, Emitted) and not record.line:
            life.untraced = Place(life, turn.thread, position, turn.at_ns, turn.line, record.stack)
        elif isinstance(record, Received | Emitted) and 0 < record.line <= len(events):
            replay.settle(layout, unfinished)
            event = events[record.line - 1]
            stack = record.stack if isinstance(record, Emitted) else ()
            call = calls.get(getattr(event, "call", -1))
            message = TraceMark(life, turn.thread, position, turn.at_ns, record.line, stack, event, call)
            (life.emitted if isinstance(record, Emitted) else life.received).append(message)
            if type(event) is RpcDelivered:
                replay.requests[event.call, event.copy] = message
            elif type(event) is RpcReplied:
                message.request = replay.requests.pop((event.call, event.copy), None)
            elif type(event) is ServerCreated:
                life.born, life.first, replay.writes = message, layout.state(replay.values), []
    for replay in replays.values():
        replay.settle(layout, unfinished)
    return [replay.life for replay in replays.values()]


def _unfinished(recording: Recording, events: Sequence[Event], paths: set[str | None]) -> set[int]:
    """The positions of those changes of the log after which the same thread changes another part of it."""
    unfinished: set[int] = set()
    last: dict[tuple[int, int, int], tuple[int, int, str]] = {}
    for position, turn, record in living(recording, events):
        thread = turn.server, turn.incarnation, turn.thread
        if isinstance(record, Received | Emitted):
            last.pop(thread, None)
        elif isinstance(record, Changed | EntriesChanged) and record.path in paths:
            earlier, at_ns, path = last.get(thread, (0, 0, record.path))
            if path != record.path and turn.at_ns - at_ns < ONE_UPDATE_NS:
                unfinished.add(earlier)
            is_cut = isinstance(record, EntriesChanged) and not record.terms
            last[thread] = position, turn.at_ns, "" if is_cut else record.path
    return unfinished
