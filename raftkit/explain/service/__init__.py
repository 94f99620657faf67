"""Explains the failure of a key/value service. It follows one call of a clerk, or else one server's service.

Its rows are laid out in ``raftkit/report/failure/rows.py``. For ``gotest``,
``raftkit/runner/gotest/tracing/services.py`` finds the call that has failed.
"""

from collections.abc import Sequence
from dataclasses import replace

from raftkit.explain.by_kind import NO_CAUSE, find_cause
from raftkit.explain.cause import Cause, FailureContext, Grounds, at
from raftkit.explain.from_trace.threads import CHECK_REPLY, is_about_none, misuse
from raftkit.explain.moments._servers import is_told, step_of
from raftkit.explain.service._operations import (
    KEY_CALLS,
    LONG_NS,
    ClerkOperation,
    ClerkRequest,
    operations_of,
)
from raftkit.explain.service._pace import pace
from raftkit.explain.service._sizes import saved_bytes, snapshots_too_large, state_too_large
from raftkit.explain.service._waiting import deciding_request, describe_call, stuck_call, threads_of_call
from raftkit.explain.service._wrong_answers import OF_ONE_WRITE, wrong_answer
from raftkit.explain.value_text import format_value
from raftkit.model import MS, ExplanationStep, Layer, machine_name
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.paper_rules import SERVICE_DUTIES
from raftkit.trace import (
    Applied,
    Event,
    Raised,
    Restored,
    RpcFailed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)
from raftkit.trace.history import RunHistory

__all__ = [
    "BEYOND_RAFT",
    "KEY_CALLS",
    "OF_ONE_WRITE",
    "ClerkOperation",
    "ClerkRequest",
    "deciding_request",
    "describe_call",
    "follow",
    "operations_of",
    "pace",
    "saved_bytes",
    "threads_of_call",
    "wrong_answer",
]

BEYOND_RAFT = {
    "handler_not_woken": "Raft delivered the command to the service, at the index that it had assigned",
    "clerk_stopped": "the clerk is not waiting for any server",
    "unreachable_server": "the clerk asks only a server that it cannot reach",
    "denied_retry": "Raft committed an earlier attempt of this Put, at the index that it had assigned",
}
"""Causes that no Raft can have a part in, and why."""
LAST_STEPS = 6
LAST_ARRIVALS = 3
_SERVICE_EVENTS = (Started, Applied, SnapshotApplied, SnapshotTaken, Restored, ServerCreated)
_TEST_RAFT = "test your Raft on its own, with `raftkit stress 2A 2B 2C 2D` and `raftkit chaos`"


def follow(context: FailureContext) -> tuple[Cause, list[ExplanationStep]]:
    """Return the cause of a failure and what led to it: for a call that hangs, a wrong answer, or else a server."""
    failure, history = context.failure, context.history
    assert failure.blame is not None
    operations = operations_of(history)
    shown = [operations[number] for number in failure.any_evidence.operations if number in operations]
    if is_at_limit := failure.kind == "TestLimitExceeded":  # it is stuck at its oldest call, or else slow
        waiting = (each for each in operations.values() if not each.returned)
        shown = [each for each in waiting if not history.is_recent(each.called, 2 * LONG_NS)]
    blocked = next(iter(shown), None)  # the call at which the check has failed, if it is about calls
    cause, followed = NO_CAUSE, [blocked] if blocked else []
    if blocked is None:
        cause = pace(history, list(operations.values())) if is_at_limit else _of_server(context)
    elif blocked.returned is None:
        cause = stuck_call(blocked, failure.any_evidence.threads)
    else:
        cause, followed = wrong_answer(blocked, shown, list(operations.values()))
        followed = list(dict.fromkeys(followed))
    cause = replace(cause, grounds=Grounds.FACT)  # each tells only what has happened to the failed call
    moments = _story(context, cause, followed, list(operations.values()))
    if failure.blame.layer is Layer.RAFT:
        cause = _in_raft(context, cause)
    failed = followed[-1] if followed else _call_of_clerk(context, list(operations.values()))
    if failed is None and failure.servers:  # as for a deadlock
        cause = replace(
            cause, waits=threads_of_call(failure.any_evidence.threads, failure.servers[0], None, None)
        )
    return (_with_call(context, cause, failed) if failed else cause), moments


def _call_of_clerk(context: FailureContext, every: list[ClerkOperation]) -> ClerkOperation | None:
    """Return the open call of the clerk that a failure is about, such as an exception in the clerk's code."""
    clerks = [each - context.history.size for each in context.failure.servers[:1]]
    return next((each for each in every if not each.returned and each.called.client in clerks), None)


