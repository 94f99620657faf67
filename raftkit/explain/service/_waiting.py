"""How far a call that never returns has got: to a handler, into a log, or to the service.

There is no advice. The same facts follow from many bugs: a clerk that asks one server for ever may be wrong, or may
rightly wait there for a shard.
"""

import re
from collections.abc import Sequence

from raftkit.explain.by_kind import NO_CAUSE
from raftkit.explain.cause import Cause, at
from raftkit.explain.service._calls import deciding_request
from raftkit.explain.service._operations import (
    KEY_CALLS,
    LONG_NS,
    ClerkOperation,
    ClerkRequest,
    reached,
)
from raftkit.explain.service._threads import waits_inside_raft
from raftkit.explain.value_text import format_value
from raftkit.model import ThreadPlace
from raftkit.trace import Applied, Event, OperationCalled, Started
from raftkit.trace.run_history import RunHistory


def stuck_call(operation: ClerkOperation, threads: Sequence[ThreadPlace]) -> Cause:
    """Return the state of a call at the end: its clerk waits for a handler, retries, or has stopped."""
    history, tries = operation.history, operation.current_tries
    if (request := operation.waiting_request) and request.delivery:
        what = "it" if operation.is_own(request) else f"its {request.method}"
        return _in_handler(operation, request.server, request.delivery, what, threads)
    if not tries and operation.called.kind == "Submit":  # the tests of rsm call the server itself
        starts = operation.starts
        return (
            _in_handler(operation, starts[0].server, operation.called, "it", threads) if starts else NO_CAUSE
        )
    if any(each.end is None or history.is_recent(each.end, LONG_NS) for each in tries):
        return _retries(operation, tries)
    last = (tries[-1].end if tries else None) or operation.called
    text = f"{operation.clerk} has sent no request since {at(last)}, and is not waiting for a reply"
    return Cause("clerk_stopped", (), text, proofs=[last])


def _in_handler(
    operation: ClerkOperation, server: int, delivery: Event, what: str, threads: Sequence[ThreadPlace]
) -> Cause:
    """Say where a handler that never returns is stuck: before start(), while Raft commits, or after that."""
    history = operation.history
    name = f"S{server} of {group}" if (group := history.group_of(server)) else f"S{server}"
    text = f"{name} got {what} at {at(delivery)}, and the handler has not returned"
    starts = [each for each in history.of(server, after=delivery) if type(each) is Started and each.accepted]
    if not starts and _has_raft(history, server):
        return Cause("handler_blocked", (server,), f"{text}. Its Raft has accepted no command since then")
    start = next((each for each in starts if _may_be_start_of(operation, each)), None)
    if start is None:
        return Cause("handler_waits", (server,), text)
    text += f". {_fate_text(operation, start)}"
    if (applied := _applied_at_leader(history, start)) is None:
        return Cause("handler_waits", (server,), text, proofs=[start])
    own = [each for each in threads if each.machine == server or each.operation == operation.called.operation]
    is_above_raft = bool(own) and not any(map(waits_inside_raft, own))
    if applied.command != start.command:
        kind = "index_lost"
    else:
        kind = "handler_not_woken" if is_above_raft and _is_recognised(operation) else "handler_waits"
    return Cause(kind, (server,), text, proofs=[start, applied])


