"""Checks the answers that the clerks of a lab's own test have got, to find the call that its tester complains of."""

from dataclasses import replace
from typing import Any

from raftkit.explain.service import KEY_CALLS, ClerkOperation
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
from raftkit.model import Failure
from raftkit.model.evidence import Evidence
from raftkit.trace.run_history import RunHistory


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
