"""Turns a recording and its trace into the lives of the servers."""

import sys
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache
from itertools import dropwhile
from typing import Any

from msgspec import structs

from raftkit.invariants.recording.agreement import FieldSample
from raftkit.invariants.recording.fields import FieldReading, is_named, may_be_variable
from raftkit.invariants.recording.incarnation import END, Life, Place, TraceMark, Write, Writes
from raftkit.invariants.recording.log import LEADER, OF_THE_LOG, Entries, Field, role_named
from raftkit.invariants.recording.records import (
    Blocked,
    Changed,
    Emitted,
    EntriesChanged,
    HeldLock,
    Ran,
    Received,
    Record,
    Recording,
    Site,
    Spawned,
    Turn,
    Waiting,
)
from raftkit.model import MS
from raftkit.trace import (
    Applied,
    Event,
    PartsDeclared,
    Persisted,
    RpcDelivered,
    RpcReplied,
    ServerCrashed,
    ServerCreated,
    SnapshotTaken,
    Started,
)
from raftkit.trace.calls import PaperCall
from raftkit.trace.log_lines import count_events
from raftkit.trace.messages import AppendRequest, configuration_in

SAMPLES = 1500
"""About how many events decide which field is which variable."""
MOST_FIELDS = 100
"""How many fields with a fitting name or shape are considered."""
ONE_UPDATE_NS = 5 * MS
"""Within this time, a thread that was interrupted between its log and its snapshot's index completes the change."""

LivingRecord = tuple[int, Turn, Record]


def living(recording: Recording, events: Sequence[Event]) -> list[LivingRecord]:
    """Return position, turn and record, except for statements and for what a server does after its crash."""
    crash_lines = {
        (event.server, event.incarnation): line
        for line, event in enumerate(events, 1)
        if type(event) is ServerCrashed
    }
    turn = None
    records: list[LivingRecord] = []
    for position, record in enumerate(recording.records):
        if type(record) is Ran:
            continue
        if type(record) is Turn:
            is_alive = record.line < crash_lines.get((record.server, record.incarnation), len(events) + 1)
            turn = record if is_alive else None
        if turn is not None:
            records.append((position, turn, record))
    return records


def _servers(events: Sequence[Event]) -> int:
    return len({each.server for each in events if type(each) is ServerCreated})


def _value(record: Changed | EntriesChanged, old: Any, turn: Turn, servers: int) -> Any:
    """Return a field's value after a record. A list with one slot too few leaves out the server's own."""
    if isinstance(record, Changed):
        value = record.value
        if isinstance(value, dict) and list(value) == [*range(servers - 1)]:  # a list of the other servers
            return {at + (at >= turn.server): each for at, each in value.items()}
        return value
    return (old if type(old) is Entries else Entries()).changed(record)


def find_layout(
    recording: Recording,
    records: Sequence[LivingRecord],
    events: Sequence[Event],
    calls: Mapping[int, PaperCall],
    names: Mapping[int, int],
) -> FieldReading:
    """Return which field of the implementation is which variable of Figure 2.

    ``names`` has the number by which each candidate has named itself.
    """
    samples, shapes = _sample_fields(records, events, calls)
    snapshots: Collection[int] = {event.index for event in events if type(event) is SnapshotTaken}
    if hides_entries := _hides_entries(events, calls):  # then the service's indexes say nothing of the log
        samples = [each for each in samples if not isinstance(each.event, (Started, Applied))]
        snapshots = snapshots and range(sys.maxsize)
    # The trace has no call of a service in a lab of 2020, nor if ``Snapshot`` has other parameters.
    if not snapshots and any(type(event) is Persisted and event.snapshot_bytes for event in events):
        snapshots = range(sys.maxsize)
    begins_at_zero = any(map(_stores_index_zero, calls.values()))
    if begins_at_zero:
        samples = [_with_index_of_log(each) for each in samples]
        snapshots = snapshots if type(snapshots) is range else {index - 1 for index in snapshots}
    roles = _role_constants(recording.sites, records)
    return FieldReading(
        samples,
        shapes,
        snapshots,
        roles,
        hides_entries=hides_entries,
        begins_at_zero=begins_at_zero,
        renames_servers=any(name != server for server, name in names.items()),
    )


def _with_index_of_log(sample: FieldSample) -> FieldSample:
    """Translate the service's index for a log that begins at 0: the command that ``start`` calls 1 is its entry 0."""
    if not isinstance(event := sample.event, Started | Applied):
        return sample
    return replace(sample, event=structs.replace(event, index=event.index - 1))


