"""Chooses the fields on which the answer to a failed call depended, each with its last change before it was read.

If a write was lost or took effect twice, they are the changes that did so, and what was read for that. If the
snapshots of a sharded service are too large, they are the tables of which two groups hold the same keys.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace

from raftkit.explain.instrumented.field_changes import is_within, outer_paths, pattern_of
from raftkit.explain.instrumented.service._stored import Job, ServiceRun
from raftkit.explain.service import (
    OF_ONE_WRITE,
    ClerkOperation,
    ClerkRequest,
    deciding_request,
    operations_of,
    wrong_answer,
)
from raftkit.invariants.recording.field_values import FieldWrite
from raftkit.invariants.recording.records import ABSENT
from raftkit.model import MOST_FIELD_FACTS, Failure, FieldFact
from raftkit.support.text import pluralize
from raftkit.trace import OperationCalled, ServerCreated

MOST_CANDIDATES = 50
"""Of the reads. A job that copies a shard reads every key."""
SHOWN_TAIL = 12
"""Characters of a string. The row must have room for the line."""

# One write of a clerk is followed through the values of its key, to the line that has lost it or has added it again.
#
# A recording has only the end and the length of a long value. So the copies of the write in each value are counted from
# how that value came about: by a Put, by an Append, or as a copy of an earlier one, as in a snapshot or a moved shard.

COMPARED_TAIL = 8
"""Characters of a write that a value must show, if it counts as the result of that write."""


@dataclass(frozen=True, slots=True)
class Fate:
    """What has become of a write.

    Attributes:
        facts: The changes of the key that tell it, the deciding one first.
        job: The command that has added the write again, or has left it out. What it read is the reason.
    """

    facts: list[FieldFact] = field(default_factory=list)
    job: Job | None = None


@dataclass(frozen=True, slots=True, eq=False)
class _Value:
    """A value of the key on one server.

    Attributes:
        copies: How often it has the write; None if that is not known.
        previous: The value before it in that field, also across a restart.
        is_appended: Whether an Append has made it of ``previous``.
    """

    path: str
    change: FieldWrite
    copies: int | None
    previous: "_Value | None"
    is_appended: bool

    @property
    def line(self) -> int:
        return self.change.turn.line


def fate_of(
    run: ServiceRun, write: ClerkOperation, read: ClerkOperation, every: Iterable[ClerkOperation]
) -> Fate:
    """Return how a read has come to lack a write, or to have it twice; nothing unless the recorded values agree."""
    answer, values = read.last_answer, _values_of_key(run, write, every)
    if answer is None or not write.deliveries:
        return Fate()
    known = [
        each
        for each in values
        if each.change.turn.server == answer.target and each.line <= run.history.line(answer)
    ]
    if not known or known[-1].copies != write.count_in(read.value_read):
        return Fate()
    if known[-1].copies:
        return _doubled(run, values)
    return _lost(run, write, _first_to_lack(values, known[-1], run.history.line(write.deliveries[0])))


def _doubled(run: ServiceRun, values: list[_Value]) -> Fate:
    again = next(each for each in values if each.copies and each.copies > 1)
    fact = run.fact_of_change(again.path, again.change, "got that write again")
    return Fate([fact], run.command_of(again.change))


def _lost(run: ServiceRun, write: ClerkOperation, lacking: _Value) -> Fate:
    """Look back from a value: its field has had the write and lost it, has left it out, or was set without it."""
    base = lacking
    while base.is_appended and base.previous:
        base = base.previous
    had, facts = base.previous, []
    if skipped := _job_that_skipped(run, write, base, lacking):
        assert skipped.took is not None
        text = f"did not change at index {skipped.took.index}"
        facts = [FieldFact(server=skipped.turn.server, name=base.path, text=text)]
    # A restart rightly goes back to the last snapshot, and the command then comes again.
    is_replayed = skipped and had and had.change.turn.incarnation != base.change.turn.incarnation
    if had and had.copies and not is_replayed:
        while had.previous and had.previous.copies:
            had = had.previous
        lost = run.fact_of_change(base.path, base.change, "lost that write")
        return Fate([lost, *facts, run.fact_of_change(had.path, had.change, "had received it")])
    if not skipped and base.line >= run.history.line(write.deliveries[0]):
        facts = [run.fact_of_change(base.path, base.change, "was set without that write")]
    return Fate(facts, skipped)


def _job_that_skipped(run: ServiceRun, write: ClerkOperation, base: _Value, lacking: _Value) -> Job | None:
    """Return the job that got the write's command after a field was set to ``base``, and did not change the field."""
    turn, group_of = lacking.change.turn, run.history.group_of
    since = 0 if base.is_appended else base.line  # an Append has made the key, and the write came before it
    indexes = {each.index for each in write.deliveries if group_of(each.server) == group_of(turn.server)}
    jobs = [
        job
        for job in run.jobs_for(turn.server, indexes)
        if job.turn.incarnation == turn.incarnation and job.turn.line >= since
    ]
    return jobs[0] if jobs and not any(base.path in job.changed for job in jobs) else None


