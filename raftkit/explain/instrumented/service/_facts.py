"""Chooses the fields on which the answer to a failed call depended, each with its last change before it was read.

If a write was lost or took effect twice, they are the changes that did so, and what was read for that.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from raftkit.explain.instrumented.field_paths import is_within, outer_paths, pattern_of
from raftkit.explain.instrumented.service._fate_of_write import Fate, fate_of
from raftkit.explain.instrumented.service._jobs import Job, ServiceRun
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