def _with_call(context: FailureContext, cause: Cause, operation: ClerkOperation) -> Cause:
    call = describe_call(operation)
    server = None if cause.name in ("clerk_stopped", "unreachable_server") else call.server
    clerk = context.history.size + call.clerk
    return replace(
        cause,
        call=call,
        waits=threads_of_call(context.failure.any_evidence.threads, server, clerk, call.operation),
    )


def _story(
    context: FailureContext, cause: Cause, followed: list[ClerkOperation], every: list[ClerkOperation]
) -> list[ExplanationStep]:
    """Tell the events of the cause, and the calls that it is about. Without such calls, follow the failure's server."""
    history, servers = context.history, context.failure.servers
    steps = _told(history, cause.events)
    for operation in followed:
        steps += operation.story()
    if not followed and servers:
        steps += _server_story(history, servers[0], cause, every)
    by_line = {step.line: step for step in steps}
    summary = [operation.summary() for operation in followed[:1]]
    return [*summary, *(by_line[line] for line in sorted(by_line))]


def _server_story(
    history: RunHistory, server: int, cause: Cause, every: list[ClerkOperation]
) -> list[ExplanationStep]:
    """Tell what a server's service did and got last. Beside a cause with proofs, its very last step is enough."""
    own = [each for each in history.of(server) if isinstance(each, _SERVICE_EVENTS)]
    if cause.proofs:
        return _told(history, own[-1:])
    return [*_told(history, own[-LAST_STEPS:]), *_last_arrivals(every, server)]


def _told(history: RunHistory, events: Sequence[Event]) -> list[ExplanationStep]:
    return [step_of(history, event, _text(event)) for event in events if is_told(history, event)]


def _last_arrivals(operations: list[ClerkOperation], server: int) -> list[ExplanationStep]:
    """The last requests that a server has got from clerks: its handlers may have failed at them."""
    steps = [
        ExplanationStep(
            text=operation.arrival_text(request),
            at_ns=request.delivery.at_ns,
            line=operation.history.line(request.delivery),
            is_about_message=True,
        )
        for operation in operations
        for request in operation.requests
        if request.delivery and request.server == server
    ]
    return sorted(steps, key=lambda step: step.line)[-LAST_ARRIVALS:]


def _text(event: Event) -> str:
    """Show more of a command than the usual words do: those of a service are long, and differ late. Else empty."""
    if type(event) is Started:
        return f"S{event.server} started a command at index {event.index}: {format_value(event.command)}"
    if type(event) is Applied:
        return f"S{event.server}'s service got index {event.index}: {format_value(event.command)}"
    return ""


def _in_raft(context: FailureContext, cause: Cause) -> Cause:
    """Adapt a cause to a failure that is Raft's fault, where advice about the service would mislead.

    If a call never returned, the finders for a Raft without a leader or without commits are asked.
    """
    if context.failure.kind == "CallNeverReturned":
        kind = "NoLeader" if cause.name == "nothing_started" else "NothingCommits"
        found = find_cause(replace(context, failure=replace(context.failure, kind=kind)))
        cause = found if found.text else replace(cause, advice="")
        return replace(cause, advice=cause.advice or _TEST_RAFT)
    return cause if cause.is_bare else replace(cause, advice=_TEST_RAFT)


def _of_server(context: FailureContext) -> Cause:
    """Return the cause of a failure that is about no call: a misused Raft, too large a state, or an exception."""
    failure, history = context.failure, context.history
    if has_trait(failure.kind, Trait.SAFETY):
        text = "the service caused a correct Raft to break this rule"
        return Cause("raft_misused", (), text, rule=SERVICE_DUTIES)
    if not failure.servers:
        return NO_CAUSE
    server = failure.servers[0]
    if failure.kind == "ServiceStateTooLarge":
        return state_too_large(history, server)
    if failure.kind == "SnapshotTooLarge":
        return snapshots_too_large(history)
    if raised := history.latest(Raised, server):
        text = f"{machine_name(server, history.size)} at {at(raised)}"
        advice = CHECK_REPLY if _follows_failed_call(context, raised) else misuse(failure)
        return Cause("exception", (server,), text, advice, raised, is_bare=True)
    return NO_CAUSE


def _follows_failed_call(context: FailureContext, raised: Raised) -> bool:
    """Whether an error about None has come within a millisecond after a call of its machine has failed."""
    failed = (each for each in context.history.all(RpcFailed) if each.source == raised.server)
    return is_about_none(context.failure) and any(0 <= raised.at_ns - each.at_ns <= MS for each in failed)