def _stores_index_zero(call: PaperCall) -> bool:
    """Whether a follower accepts entries that follow index -1, so that the log's first index is 0."""
    return call.is_append and call.named_index < 0 <= call.covered_index and bool(call.is_accepted)


def _sample_fields(
    records: Sequence[LivingRecord], events: Sequence[Event], calls: Mapping[int, PaperCall]
) -> tuple[list[FieldSample], dict[str, set[type]]]:
    """Return the values of the promising fields at a sample of events, and the types that each field has had."""
    values: dict[tuple[int, int], dict[str, Any]] = defaultdict(dict)
    shapes: dict[str, set[type]] = {}
    samples: list[FieldSample] = []
    servers, has_fitting_name = _servers(events), cache(may_be_variable)
    stride = count_events(events) // (3 * SAMPLES) + 1  # a long run is thinned out
    outputs = 0  # unlike a position among the records, this does not depend on log statements
    for _, turn, record in records:
        own = values[turn.server, turn.incarnation]
        if isinstance(record, (Changed, EntriesChanged)):
            if _is_followed(record, shapes, has_fitting_name):
                value = own[record.path] = _value(record, own.get(record.path), turn, servers)
                shapes.setdefault(record.path, set()).update(() if value is None else (type(value),))
        elif isinstance(record, Emitted) and 0 < record.line <= len(events):
            event = events[record.line - 1]
            call = calls.get(getattr(event, "call", -1))
            is_vote = type(event) is RpcReplied and call and call.is_vote_request and call.is_accepted
            outputs += 1
            if outputs % stride == 0 or type(event) is ServerCreated or is_vote:
                samples.append(FieldSample(turn.server, event, call, dict(own)))
    return samples, shapes


def _is_followed(
    record: Changed | EntriesChanged, followed: Collection[str], has_fitting_name: Callable[[str], bool]
) -> bool:
    """Whether a field may be a variable of Raft: by its name, because it holds entries, or as a role or its flag."""
    if record.path in followed:
        return True
    if isinstance(record, EntriesChanged) or has_fitting_name(record.path) or role_named(record.value):
        return len(followed) < MOST_FIELDS
    return record.value in (0, 1) and len(followed) < MOST_FIELDS // 2  # flags must leave room for the others


def _hides_entries(events: Sequence[Event], calls: Mapping[int, PaperCall]) -> bool:
    """Whether the log may have entries that the service does not count: no-ops, or configurations."""
    if any(type(event) is PartsDeclared for event in events):
        return True
    appends = [*filter(None, (call.append for call in calls.values() if call.brought_entries))]
    if any(configuration_in(command) for append in appends for command in append.commands):
        return True
    applies_no_ops = any(type(event) is Applied and event.command is None for event in events)
    return any(map(_has_no_op, appends)) and not applies_no_ops


def _has_no_op(append: AppendRequest) -> bool:
    """Whether a request has an entry of the leader's own term without a command."""
    return (append.term, None) in zip(append.terms, append.commands, strict=True)


def _role_constants(sites: Sequence[Site], records: Sequence[LivingRecord]) -> dict[object, str]:
    """Return the role that each number stands for, going by statements such as ``self.state = LEADER``."""
    constants: dict[object, str] = {}
    for _, _, record in records:
        if type(record) is Changed and type(record.value) is int and record.stack:
            field_name = record.path.rpartition(".")[2]
            if role := _role_assigned(sites[record.stack[0]], field_name):
                constants[record.value] = role
    return constants


def _role_assigned(site: Site, field_name: str) -> str | None:
    """Return the role whose constant, in capitals, a statement assigns to a field."""
    reads = [read for part in site.assigns if part.name == field_name for read in part.reads]
    return role_named(reads[0]) if len(reads) == 1 and reads[0].isupper() else None


