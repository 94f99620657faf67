"""The failure of a lab above Raft: which call has failed, and whether Raft has a part in that.

To find the call that the tester complains of, it checks the answers that the clerks have got.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from raftkit.course.complaints import OWN_CHECK, service_kind_meant
from raftkit.explain.failure import from_trace
from raftkit.explain.go_words import go_text
from raftkit.explain.service import (
    BEYOND_RAFT,
    KEY_CALLS,
    OF_ONE_WRITE,
    ClerkOperation,
    describe_call,
    operations_of,
    pace,
    saved_bytes,
    threads_of_call,
    wrong_answer,
)
from raftkit.linearizability import (
    OK,
    Action,
    Kind,
    Operation,
    Outcome,
    Register,
    VersionedResult,
    check,
    check_versions,
)
from raftkit.model import (
    MS,
    SECOND,
    Basis,
    Blame,
    Explanation,
    ExplanationStep,
    Failure,
    Layer,
    Result,
    ThreadPlace,
    Verdict,
)
from raftkit.model.evidence import Evidence
from raftkit.runner.gotest.traceable import early_stops
from raftkit.runner.gotest.tracing.broken_rules import missed_writes, touched_index, unrelated_rule
from raftkit.runner.gotest.tracing.causes import CRASHES
from raftkit.runner.gotest.tracing.stacks import FinalStacks, source_at
from raftkit.runner.gotest.tracing.tapped_run import WrittenTrace
from raftkit.trace import Event, Persisted
from raftkit.trace.history import RunHistory

Operations = dict[int, ClerkOperation]
LIMIT_SLACK_NS = 20 * MS
"""The first run shows its clock only now and then."""
STILL_GOING_NS = 5 * SECOND
"""A test in which a call has returned so shortly before its end is still making calls."""
LAST_CALLS = 3
"""A tester often makes a change, and complains of what the next read returns."""


def explained_in_service(
    result: Result, written: WrittenTrace, history: RunHistory, stacks: FinalStacks, *, has_raft: bool
) -> Failure:
    """Return a failure with the call that the tester complains of, as far as the trace tells which one that is."""
    assert result.failure is not None
    blame, operations = _first_blame(written, has_raft=has_raft), operations_of(history)
    failure = replace(result.failure, blame=blame, advice="")
    if failure.kind in CRASHES or (failure.kind == "ProcessDied" and stacks.last):
        failure = _with_last_line(failure, history, operations, stacks)
    elif check := _check_meant(result, history, operations, stacks):
        failure = _with_check(failure, check, history)
        failure = _with_proved_blame(failure, written, history, operations)
    elif _is_overdue(result, history) or _is_about(result, "TooSlow"):
        failure = replace(failure, explanation=_without_stuck_call(history, operations, stacks))
    else:
        failure = replace(failure, explanation=_last_calls(history, operations))
    told = replace(failure.explanation or OWN_CHECK, also_seen=unrelated_rule(written, history))
    return replace(failure, explanation=replace(told, broken_by=go_text(told.broken_by)))


def with_raft_blamed(result: Result, above: Failure, events: Sequence[Event]) -> Result:
    """Add to the explanation of a Raft what is known ``above`` it: the call that has failed, and the blame."""
    failure, blame = result.failure, above.blame
    assert failure is not None
    assert blame is not None
    if group := RunHistory(events).group_of(0):
        blame = replace(blame, text=f"{blame.text}; the trace shows only its group, {group}")
    call = above.explanation.call if above.explanation else None
    if call and above.explanation and above.explanation.cause in OF_ONE_WRITE:
        call = replace(call, text=above.explanation.broken_by)  # Raft's cause takes its row
    if call and group:  # its further sentences name the servers by their numbers in the whole run
        call = replace(call, text=call.text.partition(". ")[0], server=None)
    told = failure.explanation and replace(failure.explanation, call=call)
    return replace(result, failure=replace(failure, blame=blame, explanation=told))


def shows_hang(result: Result, history: RunHistory) -> bool:
    """Whether a run that was stopped early has the first run's stuck calls, and one of them is not just under way."""
    assert result.failure is not None
    stuck = _stuck_calls(result, history, operations_of(history))
    return any(
        not each.current_tries or any(one.delivery or one.end for one in each.current_tries[-2:])
        for each in stuck
    )


# -- Blame


def _first_blame(written: WrittenTrace, *, has_raft: bool) -> Blame:
    if not has_raft:
        return Blame(Layer.SERVICE, Basis.RULE, "this test has no Raft", is_final=True)
    if written.objection:
        text = "Raft broke a rule, but nothing links that to this failure"
    elif written.left_out:
        text = f"not all rules of Raft were checked: {written.left_out}"
    else:
        text = "raftkit saw no violation of Raft's rules in this run"
    return Blame(Layer.UNDECIDED, Basis.NONE, text, is_final=True)


