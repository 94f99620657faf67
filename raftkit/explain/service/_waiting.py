"""Where a call that never returns is stuck: in the clerk, in a handler, or in attempts that all fail."""

import re
from dataclasses import replace

from raftkit.explain.by_kind import NO_CAUSE
from raftkit.explain.cause import Cause, at
from raftkit.explain.history import RunHistory
from raftkit.explain.service._operations import (
    ClerkOperation,
    ClerkRequest,
    indexes_text,
    reached,
    value_text,
)
from raftkit.model import SECOND
from raftkit.trace import Applied, Event, ServerCrashed, Started

LONG_NS = 2 * SECOND
"""What has not changed for so long before the end is stuck."""


def stuck_call(operation: ClerkOperation) -> Cause:
    """Return why a call had not returned in the end: its clerk retries, waits for a handler, or has stopped."""
    since_ns = operation.history.end_ns - LONG_NS
    for tries in (operation.requests, operation.lookups):
        if recent := [each for each in tries if each.sent.at_ns >= since_ns]:
            return _retries(operation, recent)
    requests = sorted([*operation.requests, *operation.lookups], key=lambda each: each.sent.call)
    if not requests and operation.called.kind == "Submit":  # the tests of rsm call the server itself
        starts = operation.starts
        return _in_handler(operation, starts[0].server, operation.called) if starts else NO_CAUSE
    return _waiting_handler(operation, requests) or _stopped_clerk(operation, requests, since_ns)


def _waiting_handler(operation: ClerkOperation, requests: list[ClerkRequest]) -> Cause | None:
    """Return the cause if a clerk still waits for a request whose handler runs on a server that has not crashed."""
    for request in reversed(requests):
        delivery, server = request.delivery, request.server
        if delivery is None or request.reply or request.end:
            continue
        if operation.history.latest(ServerCrashed, server, after=delivery):
            continue
        sent = operation.sent_text([request])
        if sent.startswith(operation.call):  # the request is the call itself, and not a lookup on its way
            return _in_handler(operation, server, delivery)
        text = f"{operation} has sent {sent}, whose handler has not returned since {at(delivery)}"
        return Cause("handler_waits", (server,), text)
    return None


def _stopped_clerk(operation: ClerkOperation, requests: list[ClerkRequest], since_ns: int) -> Cause:
    """Blame the clerk if all of its requests ended long ago, and it has sent no other. Else there is no cause."""
    if any(each.end is None or each.end.at_ns >= since_ns for each in requests):
        return NO_CAUSE
    last = (requests[-1].end if requests else None) or operation.called
    text = f"{operation.clerk} has sent no request since {at(last)}, and waits for no reply"
    return Cause("clerk_stopped", (), text, step=last)


def _in_handler(operation: ClerkOperation, server: int, delivery: Event) -> Cause:
    """Find where a handler that never returns is stuck: before start(), while Raft commits, or after that."""
    history = operation.history
    text = f"S{server} got {operation} at {at(delivery)}, and its handler has not returned"
    since = history.of(server, after=delivery)
    starts = [each for each in since if type(each) is Started]
    if not starts:
        return Cause(
            "handler_blocked",
            (server,),
            f"{text}. No call of start() has succeeded on that server since then",
        )
    start = next((each for each in starts if _may_be_start_of(operation, each)), None)
    if start is None:
        return Cause("handler_waits", (server,), text)
    command = "it" if _is_recognised(operation) else "a command with its key"
    text += f". S{server} started {command} at index {start.index}"
    applied = next((each for each in since if type(each) is Applied and each.index == start.index), None)
    if applied is None:
        return Cause("handler_waits", (server,), text + _progress_text(history, server), proofs=[start])
    return _after_commit(operation, start, applied, text)


def _is_recognised(operation: ClerkOperation) -> bool:
    """Whether a call's own command can be told from others: by its unique value, or because the trace names it."""
    return bool(operation.called.value) or operation.history.names_operations