def _first_to_lack(values: list[_Value], answered: _Value, committed_line: int) -> _Value:
    """Return the first value that was built without the write, among those that an answer stems from.

    The server that has answered may only have been given that value in a snapshot. If the answer is merely an old
    value, which was right before the write was committed, the fault is that server's own.
    """
    originals = {(each.change.text, each.copies): each for each in reversed(values)}
    found, value = answered, originals[answered.change.text, answered.copies]
    while value.line >= committed_line and value.is_appended:
        found = value
        if value.previous is None:
            break
        value = originals[value.previous.change.text, value.previous.copies]
    return found


def _values_of_key(run: ServiceRun, write: ClerkOperation, every: Iterable[ClerkOperation]) -> list[_Value]:
    """Return the values that the write's key has had on all servers, in their order."""
    key, group_of = write.called.key, run.history.group_of
    writes = {
        (group_of(applied.server), applied.index): each
        for each in every
        if each.called.key == key and each.called.value
        for applied in each.deliveries
    }
    changes = [
        (path, change)
        for (path, _), history in run.writes.items()
        if f'["{key}"]' in path and any(_is_string(each) for each in history)
        for change in history
    ]
    values: list[_Value] = []
    latest: dict[tuple[str, int], _Value] = {}
    counts: dict[str, int | None] = {'""': 0}  # by the recorded text
    for path, change in sorted(changes, key=lambda each: each[1].position):
        server, job = change.turn.server, run.command_of(change)
        index = job.took.index if job and job.took and not job.took.is_snapshot else 0
        maker, previous = writes.get((group_of(server), index)), latest.get((path, server))
        is_appended = False
        if maker and _may_be_result_of(change, maker):
            is_appended = maker.called.kind == "append"
            if previous and previous.change.turn.incarnation != change.turn.incarnation:
                previous = None  # the key has been absent since the restart
            before = previous.copies if previous and is_appended else 0
            copies = None if before is None else before + (maker is write)
            # Two values can have the same end and length. A copy of either is then not known.
            counts[change.text] = copies if counts.get(change.text, copies) == copies else None
        else:
            copies = counts.get(change.text) if _is_string(change) else 0
        latest[path, server] = _Value(path, change, copies, previous, is_appended)
        values.append(latest[path, server])
    return values


def _is_string(change: FieldWrite) -> bool:
    return change.text.startswith('"')


def _may_be_result_of(change: FieldWrite, write: ClerkOperation) -> bool:
    """Whether a value shows the end of a write. A thread may take several commands before it executes the first."""
    tail = write.called.value.rstrip("…")[-COMPARED_TAIL:]
    is_escaped = not (tail.isascii() and tail.isprintable())
    return _is_string(change) and (is_escaped or tail in change.text)


def facts_of_call(run: ServiceRun, failure: Failure) -> tuple[FieldFact, ...]:
    """Return what was read for the failed call: by its handler, and when its server applied its command."""
    call = failure.explanation.call if failure.explanation else None
    operations = operations_of(run.history) if call and run.recording.is_complete else {}
    if call is None or call.operation not in operations:
        return ()
    fate, of_call = _fate_of_write(run, failure, operations), operations[call.operation]
    # A copy is looked up in a table that its job then updates. An answer follows from the last check.
    reasons = _facts_of_reads(run, [(fate.job, _updated_first(fate.job))] if fate.job else [])
    reasons = [each for each in reasons if all(each.name != told.name for told in fate.facts)]
    checks = _facts_of_reads(run, ((job, reversed(job.reads)) for job in _jobs_of(run, of_call, call.server)))
    if not fate.facts:
        return tuple(checks[:MOST_FIELD_FACTS])
    # What was read for the call is left out, because that call only shows the harm.
    return tuple([*reasons[:1], *fate.facts, *reasons[1:]][:MOST_FIELD_FACTS])