def _with_proved_blame(
    failure: Failure, written: WrittenTrace, history: RunHistory, operations: Operations
) -> Failure:
    """Add the blame that the failed calls prove, if any."""
    shown = [operations[number] for number in failure.any_evidence.operations]
    if shown and shown[0].returned:
        missed = missed_writes(written, shown[0], operations.values())
        shown = [*wrong_answer(shown[0], shown, list(operations.values()))[1], *missed]
    if (index := touched_index(written, shown)) is not None:
        text = f"Raft broke a rule at index {index}, which this call depends on"
        return replace(failure, index=index, blame=Blame(Layer.RAFT, Basis.RULE, text, is_final=True))
    cause = failure.explanation.cause if failure.explanation else ""
    # No Raft can make a service execute a request twice, unless it hands over a wrong snapshot or wrong commands.
    has_snapshots = any(each.snapshot_bytes for each in history.all(Persisted))
    is_repeated = cause == "executed_again" and not (has_snapshots or written.wrong_apply)
    if failure.blame and (is_repeated or cause in BEYOND_RAFT):
        return replace(failure, blame=replace(failure.blame, layer=Layer.SERVICE, basis=Basis.RULE))
    return failure


# -- The call that failed


def _with_last_line(
    failure: Failure, history: RunHistory, operations: Operations, stacks: FinalStacks
) -> Failure:
    """Add the line at which a panic or ``log.Fatal`` has ended the process, and the call that it worked for."""
    if (last := stacks.last) is None:
        return failure
    operation = None if last.operation is None or last.is_rafts else operations.get(last.operation)
    if operation and not operation.returned:
        failure = _with_check(failure, _never_returned(operation, ()), history)
    told, line = failure.explanation or OWN_CHECK, source_at(last)
    if not (operation and operation.current_tries[1:]):  # only retries say more than the line does
        told = replace(OWN_CHECK, call=told.call, moments=told.moments, key_lines=told.key_lines)
    owner = "" if last.machine is None else f", on {last.owner}"
    layer, place = (Layer.RAFT, "of") if last.is_inside_raft else (Layer.SERVICE, "above")
    blame = Blame(layer, Basis.LINE, f"the failure occurs in code {place} Raft{owner}", is_final=True)
    return replace(failure, code=line, blame=blame, explanation=told)


def _with_check(failure: Failure, check: Failure, history: RunHistory) -> Failure:
    """Explain a complaint like the failure of raftkit's own check."""
    found = from_trace(replace(check, blame=failure.blame), history.events)
    evidence = replace(failure.any_evidence, operations=found.any_evidence.operations)
    return replace(failure, explanation=found.explanation, evidence=evidence, advice=go_text(found.advice))


def _is_about(result: Result, kind: str) -> bool:
    return result.failure is not None and service_kind_meant(result.failure) == kind


def _is_overdue(result: Result, history: RunHistory) -> bool:
    """Whether the trace ends at a time limit. It ends at the first complaint, also if the test then hangs."""
    limits = (*early_stops(result), result.lab_ns)
    return result.verdict is Verdict.TIMED_OUT and any(
        abs(history.end_ns - each) < LIMIT_SLACK_NS for each in limits
    )


def _check_meant(
    result: Result, history: RunHistory, operations: Operations, stacks: FinalStacks
) -> Failure | None:
    """Return the check of ``raftkit test kv`` that a complaint stands for."""
    waits = _is_overdue(result, history) or _is_about(result, "CallNeverReturned")
    if waits and (stuck := _stuck_calls(result, history, operations)):
        return _never_returned(_first_of(stuck, stacks), stacks.threads)
    if sizes := saved_bytes(history):
        if _is_about(result, "ServiceStateTooLarge"):
            largest = max(sizes, key=lambda server: sizes[server].state)
            return Failure(kind="ServiceStateTooLarge", summary="", servers=(largest,))
        if _is_about(result, "SnapshotTooLarge"):
            largest = max(sizes, key=lambda server: sizes[server].snapshot)
            return Failure(kind="SnapshotTooLarge", summary="", servers=(largest,))
    is_about_time = _is_about(result, "TooSlow") or _is_overdue(result, history)
    return None if is_about_time else wrong_history(history, operations)


def _never_returned(operation: ClerkOperation, threads: Sequence[ThreadPlace]) -> Failure:
    evidence = Evidence(operations=(operation.called.operation,), threads=tuple(threads))
    return Failure(kind="CallNeverReturned", summary="", evidence=evidence)


def _stuck_calls(result: Result, history: RunHistory, operations: Operations) -> list[ClerkOperation]:
    """Return the calls that the first run has found stuck; if it has not looked, those that are open for long."""
    progress = result.failure.any_evidence.progress if result.failure else None
    waiting = [each for each in operations.values() if not each.returned]
    if progress:
        return [each for each in waiting if each.called.at_ns in progress.stuck_since_ns]
    return [each for each in waiting if each.called.at_ns <= history.end_ns - SECOND]