class _LifeReader:
    """Builds a life from its records."""

    def __init__(self, life: Life, layout: FieldReading, unfinished: set[int], servers: int) -> None:
        self.life, self._layout, self._unfinished, self._servers = life, layout, unfinished, servers
        self._variables = {path: variable for variable, path in layout.paths.items()}
        self._values: dict[str, Any] = {}
        self._open_writes: list[Write] = []
        self._last_save = -1
        self._open_requests: dict[tuple[int, bool], TraceMark] = {}

    def read_write(self, position: int, turn: Turn, record: Changed | EntriesChanged) -> None:
        """Note the new value of a field. If it is a variable of Raft, the write joins the present change."""
        life = self.life
        life.fields[record.path.rpartition(".")[2]] = getattr(record, "value", record)
        if (variable := self._variables.get(record.path)) is None:
            return
        if variable in (Field.TERM, Field.ROLE) and self._has_acted_as_leader():
            self.end_change()
        old = self._values.get(record.path)
        new = self._values[record.path] = _value(record, old, turn, self._servers)
        write = Write(life, turn.thread, position, turn.at_ns, turn.line, record.stack, variable, old, new)
        self._open_writes.append(write)
        life.writes[variable].append(write)

    def _has_acted_as_leader(self) -> bool:
        """Whether the open change has a leader's commit or entry, and no step down yet.

        An event loop may commit for one reply and be deposed by the next, with no event between. Those are two changes.
        """
        variables = {write.variable for write in self._open_writes}
        if not variables & {Field.COMMIT, Field.LOG} or self.life.state_at(END).role != LEADER:
            return False
        before, now = self.life.state_at(END), self._layout.state(self._values)
        if (now.term, now.role) != (before.term, LEADER) or now.log is None or before.log is None:
            return False
        return now.log.last >= before.log.last and now.log.term_at(now.log.last) == now.term

    def read_event(
        self, position: int, turn: Turn, record: Received | Emitted, event: Event, call: PaperCall | None
    ) -> None:
        """Note an event that the server gets or causes. It ends the present change; a reply is tied to its request."""
        life = self.life
        self.end_change()
        stack = record.stack if isinstance(record, Emitted) else ()
        mark = TraceMark(life, turn.thread, position, turn.at_ns, record.line, stack, event, call)
        (life.emitted if isinstance(record, Emitted) else life.received).append(mark)
        if type(event) is RpcDelivered:
            self._open_requests[event.call, event.copy] = mark
        elif type(event) is RpcReplied:
            mark.request = self._open_requests.pop((event.call, event.copy), None)
        elif type(event) is Persisted and self._open_writes and self._open_writes[-1].thread == turn.thread:
            self._last_save = position  # it has saved only a snapshot, so its disk still has the old log
        elif type(event) is ServerCreated:  # the constructor's writes are the first state, and no change
            life.born, life.first, self._open_writes = mark, self._layout.state(self._values), []

    def end_change(self) -> None:
        """Make one change of the writes since the last one. A log that is only half updated stays as it was."""
        life, writes = self.life, self._open_writes
        if not writes or life.born is None:
            return
        before, after = life.state_at(END), self._layout.state(self._values)
        log_writes = [write for write in writes if write.variable in OF_THE_LOG]
        self._open_writes = []
        if log_writes and log_writes[-1].position in self._unfinished:
            after, self._open_writes = structs.replace(after, log=before.log), log_writes
        if after != before:
            earliest = life.changes[-1].position + 1 if life.changes else 0
            position = max(writes[0].position, earliest, self._last_save + 1)
            life.changes.append(Writes(position, before, after, writes))


def read_lives(
    recording: Recording,
    records: Sequence[LivingRecord],
    events: Sequence[Event],
    calls: Mapping[int, PaperCall],
    layout: FieldReading,
    first_id: int,
) -> list[Life]:
    """Return the incarnations of all servers, in the order in which they began."""
    unfinished = _unfinished(recording, records, events, layout)
    end_ns, servers = _recorded_until_ns(recording, events), _servers(events)
    crashes_ns = {
        (each.server, each.incarnation): each.at_ns for each in events if type(each) is ServerCrashed
    }
    readers: dict[tuple[int, int], _LifeReader] = {}
    for position, turn, record in records:
        key = turn.server, turn.incarnation
        if key not in readers:
            life = Life(*key, end_ns=min(crashes_ns.get(key, end_ns), end_ns), first_id=first_id)
            readers[key] = _LifeReader(life, layout, unfinished, servers)
        reader = readers[key]
        life = reader.life
        if isinstance(record, Turn):  # another thread runs, and may see what the last one has written
            reader.end_change()
            life.turns.append((position, turn))
        elif isinstance(record, Spawned):
            life.parents[record.thread] = turn.thread, position
        elif isinstance(record, (Changed, EntriesChanged)):
            reader.read_write(position, turn, record)
        elif isinstance(record, Emitted) and not record.line:
            life.untraced = Place(life, turn.thread, position, turn.at_ns, turn.line, record.stack)
        # A record that names a line which the trace does not have is ignored.
        elif isinstance(record, (Received, Emitted)) and 0 < record.line <= len(events):
            event = events[record.line - 1]
            reader.read_event(position, turn, record, event, calls.get(getattr(event, "call", -1)))
    for reader in readers.values():
        reader.end_change()
    return [reader.life for reader in readers.values()]


