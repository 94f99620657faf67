"""The call above Raft that has failed or never returned: how far it has got, and which threads bear on it.

There is no advice. The same facts follow from many bugs: a clerk that asks one server for ever may be wrong, or may
rightly wait there for a shard.
"""

import re
from collections.abc import Sequence
from dataclasses import replace

from raftkit.explain.by_kind import NO_CAUSE
from raftkit.explain.cause import Cause, at, listed_servers
from raftkit.explain.service._operations import (
    KEY_CALLS,
    LONG_NS,
    ClerkOperation,
    ClerkRequest,
    reached,
    result_text,
    value_text,
)
from raftkit.explain.value_text import format_value
from raftkit.model import FailedCall, ThreadPlace
from raftkit.support.text import pluralize
from raftkit.trace import Applied, Event, OperationCalled, Started
from raftkit.trace.history import RunHistory

MOST_PLACES = 8
_NUMBER = re.compile(r"""["']Num["']: ?(\d{1,9})""")
MOST_ANSWERS = 3
"""Kinds of answers that are named: a refusal by the followers, one by the leader, and the final answer."""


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
    """Say how far the call of a clerk that still retries has got: to a server, into Raft's log, or to the service."""
    history = operation.history
    first_sent = tries[0].sent
    deciding = deciding_request(operation)
    assert deciding is not None
    server = deciding.server
    group = history.group_of(server)

    if not any(each.delivery for each in tries):
        # With more tries than there are servers, a clerk that takes them in turn would have asked another one.
        sticks_to_one = len(tries) > history.size > 1 and len({each.server for each in tries}) == 1
        sent = operation.sent_text(tries)
        text = f"{operation.clerk} has sent {sent} since {at(first_sent)}; none has arrived"
        return Cause("unreachable_server" if sticks_to_one and not group else "endless_retries", (), text)
    if not _has_raft(history, server):
        return Cause("endless_retries", (), f"{operation.clerk} is still retrying")

    # A "start" is a command that a leader of this group has accepted.
    starts = [each for each in history.starts if history.group_of(each.server) == group]
    recent_starts = [each for each in starts if each.at_ns >= first_sent.at_ns]
    other_command = _other_command_text(history, starts)
    own_start = next((each for each in recent_starts if _may_be_start_of(operation, each)), None)
    if own_start is not None:
        kind = "endless_retries" if _applied_at_leader(history, own_start) else "nothing_applied"
        text = f"the clerk is still retrying. At {at(own_start)}, {_fate_text(operation, own_start)}"
        return Cause(kind, (server,), text + other_command, proofs=[own_start])

    kind = "nothing_started"
    text = f"{group or 'Raft'} has accepted no command"
    earlier_starts = starts
    if recent_starts:
        # The group still accepts other commands, so only those of this call show when it stopped.
        kind = "endless_retries"
        text += " for this call"
        earlier_starts = [each for each in starts if _may_be_start_of(operation, each)]
    if earlier_starts:
        text += f" since {at(earlier_starts[-1])}"
    return Cause(kind, (server,), text + other_command)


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


def threads_of_call(
    threads: Sequence[ThreadPlace], server: int | None, clerk: int | None, operation: int | None
) -> tuple[ThreadPlace, ...]:
    """Return the call's handler, what is blocked, the rest of its server's service, and the machine of its clerk.

    A blocked thread counts on any server, because a group may wait for another one. Raft's own threads count only
    while the service waits inside that Raft.
    """
    inside_raft = {each.machine for each in threads if waits_inside_raft(each)}

    handlers = (each for each in threads if each.machine == server and each.is_handler and not each.is_rafts)
    # Where threads do not name their calls, the oldest handler comes first, as the oldest call does.
    handler = next((each for each in handlers if each.operation in (operation, None)), None)

    def rank(thread: ThreadPlace) -> int | None:
        is_here = thread.machine == server
        if thread.is_rafts:
            return 2 if is_here and server in inside_raft and thread.is_blocked else None
        if thread is handler:
            return 0
        if thread.is_blocked:
            return 1 if is_here else 3
        if thread.machine == clerk and thread.operation in (operation, None):
            return 0 if thread.function.endswith("RSM.Submit") else 5  # its tests call it without an RPC
        return 4 if is_here else None

    ranked = [(found, each) for each in threads if (found := rank(each)) is not None]
    ranked.sort(
        key=lambda each: (each[0], "send" not in each[1].state, each[1].state == "sleep", each[1].is_handler)
    )
    return _one_for_each_line([each for _, each in ranked])[:MOST_PLACES]


def waits_inside_raft(thread: ThreadPlace) -> bool:
    """Whether a thread of the service has called Raft, and is blocked there."""
    return thread.is_inside_raft and not thread.is_rafts


def _one_for_each_line(threads: Sequence[ThreadPlace]) -> tuple[ThreadPlace, ...]:
    """Keep the first thread at each line, and count the others of its machine."""
    firsts: dict[tuple[str, int], ThreadPlace] = {}
    for thread in threads:
        first = firsts.setdefault((thread.file, thread.line), replace(thread, count=0))
        if first.machine == thread.machine:
            firsts[thread.file, thread.line] = replace(first, count=first.count + thread.count)
    return tuple(firsts.values())