def _may_be_start_of(operation: ClerkOperation, start: Started) -> bool:
    """Whether start() was given a call's command. For a Get, which has no value, any command with its key counts."""
    if operation.history.names_operations:
        return start in operation.starts
    if operation.called.value:
        return operation.count_in(str(start.command)) > 0
    whole_key = rf"{re.escape(operation.called.key)}(?!\d)"  # k1, and not k100
    return re.search(whole_key, str(start.command)) is not None


def _after_commit(operation: ClerkOperation, start: Started, applied: Applied, text: str) -> Cause:
    """The service has got the index for which a handler waits. Decide why the handler has not noticed that."""
    server, proofs = start.server, [start, applied]
    if applied.command != start.command:
        text += ", but another command was committed there"
        advice = "let the handler return an error when another command is applied at its index"
        return Cause("index_lost", (server,), text, advice, proofs=proofs)
    text += f", and its service got that command at {at(applied)}"
    if not operation.history.latest(Applied, server, after=applied):
        # The thread that applies may itself hang at this command.
        return Cause("handler_waits", (server,), f"{text}. It has taken no command since", proofs=proofs)
    if not _is_recognised(operation):  # the command may be that of another call
        return Cause("handler_waits", (server,), text, proofs=proofs)
    advice = "wake the handler when its command is applied, also if that happens before it begins to wait"
    return Cause("handler_not_woken", (server,), text, advice, proofs=proofs)


def _retries(operation: ClerkOperation, recent: list[ClerkRequest]) -> Cause:
    """Find why a clerk still tries: it asks only one of several servers, or else Raft takes or applies nothing."""
    history, first = operation.history, recent[0].sent
    text = _retries_text(operation, recent)
    has_groups = bool(history.group_of(0))
    has_peers = bool(history.group_of(first.target)) if has_groups else history.size > 1
    # With more tries than there are servers, a clerk that takes them in turn would have asked another one.
    sticks_to_one = len(recent) > history.size and len({each.server for each in recent}) == 1
    if has_peers and sticks_to_one:
        name = "one_server" if any(each.delivery for each in recent) else "unreachable_server"
        return Cause(name, (), text, "let the clerk try the next server when a request fails or is refused")
    if has_groups or not has_peers:  # what other groups accept says nothing of this call
        return Cause("endless_retries", (), text)
    return _retries_by_raft(operation, first.at_ns, text)


def _retries_by_raft(operation: ClerkOperation, since_ns: int, text: str) -> Cause:
    """Add to a clerk's retries what Raft did meanwhile: it accepted no command, applied none of them, or worked."""
    history = operation.history
    accepted = [each for each in history.starts if each.at_ns >= since_ns]
    if not accepted:
        return Cause("nothing_started", (), f"{text}. No call of start() was accepted in that time")
    last = accepted[-1]
    if (reached(history, last.server) or 0) < accepted[0].index:
        text += f". S{last.server} started index {last.index}{_progress_text(history, last.server)}"
        return Cause("nothing_applied", (last.server,), text)
    if operation.commits:
        text += f". It was committed at {indexes_text(list(operation.commits))}"
    return Cause("endless_retries", (), text)


def _retries_text(operation: ClerkOperation, recent: list[ClerkRequest]) -> str:
    """Say what a clerk has sent lately, and the last answer that it got to such requests."""
    text = (
        f"{operation.clerk} still tries: since {at(recent[0].sent)} it has sent {operation.sent_text(recent)}"
    )
    asking = replace(operation, requests=recent) if recent[0] in operation.lookups else operation
    if answer := asking.last_answer:
        text += f". The last answer was S{answer.target}'s {value_text(answer.reply)}"
    return text


def _progress_text(history: RunHistory, server: int) -> str:
    """Say how far a server's service has got the log, and how far another one has if that is further."""
    own, most = reached(history, server), max(history.first_applied, default=0)
    if own is None:
        return "; its service has taken nothing from Raft since its restart"
    others = f", another server's up to index {most}" if most > own and not history.group_of(server) else ""
    return f"; its service has taken the log up to index {own}{others}"
