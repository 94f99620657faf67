"""The failure of a lab above Raft: whether a rule of Raft was broken, and else the operation that went wrong."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from raftkit.commands.gotest.tracing.causes import CRASHES
from raftkit.commands.gotest.tracing.complaints import OWN_CHECK, service_kind_meant
from raftkit.commands.gotest.tracing.layout import title_of
from raftkit.commands.gotest.tracing.tapped_run import WrittenTrace
from raftkit.explain.failure import from_trace
from raftkit.explain.go_words import go_text
from raftkit.explain.history import RunHistory
from raftkit.explain.server_names import short_headline
from raftkit.explain.service import BEYOND_RAFT, KEY_CALLS, ClerkOperation, operations_of
from raftkit.linearizability import (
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
    SECOND,
    Basis,
    Blame,
    Explanation,
    ExplanationStep,
    Failure,
    Layer,
    Result,
    Verdict,
    seconds,
)
from raftkit.model.evidence import Evidence
from raftkit.report.short_failure import own_frames
from raftkit.trace import Event, Persisted, Restored, SnapshotApplied

LAST_CALLS = 3
"""A tester often makes a change, and complains of what the next read returns."""


def points_to_raft(result: Result, written: WrittenTrace, events: Sequence[Event]) -> bool:
    """Whether a broken rule comes first. If all services got the right commands, it can only explain a standstill."""
    stands_still = result.verdict is Verdict.TIMED_OUT or _is_about(result, "CallNeverReturned")
    is_possible = written.objection and stands_still and not _wrong_history(RunHistory(events))
    return bool(written.wrong_apply or is_possible)


def with_raft_blamed(result: Result, written: WrittenTrace, events: Sequence[Event]) -> Result:
    """Say that Raft has failed below the service, and in which group."""
    failure = result.failure
    assert failure is not None
    if failure.kind in CRASHES:
        blame = Blame(Layer.RAFT, Basis.LINE, "the failure shows in a line of Raft")
    elif written.wrong_apply:
        blame = Blame(Layer.RAFT, Basis.RULE, "a rule of Raft is broken")
    else:
        blame = Blame(
            Layer.UNDECIDED, Basis.NONE, "a rule of Raft is broken, perhaps without effect on this test"
        )
    group = RunHistory(events).group_of(0)
    text = f"{blame.text}; the trace shows only its group, {group}" if group else blame.text
    return replace(result, failure=replace(failure, blame=replace(blame, text=text, is_final=True)))


def explained_in_service(
    result: Result, written: WrittenTrace, events: Sequence[Event], *, has_raft: bool
) -> Result:
    """Return a result with the operation that the tester complains of, as far as the trace tells which one that is."""
    assert result.failure is not None
    blame, history = _blame(result.failure, written, has_raft=has_raft), RunHistory(events)
    failure = replace(result.failure, blame=blame)
    if failure.kind in CRASHES:
        return replace(result, failure=failure)
    own = _wrong_history(history) or _check_meant(result, history)
    found = from_trace(replace(own, blame=blame), events) if own else None
    if found is None or (told := found.explanation) is None:
        return replace(result, failure=replace(failure, explanation=_last_calls(history)))
    # No Raft can make a service execute a request twice, unless it hands over a wrong snapshot.
    is_repeated = told.cause == "executed_again" and not [
        *history.all(SnapshotApplied),
        *history.all(Restored),
    ]
    if not written.objection and (is_repeated or told.cause in BEYOND_RAFT):
        blame = replace(blame, layer=Layer.SERVICE, basis=Basis.RULE)
    failure = replace(
        failure,
        blame=blame,
        explanation=replace(told, broken_by=go_text(told.broken_by)),
        evidence=found.evidence,
        advice=go_text(found.advice) or ("" if found.kind == "NotLinearizable" else failure.advice),
    )
    return replace(result, failure=failure)


def _blame(failure: Failure, written: WrittenTrace, *, has_raft: bool) -> Blame:
    layer, basis, text = Layer.UNDECIDED, Basis.NONE, "no rule of Raft was broken in this run"
    if not has_raft:
        layer, basis, text = Layer.SERVICE, Basis.RULE, "this test has no Raft"
    elif written.objection:  # it numbers the servers of a group from 0
        broken, name = written.objection.failure, title_of(written.group) if written.group else ""
        place = f" in {name}" if name and written.servers > len(written.group or ()) else ""
        what = broken.kind if place else short_headline(broken.summary)
        text = f"a rule of Raft was also broken{place}, at t={seconds(written.objection.at_ns)}: {what}"
    elif written.not_judged:
        text = "raftkit has seen no broken rule of Raft, but cannot read all its messages"
    if has_raft and failure.kind in CRASHES and own_frames(failure):
        text = f"the failure shows in a line above Raft; {text}"
        layer, basis = (layer, basis) if written.objection else (Layer.SERVICE, Basis.LINE)
    return Blame(layer, basis, text, is_final=True)


def _is_about(result: Result, kind: str) -> bool:
    return result.failure is not None and service_kind_meant(result.failure) == kind


def _check_meant(result: Result, history: RunHistory) -> Failure | None:
    """The check of ``raftkit test kv`` that a complaint stands for, if that is no wrong answer."""
    # A trace ends at the first complaint, also if the test then hangs.
    is_overdue = result.verdict is Verdict.TIMED_OUT and history.end_ns > result.lab_ns - SECOND
    if is_overdue or _is_about(result, "CallNeverReturned"):
        # A test may leave earlier calls waiting on purpose, as in a minority.
        waiting = [
            number
            for number, each in operations_of(history).items()
            if not each.returned and each.called.at_ns <= history.end_ns - SECOND
        ]
        if waiting:
            return Failure(kind="CallNeverReturned", summary="", evidence=Evidence(operations=(waiting[-1],)))
    sizes = {each.server: each.state_bytes for each in history.all(Persisted)}
    if sizes and _is_about(result, "ServiceStateTooLarge"):
        largest = max(sizes, key=sizes.__getitem__)
        return Failure(kind="ServiceStateTooLarge", summary="", servers=(largest,))
    return None


def _wrong_history(history: RunHistory) -> Failure | None:
    """Check the Gets, Puts and Appends as ``raftkit test kv`` does. Lines stand for times, which may be equal.

    Beside Raft groups, a server without one is the controller's store. Some of its calls are parts of other calls.
    """
    checked = {
        number: _checked(each)
        for number, each in operations_of(history).items()
        if each.called.kind in KEY_CALLS
        and not (history.group_of(0) and each.requests and not history.group_of(each.requests[0].server))
    }
    calls = list(checked.values())
    has_versions = any(each.action.expected for each in calls)
    found = check_versions(calls) if has_versions else check(calls, Register()).counterexample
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


def _last_calls(history: RunHistory) -> Explanation | None:
    """What the clerks did last. A tester checks an answer at once."""
    ends = {history.line(each.returned): each for each in operations_of(history).values() if each.returned}
    if not ends:
        return None
    last, *before = (ends[line] for line in sorted(ends, reverse=True)[:LAST_CALLS])
    moments = (
        ExplanationStep(text=f"the last call that returned: {last.summary().text}"),
        *(ExplanationStep(text=f"before it: {each.summary().text}") for each in before),
        *last.story(),
    )
    return replace(OWN_CHECK, moments=moments)