def _fate_of_write(run: ServiceRun, failure: Failure, operations: dict[int, ClerkOperation]) -> Fate:
    """Follow the write that a failure's cause names, if it names one."""
    shown = [operations[number] for number in failure.any_evidence.operations if number in operations]
    if not (shown and failure.explanation and failure.explanation.cause in OF_ONE_WRITE):
        return Fate()
    every = list(operations.values())
    _, followed = wrong_answer(shown[0], shown, every)
    return fate_of(run, followed[0], followed[-1], every)


def _facts_of_reads(run: ServiceRun, reads: Iterable[tuple[Job, Iterable[str]]]) -> list[FieldFact]:
    """Return the last change of each field that some jobs have read, the most telling first.

    Args:
        reads: Each job, with the paths that it has read, such as ``values["x"]``. Earlier paths are preferred.
    """
    waiter_patterns = _patterns_changed_by_handlers(run)
    facts_by_name: dict[str, FieldFact] = {}
    for job, paths in reads:
        # To read `shards[3].State`, a job also reads `shards` and `shards[3]`. Those only lead to the value.
        containers = {outer for path in job.reads for outer in outer_paths(path)}
        for path in paths:
            if len(facts_by_name) >= MOST_CANDIDATES:
                break
            if path in containers:
                continue
            fact = _find_fact(run, job, path)
            if fact is None:
                continue
            # A table that handlers fill is one of waiters. It says how an answer travels, and not what it is.
            table = path.partition("[")[0]
            if pattern_of(path) in waiter_patterns or pattern_of(table) in waiter_patterns:
                fact = replace(fact, is_background=True)
            facts_by_name.setdefault(fact.name, fact)  # of two reads of one field, the preferred one counts
    return sorted(facts_by_name.values(), key=_rank)


def _patterns_changed_by_handlers(run: ServiceRun) -> set[str]:
    """Return the paths that handlers of requests change, without their keys: ``waiters[]`` for ``waiters[7]``."""
    return {pattern_of(path) for job in run.handlers.values() for path in job.changed}


def _rank(fact: FieldFact) -> tuple[bool, bool]:
    """Sort the background last. Otherwise an element of a table comes first, since it is about one key or one clerk."""
    is_element = "[" in fact.name
    return fact.is_background, not is_element


def _updated_first(job: Job) -> list[str]:
    updated = {each for path in job.changed for each in (path, *outer_paths(path))}
    return sorted(job.reads, key=lambda path: path not in updated)


def _jobs_of(run: ServiceRun, operation: ClerkOperation, server: int | None) -> Iterator[Job]:
    """Yield what a server did for one request of a call: for the commands that it started, then in its handler."""
    line, request = run.history.line, _telling_request(operation, server)
    if request is None:  # the tests of rsm call the server itself
        began, ended = line(operation.called), len(run.history.events)
    elif request.delivery is None:  # no server has seen it
        return
    else:
        began, ended = (
            line(request.delivery),
            line(request.reply) if request.reply else len(run.history.events),
        )
    # The call's earlier requests have started commands, too. They say nothing of this answer.
    indexes = {
        each.index for each in operation.starts if each.server == server and began <= line(each) <= ended
    }
    for job in run.jobs_for(server, indexes):
        is_before_reply = job.turn.line <= ended  # else the handler had given up on the command
        if is_before_reply:
            yield job
    if handler := run.handlers.get(began):
        yield handler


def _telling_request(operation: ClerkOperation, server: int | None) -> ClerkRequest | None:
    """Return the deciding request. If that is merely under way, the server's last answered one stands for it."""
    request = deciding_request(operation)
    if request is None or request.reply:
        return request
    if request is operation.waiting_request:  # its handler hangs, and what that has read is the reason
        return request
    answered = (each for each in reversed(operation.requests) if each.reply and each.server == server)
    return next(answered, request)