def describe_call(operation: ClerkOperation, role: str = "") -> FailedCall:
    """Return what the trace shows of a call. ``role`` says why it is shown, if it is not known to have failed."""
    history, called = operation.history, operation.called
    request = deciding_request(operation)
    server = request.server if request else next((each.server for each in operation.starts), None)
    subject = f"{operation}, {role}," if role else str(operation)
    if operation.returned:
        result = result_text(operation.returned.result, operation.wrong_at)
        words = subject, "returned", result, f"at {at(operation.returned)}"
        outcome = " ".join(filter(None, words))
    else:
        outcome = f"{subject} was called at {at(called)} and has not returned"
    return FailedCall(
        text=". ".join(filter(None, [outcome, _answers_text(operation), _lookup_text(operation)])),
        operation=called.operation,
        clerk=called.client,
        key=called.key if called.kind in KEY_CALLS else "",
        group="" if server is None else history.group_of(server),
        server=server,
        method=request.method if request else called.kind,
        called_ns=called.at_ns,
        at_ns=((request.delivery or request.sent) if request else called).at_ns,
        has_returned=operation.returned is not None,
    )


def deciding_request(operation: ClerkOperation) -> ClerkRequest | None:
    """Return the request that says most about a call's outcome.

    That is the one whose handler still runs, or whose answer the call has returned. A clerk that retries asks
    followers, too, so there it is the last request to the server that has last accepted a command.
    """
    if operation.returned:
        answer = operation.last_answer
        return next((each for each in operation.requests if answer and each.reply is answer), None)
    if waiting := operation.waiting_request:
        return waiting
    tries = operation.current_tries
    arrived = {each.server: each for each in tries if each.delivery}
    leaders = (each.server for each in reversed(operation.history.starts) if each.server in arrived)
    if (leader := next(leaders, None)) is not None:
        return arrived[leader]
    return max(arrived.values() or tries, key=lambda each: each.sent.call, default=None)


def _answers_text(operation: ClerkOperation) -> str:
    """``S4 of server-101 answered ErrWrongGroup 19 times from t=0.7s to t=2.6s; 2 requests to S3 got no answer``."""
    tries, deciding = operation.current_tries, deciding_request(operation)
    requests = operation.lookups if tries and tries[0] in operation.lookups else operation.requests
    alike: dict[tuple[str, str, str], list[ClerkRequest]] = {}
    for request in requests:
        # A controller's call has many steps. Those that are done say nothing of the one that hangs.
        if request.end and (operation.is_own(request) or not deciding or request.method == deciding.method):
            group = operation.history.group_of(request.server)
            alike.setdefault((group, request.method, _answer_text(operation, request)), []).append(request)
    kinds = sorted(alike.values(), key=lambda each: (deciding not in each, -each[-1].sent.call))
    texts = [_alike_text(operation, each) for each in kinds[:MOST_ANSWERS]]
    if others := sum(map(len, kinds[MOST_ANSWERS:])):
        texts.append(f"it sent {pluralize(others, 'other request')}")
    return "; ".join(texts)


def _lookup_text(operation: ClerkOperation) -> str:
    """Say by which configuration a clerk keeps asking a group. The group may have an older or a newer one."""
    tries, answers = operation.current_tries, [each.answer for each in operation.lookups if each.answer]
    if len(tries) < 2 or not operation.is_own(tries[0]):
        return ""
    # A refusal has an empty configuration. From 2025 on, the configuration is a text in JSON.
    numbers = [int(found[1]) for each in answers if (found := _NUMBER.search(str(each.reply)))]
    return f"The clerk has been given configuration {max(numbers)}" if numbers else ""


def _alike_text(operation: ClerkOperation, requests: Sequence[ClerkRequest]) -> str:
    """Word requests that one group has answered in the same way, or not at all."""
    first = requests[0]
    group = operation.history.group_of(first.server)
    servers = listed_servers({each.server for each in requests}) + (f" of {group}" if group else "")
    method = "" if operation.is_own(first) else f"{first.method} "
    if first.answer is None:
        return f"{pluralize(len(requests), f'{method}request')} to {servers} got no answer"
    text = f"{servers} answered {f'its {method}with ' if method else ''}{_answer_text(operation, first)}"
    earliest, *later = sorted((each.answer for each in requests if each.answer), key=lambda each: each.at_ns)
    return f"{text} {len(requests):,} times from {at(earliest)} to {at(later[-1])}" if later else text


def _answer_text(operation: ClerkOperation, request: ClerkRequest) -> str:
    """Return the error of a reply, which all of the course's services have; or else the fields that are not empty."""
    if request.answer is None:
        return ""
    reply = request.answer.reply
    if type(reply) is dict:
        error = reply.get("Err") or reply.get("err")
        if type(error) is str and error.isidentifier() and not reply.get("WrongLeader"):
            return value_text(error).strip("'")
        reply = {name: value for name, value in reply.items() if value not in ("", None)}
    return operation.reply_text(reply) or "an empty reply"
