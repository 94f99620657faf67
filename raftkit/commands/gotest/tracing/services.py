"""The failure of a lab above Raft: whether a rule of Raft was broken, and else the operation that went wrong."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from raftkit.commands.gotest.tracing.causes import CRASHES
from raftkit.commands.gotest.tracing.tapped_run import WrittenTrace
from raftkit.explain.failure import from_trace
from raftkit.explain.go_words import go_text
from raftkit.explain.history import RunHistory
from raftkit.explain.server_names import short_headline
from raftkit.explain.service import ClerkOperation, operations_of
from raftkit.linearizability import (
    Action,
    Kind,
    Operation,
    Outcome,
    Register,
    VersionedResult,
    check,
    check_versions,
    headline,
)
from raftkit.model import (
    SECOND,
    Basis,
    Blame,
    Explanation,
    ExplanationStep,
    Failure,
    Layer,
    Result,
    paper_rules,
)
from raftkit.model.evidence import Evidence
from raftkit.report.short_failure import own_frames
from raftkit.trace import Event, TestBegan


def with_raft_blamed(result: Result, events: Sequence[Event]) -> Result:
    """Say that Raft has failed below the service, and in which group."""
    began, failure = events[0], result.failure
    assert type(began) is TestBegan
    assert failure is not None
    blame = Blame(Layer.RAFT, Basis.RULE, "a rule of Raft is broken", is_final=True)
    if failure.kind in CRASHES:
        blame = replace(blame, basis=Basis.LINE, text="the failure shows in a line of Raft")
    for name, _ in began.groups:
        blame = replace(blame, text=f"{blame.text}, in the group {name}; the trace shows only that group")
    return replace(result, failure=replace(failure, blame=blame))


def explained_in_service(
    result: Result, written: WrittenTrace, events: Sequence[Event], *, has_raft: bool
) -> Result:
    """Return a result with the operation that the tester complains of, as far as the trace tells which one that is."""
    failure = result.failure
    assert failure is not None
    blame = _blame(failure, written, has_raft=has_raft)
    if failure.kind in CRASHES:
        return replace(result, failure=replace(failure, blame=blame))
    history = RunHistory(events)
    operations = operations_of(history)
    waiting = [number for number, each in operations.items() if each.returned is None]
    own = _wrong_history(operations)
    if own is None and waiting and failure.kind == "TestLimitExceeded":
        own = Failure(kind="CallNeverReturned", summary="", evidence=Evidence(operations=tuple(waiting)))
    if own is not None:
        found = from_trace(replace(own, blame=blame), events)
        seen = found.explanation.broken_by if found.explanation else ""
        failure = replace(
            failure,
            explanation=found.explanation
            and replace(found.explanation, broken_by=go_text(seen or found.summary)),
            evidence=found.evidence,
            advice=go_text(found.advice) or failure.advice,
            details=found.details or failure.details,
        )
    elif operation := _last_operation(operations, history.end_ns):
        rule = paper_rules.SUITE_CHECK
        state = (
            "the last call to return before the complaint" if operation.returned else "the oldest open call"
        )
        moments = ExplanationStep(text=f"{state}: {operation.summary().text}"), *operation.story()
        failure = replace(
            failure, explanation=Explanation(source=rule.source, rule=rule.text, moments=moments)
        )
    return replace(result, failure=replace(failure, blame=blame))


def _blame(failure: Failure, written: WrittenTrace, *, has_raft: bool) -> Blame:
    if not has_raft:
        return Blame(Layer.SERVICE, Basis.RULE, "this test has no Raft", is_final=True)
    text = "no rule of Raft was broken in this run"
    if written.objection:
        text = f"a rule of Raft was broken, too: {short_headline(written.objection.failure.summary)}"
    elif written.not_judged:
        text = "raftkit has seen no broken rule of Raft, but cannot read all its messages"
    if failure.kind in CRASHES and own_frames(failure):
        return Blame(
            Layer.SERVICE, Basis.LINE, f"the failure shows in a line above Raft; {text}", is_final=True
        )
    return Blame(Layer.UNDECIDED, Basis.NONE, text, is_final=True)


def _wrong_history(operations: dict[int, ClerkOperation]) -> Failure | None:
    """Check the Gets, Puts and Appends as ``raftkit test kv`` does. Lines stand for times, which may be equal."""
    numbers = [number for number, each in operations.items() if each.called.kind in ("get", "put", "append")]
    history = [_checked(operations[number]) for number in numbers]
    has_versions = any(each.action.expected for each in history)
    found = check_versions(history) if has_versions else check(history, Register()).counterexample
    if found is None:
        return None
    by_line = {each.called_ns: number for each, number in zip(history, numbers, strict=True)}
    shown = dict.fromkeys(by_line[each.called_ns] for each in (found.blocked, *found.operations))
    summary = short_headline(headline(found, "clerk"))
    return Failure(kind="NotLinearizable", summary=summary, evidence=Evidence(operations=tuple(shown)))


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


def _last_operation(operations: dict[int, ClerkOperation], end_ns: int) -> ClerkOperation | None:
    """A tester checks an answer at once. Else it may have waited for a call in vain."""
    returned = (each for each in operations.values() if each.returned and each.returned.at_ns == end_ns)
    waiting = (
        each for each in operations.values() if not each.returned and each.called.at_ns < end_ns - SECOND
    )
    return max(
        returned,
        key=lambda each: each.history.line(each.returned or each.called),
        default=next(waiting, None),
    )
