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
    """Return what the call was waiting for at the end of the run."""
    history, requests = operation.history, operation.requests
    since_ns = history.end_ns - LONG_NS
    for tries in (requests, operation.lookups):
        if recent := [each for each in tries if each.sent.at_ns >= since_ns]:
            return _retries(operation, recent)
    requests = sorted([*requests, *operation.lookups], key=lambda each: each.sent.call)
    if not requests and operation.called.kind == "Submit":
        return (
            _in_handler(operation, operation.starts[0].server, operation.called)
            if operation.starts
            else NO_CAUSE
        )
    for request in reversed(requests):
        delivery, server = request.delivery, request.server
        if delivery and not (request.reply or request.end or history.latest(ServerCrashed, server, delivery)):
            if (sent := operation.sent_text([request])).startswith(operation.call):
                return _in_handler(operation, server, delivery)
            text = f"{operation} has sent {sent}, whose handler has not returned since {at(delivery)}"
            return Cause("handler_waits", (server,), text)
    if any(each.end is None or each.end.at_ns >= since_ns for each in requests):
        return Cause("", (), "")
    last = (requests[-1].end if requests else None) or operation.called
    text = f"{operation.clerk} has sent no request since {at(last)}, and waits for no reply"
    return Cause("clerk_stopped", (), text, step=last)


def _in_handler(operation: ClerkOperation, server: int, delivery: Event) -> Cause:
    history = operation.history
    text = f"S{server} got {operation} at {at(delivery)}, and its handler has not returned"
    since = history.of(server, delivery)
    starts = [each for each in since if type(each) is Started]
    is_known = bool(operation.called.value) or history.names_operations
    key = re.compile(rf"{re.escape(operation.called.key)}(?!\d)")  # k1, and not k100
    fitting = (
        each
        for each in starts
        if (operation.count_in(str(each.command)) if is_known else key.search(str(each.command)))
    )
    start = next(
        (each for each in starts if each in operation.starts) if history.names_operations else fitting, None
    )
    got = (each for each in since if type(each) is Applied)
    taken = next((each for each in got if start and each.index == start.index), None)
    name, advice = "handler_waits", ""
    if not starts:
        text += ". No call of start() has succeeded on that server since then"
        name = "handler_blocked"
    elif start:
        text += f". S{server} started {'it' if is_known else 'a command with its key'} at index {start.index}"
        if taken is None:
            text += _progress_text(history, server)
        elif taken.command == start.command:
            text += f", and its service got that command at {at(taken)}"
            if not history.latest(Applied, server, taken):
                text += ". It has taken no command since"
            elif is_known:
                name = "handler_not_woken"
                advice = "wake the handler when its command is applied, also if that happens before it begins to wait"
        else:
            text += ", but another command was committed there"
            name = "index_lost"
            advice = "let the handler return an error when another command is applied at its index"
    return Cause(name, (server,), text, advice, proofs=[*filter(None, (start, taken))])


def _retries(operation: ClerkOperation, recent: list[ClerkRequest]) -> Cause:
    history, first = operation.history, recent[0].sent
    text = f"{operation.clerk} still tries: since {at(first)} it has sent {operation.sent_text(recent)}"
    asking = replace(operation, requests=recent) if recent[0] in operation.lookups else operation
    if answer := asking.last_answer:
        text += f". The last answer was S{answer.target}'s {value_text(answer.reply)}"
    accepted = [each for each in history.starts if each.at_ns >= first.at_ns]
    has_peers = history.group_of(first.target) if history.group_of(0) else history.size > 1
    if has_peers and len(recent) > history.size and len({each.server for each in recent}) == 1:
        name = "one_server" if any(each.delivery for each in recent) else "unreachable_server"
        return Cause(
            name,
            (),
            text,
            "let the clerk try the next server when a request fails or is refused",
        )
    if history.group_of(0) or not has_peers:  # what other groups accept says nothing of this call
        return Cause("endless_retries", (), text)
    if not accepted:
        return Cause("nothing_started", (), f"{text}. No call of start() was accepted in that time")
    last = accepted[-1]
    if (reached(history, last.server) or 0) < accepted[0].index:
        text += f". S{last.server} started index {last.index}{_progress_text(history, last.server)}"
        return Cause("nothing_applied", (last.server,), text)
    if operation.commits:
        text += f". It was committed at {indexes_text(list(operation.commits))}"
    return Cause("endless_retries", (), text)


def _progress_text(history: RunHistory, server: int) -> str:
    own, most = reached(history, server), max(history.first_applied, default=0)
    if own is None:
        return "; its service has taken nothing from Raft since its restart"
    others = f", another server's up to index {most}" if most > own and not history.group_of(server) else ""
    return f"; its service has taken the log up to index {own}{others}"
