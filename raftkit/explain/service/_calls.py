"""The facts with which a report above Raft begins: the call that failed, and what it was answered."""

import re
from collections.abc import Sequence

from raftkit.explain.cause import at, listed_servers
from raftkit.explain.service._operations import (
    KEY_CALLS,
    ClerkOperation,
    ClerkRequest,
    result_text,
    value_text,
)
from raftkit.model import FailedCall
from raftkit.support.text import pluralize

_NUMBER = re.compile(r"""["']Num["']: ?(\d{1,9})""")
MOST_ANSWERS = 3
"""Kinds of answers that are named: a refusal by the followers, one by the leader, and the final answer."""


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
