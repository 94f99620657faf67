"""Chooses the fields on which the answer to a failed call depended, each with its last change before it was read.

If a write took effect twice, these are the fields that were read the second time.
"""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain.service import ClerkOperation, deciding_request, operations_of, wrong_answer
from raftkit.explain.watched.field_paths import is_within, outer_paths, pattern_of
from raftkit.explain.watched.field_values import FieldWrite, line_of_write
from raftkit.explain.watched.records import ABSENT
from raftkit.explain.watched.service._jobs import Job, ServiceRun
from raftkit.model import MOST_FIELD_FACTS, Failure, FieldFact, seconds

MOST_CANDIDATES = 50
"""Of the reads. A job that copies a shard reads every key."""
SHOWN_TAIL = 12
"""Characters of a string. The row must have room for the line."""


def facts_of_call(run: ServiceRun, failure: Failure) -> tuple[FieldFact, ...]:
    """Return what was read for the failed call: by its handler, and when its server applied its command."""
    call = failure.explanation.call if failure.explanation else None
    operations = operations_of(run.history) if call and run.recording.is_complete else {}
    if call is None or call.operation not in operations:
        return ()
    copies = _second_execution(run, failure, operations)
    # A table that handlers fill is one of waiters. It says how an answer travels, and not what it is.
    of_handlers = {pattern_of(path) for job in run.handlers.values() for path in job.changed}
    facts: dict[str, FieldFact] = {}
    for job in [*copies, *_jobs_of(run, operations[call.operation], call.server)]:
        on_the_way = {outer for path in job.reads for outer in outer_paths(path)}
        # An answer follows from the last check. A copy is looked up in a table that the job then updates.
        for path in _updated_first(job) if job in copies else reversed(job.reads):
            is_waiter = any(pattern_of(each) in of_handlers for each in (path, path.partition("[")[0]))
            if (
                path not in on_the_way
                and len(facts) < MOST_CANDIDATES
                and (fact := _find_fact(run, job, path))
            ):
                facts.setdefault(fact.name, replace(fact, is_background=fact.is_background or is_waiter))
    ordered = sorted(facts.values(), key=lambda each: (each.is_background, "[" not in each.name))
    return tuple(ordered[:MOST_FIELD_FACTS])


def _updated_first(job: Job) -> list[str]:
    updated = {each for path in job.changed for each in (path, *outer_paths(path))}
    return sorted(job.reads, key=lambda path: path not in updated)


def _jobs_of(run: ServiceRun, operation: ClerkOperation, server: int | None) -> Iterator[Job]:
    """Yield the jobs of the deciding request. If that is merely under way, the last answered one stands for it."""
    request = deciding_request(operation)
    if request and not request.reply and request is not operation.waiting_request:
        answered = (each for each in reversed(operation.requests) if each.reply and each.server == server)
        request = next(answered, request)
    if request and not request.delivery:
        return
    first = run.history.line(request.delivery if request and request.delivery else operation.called)
    last = run.history.line(request.reply) if request and request.reply else len(run.history.events)
    starts = (each for each in operation.starts if each.server == server)
    indexes = {each.index for each in starts if first <= run.history.line(each) <= last}
    for job in run.commands:
        if job.took and job.took.index in indexes and job.turn.server == server and job.turn.line <= last:
            yield job
    if first in run.handlers:
        yield run.handlers[first]


def _second_execution(run: ServiceRun, failure: Failure, operations: dict[int, ClerkOperation]) -> list[Job]:
    """If a write has taken effect twice, return the job that has let the copy pass. A later Get only shows the harm."""
    shown = [operations[number] for number in failure.findings.operations if number in operations]
    if not (
        shown and shown[0].returned and failure.explanation and failure.explanation.cause == "executed_again"
    ):
        return []
    _, followed = wrong_answer(shown[0], shown, list(operations.values()))
    group_of = run.history.group_of
    writes = (each for each in followed if each.called.kind != "get")
    copies = {(group_of(copy.server), copy.index) for each in writes for copy in each.deliveries[1:]}
    jobs = [
        job
        for job in run.commands
        if job.took and not job.took.is_snapshot and (group_of(job.turn.server), job.took.index) in copies
    ]
    key = f'["{followed[0].called.key}"]'
    return [job for job in jobs if any(key in path for path in job.changed)][:1]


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
    text = _change_text(old, write.text)
    if took:
        text += f" by snapshot {took.index}" if took.is_snapshot else f" at index {took.index}"
    fact = FieldFact(server=server, name=path, text=f"{text} at t={seconds(write.turn.at_ns)}")
    # Neither a setting such as maxraftstate, nor a counter such as lastApplied, is about this call.
    is_routine = "[" not in path and (took is None or write.value == took.index)
    # The tests of rsm call Submit without a request, so its table of waiters is not known as that of a handler.
    is_routine |= took is None and any(run.recording.sites[site].function == "Submit" for site in write.stack)
    return _with_place(run, replace(fact, is_background=is_routine), write)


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
            return _with_place(run, fact, setups[-1])
    return fact


def _with_place(run: ServiceRun, fact: FieldFact, write: FieldWrite) -> FieldFact:
    if not write.stack:
        return fact
    site = run.recording.sites[write.stack[0]]
    line = line_of_write(site, fact.name)
    return replace(fact, at_ns=write.turn.at_ns, file=site.file, line=line, function=site.function)