def _recorded_until_ns(recording: Recording, events: Sequence[Event]) -> int:
    """Return the time at which the run ends, or at which a recording that grew too large stops."""
    # The reports on the threads at the end of the run follow even a recording that has stopped.
    records = dropwhile(
        lambda each: type(each) in (Turn, HeldLock, Waiting, Blocked), reversed(recording.records)
    )
    last_turn = next((record for record in records if type(record) is Turn), None)
    return events[-1].at_ns if recording.is_complete or last_turn is None else last_turn.at_ns


def _unfinished(
    recording: Recording, records: Sequence[LivingRecord], events: Sequence[Event], layout: FieldReading
) -> set[int]:
    """Return the positions of those writes of the log after which the same thread at once changes another part of it.

    Between ``log = log[n:]`` and ``lastIncludedIndex = index``, every entry seems to have a wrong index. A cut that is
    followed by an append is one update, too. A message or a save ends an update, but a save of the snapshot alone
    does not: it shows the log to nobody.
    """
    paths = {layout.paths.get(each) for each in OF_THE_LOG}
    log_names = set(layout.paths.get(Field.LOG, "").split("."))
    unfinished: set[int] = set()
    last: dict[tuple[int, int, int], tuple[int, int, str]] = {}
    for position, turn, record in records:
        thread = turn.server, turn.incarnation, turn.thread
        if isinstance(record, (Received, Emitted)):
            if thread in last and not _saves_only_snapshot(
                recording, events, last[thread][0], position, log_names
            ):
                del last[thread]
        elif isinstance(record, (Changed, EntriesChanged)) and record.path in paths:
            earlier, at_ns, path = last.get(thread, (0, 0, record.path))
            if path != record.path and turn.at_ns - at_ns < ONE_UPDATE_NS:
                unfinished.add(earlier)
            is_cut = isinstance(record, EntriesChanged) and not record.terms
            last[thread] = position, turn.at_ns, "" if is_cut else record.path
    return unfinished


def _saves_only_snapshot(
    recording: Recording, events: Sequence[Event], write_at: int, position: int, log_names: set[str]
) -> bool:
    """Whether a record is a save of a snapshot, for which no statement can have read the log since a write of it."""
    write, save = recording.records[write_at], recording.records[position]
    event = events[save.line - 1] if type(save) is Emitted and 0 < save.line <= len(events) else None
    if type(event) is not Persisted or not event.snapshot_bytes:
        return False
    assert isinstance(write, (Changed, EntriesChanged))
    assert isinstance(save, Emitted)
    return all(
        log_names.isdisjoint(site.reads) for site in _sites_between(recording.sites, write.stack, save.stack)
    )


def _sites_between(sites: Sequence[Site], write: tuple[int, ...], save: tuple[int, ...]) -> Iterator[Site]:
    """Yield the statements that may run between a write and a save. A recording of fields does not say which did."""
    written_at = {sites[number].function: number for number in write}
    saved_at = {sites[number].function: number for number in save}
    pending = [
        site
        for number, site in enumerate(sites)
        if number in save or written_at.get(site.function, -1) < number < saved_at.get(site.function, -1)
    ]
    entered = {*written_at, *saved_at}
    while pending:
        yield from pending
        callees = {name for site in pending for name in site.calls} - entered
        entered |= callees
        pending = [site for site in sites if site.function in callees]


# The slots of ``nextIndex`` and ``matchIndex`` are numbered as raftkit numbers its servers, from 0.
#
# This is only the likeliest reading. ``field_validation.py`` decides whether the run confirms it.


def first_server_id(records: Sequence[LivingRecord], servers: int) -> int:
    """Return the key of the slot for S0: 0, or 1 in a Raft that counts from 1, or the first of its ports."""
    keys: list[int] = []
    owner = 0
    for _, turn, record in records:
        if type(record) is Changed and isinstance(record.value, dict):
            is_fuller = len(record.value) > len(keys)  # a dict may get its slots one by one
            if is_fuller and is_named(Field.MATCH, record.path):
                keys, owner = list(record.value), turn.server
    if len(keys) not in (servers - 1, servers) or not keys:
        return 0
    lacks_first_slot = len(keys) < servers and owner == 0  # S0 has no slot for itself
    return max(min(keys) - lacks_first_slot, 0)


def numbered_from_zero(records: list[LivingRecord], first_id: int, servers: int) -> list[LivingRecord]:
    """Return the records with raftkit's numbers as the keys of each map whose keys all name servers."""

    def numbered(record: Record) -> Record:
        if type(record) is not Changed or not isinstance(record.value, dict):
            return record
        slots = {key - first_id: slot for key, slot in record.value.items()}
        are_servers = all(0 <= key < servers for key in slots)
        return Changed(record.path, slots, record.stack) if are_servers else record

    return [(at, turn, numbered(record)) for at, turn, record in records] if first_id else records