def _first_of(stuck: Sequence[ClerkOperation], stacks: FinalStacks) -> ClerkOperation:
    """Choose among stuck calls. A test may leave some waiting on purpose, but not one that it makes itself.

    Else a handler that hangs comes before retries, which often wait for it; and a call that reaches a server before one
    that is cut off.
    """
    own = stacks.tests.operation if stacks.tests else None
    return min(
        stuck,
        key=lambda each: (
            each.called.operation != own,
            each.waiting_request is None,
            not any(one.delivery for one in each.current_tries),
        ),
    )


def _without_stuck_call(history: RunHistory, operations: Operations, stacks: FinalStacks) -> Explanation:
    """Explain a test that took too long although its calls return: they are slow, or the test waits elsewhere."""
    told = _last_calls(history, operations)
    returns = [each.returned for each in operations.values() if each.returned]
    if any(history.is_recent(each, STILL_GOING_NS) for each in returns):
        cause = pace(history, list(operations.values()))
        # A loop above the clerk, such as that of a lock, may go on for ever with calls that all return.
        waits = threads_of_call([each for each in stacks.threads if each.machine is None], None, None, None)
        return replace(told, waits=waits, cause=cause.name, broken_by=f"no clerk call is stuck: {cause.text}")
    return replace(told, waits=threads_of_call(stacks.threads, None, None, None))


def _last_calls(history: RunHistory, operations: Operations) -> Explanation:
    """What the clerks did last. A tester checks an answer at once."""
    ends = {history.line(each.returned): each for each in operations.values() if each.returned}
    if not ends:
        return OWN_CHECK
    last, *before = (ends[line] for line in sorted(ends, reverse=True)[:LAST_CALLS])
    moments = (
        ExplanationStep(text=f"the last call that returned: {last.summary().text}"),
        *(ExplanationStep(text=f"before it: {each.summary().text}") for each in before),
        *last.story(),
    )
    return replace(OWN_CHECK, moments=moments, call=describe_call(last, "the last call to return"))


def wrong_history(history: RunHistory, operations: dict[int, ClerkOperation]) -> Failure | None:
    """Check the Gets, Puts and Appends as ``raftkit test kv`` does. Lines stand for times, which may be equal.

    Beside Raft groups, a server without one is the controller's store. Some of its calls are parts of other calls.
    """
    checked = {
        number: _checked(each)
        for number, each in operations.items()
        if each.called.kind in KEY_CALLS
        and not (history.group_of(0) and each.requests and not history.group_of(each.requests[0].server))
    }
    calls = list(checked.values())
    has_versions = any(each.action.expected for each in calls)
    found = (
        check_versions(with_unique_values(calls)) if has_versions else check(calls, Register()).counterexample
    )
    if found is None:
        return None
    by_line = {each.called_ns: number for number, each in checked.items()}
    shown = dict.fromkeys(by_line[each.called_ns] for each in (found.blocked, *found.operations))
    return Failure(kind="NotLinearizable", summary="", evidence=Evidence(operations=tuple(shown)))


def _checked(operation: ClerkOperation) -> Operation:
    called, returned, line = operation.called, operation.returned, operation.history.line
    result: Any = returned and returned.result
    if isinstance(result, list):
        result = VersionedResult(result[2], result[0], int(result[1]))
    elif called.kind != "get":  # the Append of kvsrv returns the value before it, which the register lacks
        result = VersionedResult(result) if called.expected and returned else None
    return Operation(
        client=called.client,
        action=Action(Kind(called.kind), called.key, called.value, called.expected),
        called_ns=line(called),
        returned_ns=line(returned) if returned else None,
        outcome=Outcome(returned.outcome) if returned else Outcome.INFO,
        result=result,
    )


def with_unique_values(calls: list[Operation]) -> list[Operation]:
    """Add its version to each value. The check knows a Put by its value, and a lock writes the same ones many times.

    Of equal Puts, a Get has read the one that succeeded, or else the first that may have.
    """
    writers: dict[Action, Operation] = {}
    for call in sorted(
        calls, key=lambda each: (each.result != VersionedResult(OK), each.outcome is not Outcome.INFO)
    ):
        writers.setdefault(call.action, call)

    def renamed(call: Operation) -> Operation:
        action, result = call.action, call.result
        if action.kind is Kind.PUT:
            mark = int(action.expected) + 1 if writers[action] is call else f"try at {call.called_ns}"
            return replace(
                call, action=Action(action.kind, action.key, f"{action.value}@{mark}", action.expected)
            )
        if isinstance(result, VersionedResult):
            return replace(
                call, result=VersionedResult(result.error, f"{result.value}@{result.version}", result.version)
            )
        return call

    return [renamed(call) for call in calls]