def _retries(operation: ClerkOperation, tries: list[ClerkRequest]) -> Cause:
    """Say what the group that a clerk keeps asking has done meanwhile."""
    history, first, deciding = operation.history, tries[0].sent, deciding_request(operation)
    assert deciding is not None
    server, group = deciding.server, history.group_of(deciding.server)
    if not any(each.delivery for each in tries):
        # With more tries than there are servers, a clerk that takes them in turn would have asked another one.
        sticks_to_one = len(tries) > history.size > 1 and len({each.server for each in tries}) == 1
        text = f"{operation.clerk} has sent {operation.sent_text(tries)} since {at(first)}; none has arrived"
        return Cause("unreachable_server" if sticks_to_one and not group else "endless_retries", (), text)
    if not _has_raft(history, server):
        return Cause("endless_retries", (), f"{operation.clerk} is still retrying")
    starts = [each for each in history.starts if history.group_of(each.server) == group]
    recent = [each for each in starts if each.at_ns >= first.at_ns]
    start = next((each for each in recent if _may_be_start_of(operation, each)), None)
    if start is None:
        kind, what = ("endless_retries", " for this call") if recent else ("nothing_started", "")
        earlier = [each for each in starts if not recent or _may_be_start_of(operation, each)]
        text = f"{group or 'Raft'} has accepted no command{what}" + (
            f" since {at(earlier[-1])}" if earlier else ""
        )
    else:
        kind = "endless_retries" if _applied_at_leader(history, start) else "nothing_applied"
        text = f"the clerk is still retrying. At {at(start)}, {_fate_text(operation, start)}"
    return Cause(
        kind, (server,), text + _other_command_text(history, starts), proofs=[start] if start else []
    )


def _other_command_text(history: RunHistory, starts: Sequence[Started]) -> str:
    """Name a shard group's last command that is of no Get, Put or Append. It shows how far a move of shards has got."""
    on_keys = {each.operation for each in history.all(OperationCalled) if each.kind in KEY_CALLS}
    others = [each for each in starts if each.operation not in on_keys]
    if not (others and history.names_operations and history.group_of(0)):
        return ""
    last = others[-1]
    return f". The group's last other command, at {at(last)}: {format_value(_without_blanks(last.command))}"


def _without_blanks(value: object) -> object:
    """One struct often serves all kinds of commands, and leaves most of its fields empty."""
    if type(value) is not dict:
        return value
    fields = ((name, _without_blanks(part)) for name, part in value.items())
    return {name: part for name, part in fields if part not in ("", None, [], {})}


def _fate_text(operation: ClerkOperation, start: Started) -> str:
    """Say what has become of a command that a leader has accepted."""
    history = operation.history
    command = "it" if _is_recognised(operation) else "a command with its key"
    text = f"S{start.server} started {command} at index {start.index}"
    if (applied := _applied_at_leader(history, start)) is None:
        return text + _progress_text(history, start.server)
    if applied.command != start.command:
        return f"{text}, but its service received a different command at that index"
    return f"{text}, and its service got that command at {at(applied)}"


def _applied_at_leader(history: RunHistory, start: Started) -> Applied | None:
    """Return when the leader's own service got a command's index. That may be before a slow start() has returned."""
    applied = (each for each in reversed(history.of(start.server)) if type(each) is Applied)
    return next((each for each in applied if each.index == start.index), None)


def _has_raft(history: RunHistory, server: int) -> bool:
    """The server of kvsrv has none, whether it is alone or the store of a controller."""
    return bool(history.group_of(server)) if history.group_of(0) else history.size > 1


def _is_recognised(operation: ClerkOperation) -> bool:
    """Whether a call's own command can be told from others: by its unique value, or because the trace names it."""
    return bool(operation.called.value) or operation.history.names_operations


def _may_be_start_of(operation: ClerkOperation, start: Started) -> bool:
    """Whether start() was given a call's command. For a Get, which has no value, any command with its key counts."""
    if operation.history.names_operations:
        return start.operation == operation.called.operation
    if operation.called.value:
        return operation.count_in(str(start.command)) > 0
    whole_key = rf"{re.escape(operation.called.key)}(?!\d)"  # k1, and not k100
    return re.search(whole_key, str(start.command)) is not None


def _progress_text(history: RunHistory, server: int) -> str:
    """Say how far a server's service has got the log, and how far another one of its group has if that is further."""
    if (own := reached(history, server)) is None:
        return "; its service has read nothing from Raft since its restart"
    group = history.group_of(server)
    most = max(history.applied_index(each) for each in range(history.size) if history.group_of(each) == group)
    others = (
        (f", and another server's service up to index {most}")
        if most > own
        else ", and no other service is further ahead"
    )
    return f"; its service has read the log up to index {own}{others}"