def _find_fact(run: ServiceRun, job: Job, read: str) -> FieldFact | None:
    """Return the last change of what a job has read. Of a struct or a map, that is the last change of any part."""
    server, position = job.turn.server, job.reads[read]
    histories = {
        path: earlier
        for (path, owner), writes in run.writes.items()
        if owner == server
        and is_within(path, read)
        and (earlier := [each for each in writes if each.position < position])
    }
    if not histories:
        return FieldFact(server=server, name=read, text=ABSENT) if read.endswith("]") else None
    path = max(histories, key=lambda each: histories[each][-1].position)
    *before, write = histories[path]
    if write.turn.incarnation != job.turn.incarnation:
        return _lost_in_restart(run, job, path, write)
    old = before[-1].text if before and before[-1].turn.incarnation == write.turn.incarnation else None
    command = run.command_of(write)
    took = command.took if command else None
    fact = run.fact_of_change(path, write, _change_text(old, write.text))
    # Neither a setting such as maxraftstate, nor a counter such as lastApplied, is about this call.
    is_routine = "[" not in path and (took is None or write.value == took.index)
    # The tests of rsm call Submit without a request, so its table of waiters is not known as that of a handler.
    is_routine |= took is None and any(run.recording.sites[site].function == "Submit" for site in write.stack)
    return replace(fact, is_background=is_routine)


def _change_text(old: str | None, new: str) -> str:
    if new.startswith('"') and max(len(new), len(old or "")) > SHOWN_TAIL + 2:
        content = new[1 : new.rfind('"')]
        return f'became "{"…" * (len(content) > SHOWN_TAIL)}{content[-SHOWN_TAIL:]}"'
    return f"became {new}" if old in (None, new) else f"{old} → {new}"


def _lost_in_restart(run: ServiceRun, job: Job, path: str, last: FieldWrite) -> FieldFact:
    """Tell of an element that only an earlier incarnation had, with the line that has set up its map this time."""
    server = job.turn.server
    if last.value == ABSENT:
        return FieldFact(server=server, name=path, text=ABSENT)
    fact = FieldFact(server=server, name=path, text="absent since restart")
    for outer in reversed(outer_paths(path)):
        own = (
            each
            for each in run.writes.get((outer, server), ())
            if each.turn.incarnation == job.turn.incarnation
        )
        if setups := [each for each in own if not run.command_of(each) and each.turn.at_ns <= job.turn.at_ns]:
            return run.with_place(fact, setups[-1])
    return fact


def shared_tables(run: ServiceRun) -> tuple[FieldFact, ...]:
    """Return the tables whose keys another group holds as well at the end of a run, those with most such keys first.

    A key belongs to one group, so one of the two has not deleted its shard. The recording does not say which. Each
    pair is told once, from the server that holds more keys in all.
    """
    group_of, tables = run.history.group_of, _tables_at_end(run)
    totals = Counter(server for (_, server), keys in tables.items() for _ in keys)
    facts: dict[tuple[frozenset[str], frozenset[str]], FieldFact] = {}
    for path, server in sorted(tables, key=lambda each: (-totals[each[1]], each[1])):
        for (_, other), others in tables.items():
            shared, groups = (
                frozenset(tables[path, server] & others),
                frozenset(map(group_of, (server, other))),
            )
            if shared and len(groups) == 2:
                text = f"has {pluralize(len(shared), 'key')} that {group_of(other)} also has"
                facts.setdefault((shared, groups), FieldFact(server=server, name=path, text=text))
    largest = sorted(facts, key=lambda each: -len(each[0]))
    return tuple(facts[each] for each in largest[:MOST_FIELD_FACTS])


def _tables_at_end(run: ServiceRun) -> dict[tuple[str, int], set[str]]:
    """Return the clerks' keys that each map has, by its path and its server."""
    keys = {f'["{each.key}"]' for each in run.history.all(OperationCalled)}
    incarnations = {each.server: each.incarnation for each in run.history.all(ServerCreated)}
    tables = defaultdict(set)
    for (path, server), (*_, last) in run.writes.items():
        table = "".join(outer_paths(path)[-1:])
        is_present = last.turn.incarnation == incarnations.get(server) and last.text.startswith('"')
        if is_present and (key := path.removeprefix(table)) in keys:
            tables[table, server].add(key)
    return tables
