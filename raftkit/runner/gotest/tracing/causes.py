"""Puts a cause under the tester's complaint. The explainer gets the failure that ``raftkit test`` would report."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache, partial

from msgspec import structs

from raftkit.course.complaints import (
    OF_APPLIES,
    OF_SNAPSHOTS,
    OWN_CHECK,
    UNKNOWN,
    index_meant,
    is_wrong_at_any_pace,
    kind_meant,
    server_meant,
    term_meant,
    without_suite,
)
from raftkit.course.go.syntax import GoFile
from raftkit.explain.analysis import advice_in_order, as_hint
from raftkit.explain.by_kind import WRONG_VALUE
from raftkit.explain.failure import explain
from raftkit.explain.instrumented.field_changes import write_states
from raftkit.explain.instrumented.recorded_changes import changes_of
from raftkit.explain.server_names import short_headline, short_server_names
from raftkit.explain.standstill import who_stood_still
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import Emitted, Recording
from raftkit.model import (
    INVARIANT_VIOLATION,
    SHOWN_UP_TO,
    Basis,
    Blame,
    Code,
    CodeBasis,
    Explanation,
    ExplanationStep,
    Failure,
    Layer,
    Result,
    seconds,
)
from raftkit.model.evidence import Flood
from raftkit.model.failure_kinds import is_overdue, rule_of
from raftkit.report.failure.rows import own_frames
from raftkit.report.failure.short_failure import cause_of
from raftkit.runner.gotest.traceable import AFTER_RULE_NS
from raftkit.runner.gotest.tracing.broken_rules import bears_on_complaint
from raftkit.runner.gotest.tracing.judging import Objection
from raftkit.runner.gotest.tracing.tap_reader import recording_of
from raftkit.runner.gotest.tracing.tapped_run import WrittenTrace
from raftkit.trace import (
    Applied,
    AppliedAfterKill,
    Event,
    Restored,
    ServerCrashed,
    SnapshotApplied,
    Started,
    TestEnded,
)
from raftkit.trace.history import RunHistory

CRASHES = ("Panic", "FatalError")
_OF_LOCKS = ("lock_not_released", "lock_held")


def explained_in_raft(
    result: Result,
    written: WrittenTrace,
    events: Sequence[Event],
    package: list[GoFile],
    index: int | None = None,
) -> Result:
    """Return a result with the cause of its failure, and write the servers' states beside its trace.

    Below a service, only the rule that was broken at the ``index`` of the failed call is explained.
    """
    failure, tries = result.failure, []
    assert failure is not None
    # Most checks are at the end, as the changes are.
    recording_until = lru_cache(maxsize=1)(partial(recording_of, written))
    at_index = None if index is None else written.wrong_indexes.get(index, written.objection)
    if index is None and not written.wrong_apply and (apply := find_killed_apply(failure, events)):
        recording = recording_until(len(events) - 1)
        write_states(result.trace_file, [], changes_of(recording, events))
        return replace(result, failure=with_killed_apply(failure, apply, events, recording))
    checks = [at_index] if at_index else _checks(failure, written, events)
    if written.is_blind_at(checks[0].line):
        return _without_cause(result, written, events)
    for check in (each for each in checks if not written.is_blind_at(each.line)):
        own = replace(check.failure, where=failure.where and replace(failure.where, at_ns=check.at_ns))
        if at_index:  # some rules do not hold below a service
            own = replace(own, blame=Blame(Layer.RAFT, Basis.RULE, ""))
        end = TestEnded(check.at_ns, "failed", f"{own.kind}: {own.summary}")
        seen = RunHistory([*events[: check.line], end])
        recording = recording_until(check.line)
        if recording is None:
            own = replace(own, watch_note="the rerun to find the faulty line recorded nothing about Raft")
        explained, states = explain(
            replace(result, failure=own), seen, recording, go_package=package, clones=written.clones(events)
        )
        assert explained.failure is not None
        tries.append((explained.failure, check, explained, states, seen))
        if _has_lines(explained.failure):
            break
    found, check, result, states, seen = max(
        tries, key=lambda each: (_has_lines(each[0]), cause_of(each[0])[0] in ("cause", "hint"))
    )
    write_states(result.trace_file, states, changes_of(recording_until(len(events) - 1), events))
    if index is not None:
        found = _if_after(found, RunHistory(events).first_start_line(index))
    label, text = cause_of(found)
    is_of_other_check = check in (written.objection, written.wrong_apply) and check is not at_index
    if is_of_other_check and not _is_what_tester_saw(failure, check, written):
        found = as_hint(found)
    assert found.explanation is not None
    advice = found.advice or failure.advice
    if found.explanation.is_hint:
        advice = advice_in_order(failure.advice, found.advice)
    observed, cause, text = (
        failure.observed,
        found.explanation.cause,
        text if label in ("cause", "hint") else "",
    )
    moments = found.explanation.moments
    if check in (at_index, written.objection, written.wrong_apply):
        told = _told(replace(check, failure=found))  # the explainer may have corrected the check's sentence
        observed, cause = f"{told}: {short_server_names(found.observed)}", cause or found.kind
        text = text or observed
    elif is_overdue(found.kind):
        observed = who_stood_still(seen)
        if not text:  # a report without a cause shows the story's first sentence, as what was seen
            moments = (
                ExplanationStep(text=observed),
                *(each for each in moments if each.text not in observed),
            )
    bare = None if text else found.explanation.bare_cause  # the row `seen` then has its server and its moment
    text = found.explanation.broken_by if bare else text
    others = found.explanation.also_seen
    if (
        written.objection
        and written.objection is not check
        and not (others or found.code or found.explanation.findings)
    ):
        others = (_told(written.objection),)
    failure = replace(
        failure,
        explanation=replace(
            without_suite(found.explanation),
            broken_by=text,
            cause=cause,
            bare_cause=bare,
            also_seen=others,
            moments=moments,
        ),
        observed="" if observed == text else observed,
        advice=advice,
        code=found.code,
        fields=found.fields,
        witness=found.witness,
        watch_note="" if found.code else found.watch_note,
        servers=found.servers,
        term=found.term,
        index=found.index,
        learned=written.writer.names.learned_meanings if written.objection else (),
    )
    return replace(result, failure=failure)


def explained_rule(
    result: Result, written: WrittenTrace, events: Sequence[Event], package: list[GoFile]
) -> Result:
    """Return a result with the cause of the broken rule that has failed it, and write the servers' states."""
    failure, objection = result.failure, written.objection
    assert failure is not None
    if failure.kind == INVARIANT_VIOLATION:  # the rules read on after a step, as they did in the check
        objection = Objection(failure, written.checked_lines, failure.any_evidence.rule_broken_ns or 0)
    assert objection is not None
    failure = replace(
        failure,
        blame=Blame(Layer.RAFT, Basis.RULE, "a rule of Raft is broken", is_final=True)
        if written.setting.has_service
        else None,
        learned=written.writer.names.learned_meanings,
    )
    if written.is_blind_at(objection.line):
        return _without_cause(replace(result, failure=failure), written, events)
    seen = [*events[: objection.line], TestEnded(events[objection.line - 1].at_ns, "failed", result.reason)]
    recording = recording_of(written, objection.line)
    explained, states = explain(
        replace(result, failure=failure), seen, recording, go_package=package, clones=written.clones(events)
    )
    if events[-1].at_ns > seen[-1].at_ns + AFTER_RULE_NS:  # else a second reading would add next to nothing
        recording = recording_of(written, len(events) - 1)
    if recording and events[-1].at_ns + AFTER_RULE_NS < result.lab_ns:  # the test itself went on
        recording = structs.replace(recording, is_complete=False)
    write_states(result.trace_file, states, changes_of(recording, events))
    return replace(explained, reason=result.reason)


def before_flood(result: Result, flood: Flood) -> Result | None:
    """Return what a run up to the beginning of its flood has explained; None unless that proves a violation."""
    failure = result.failure
    if not (failure and failure.code and failure.code.basis in (CodeBasis.RULE, CodeBasis.STALE)):
        return None
    note = f"{SHOWN_UP_TO}{seconds(flood.began_ns)}; from then on, RPCs are sent without pause"
    return replace(result, failure=replace(failure, watch_note=note))


def before_limit(result: Result, stop_ns: int) -> Result | None:
    """Return what the start of a hang has explained; None unless the test is stuck behind a lock by then."""
    failure = result.failure
    if not (failure and failure.explanation and failure.explanation.cause in _OF_LOCKS):
        return None
    note = f"{SHOWN_UP_TO}{seconds(stop_ns)}; the test was still waiting for a lock at its time limit"
    return replace(result, failure=replace(failure, watch_note=note))


def _without_cause(result: Result, written: WrittenTrace, events: Sequence[Event]) -> Result:
    """Return a failure that came after the trace went blind. A rule that was broken before that is only mentioned."""
    failure, objection = result.failure, written.objection
    assert failure is not None
    assert written.blindness is not None
    write_states(result.trace_file, [], changes_of(recording_of(written, len(events) - 1), events))
    line, reason = written.blindness
    note = f"raftkit did not look for a cause, because {reason} (t={seconds(events[line - 1].at_ns)})"
    rule = rule_of(failure.kind)
    told = failure.explanation or Explanation(source=rule.source, rule=rule.text)
    if objection and objection.line < line:
        told = replace(told, also_seen=(_told(objection),))
    return replace(result, failure=replace(failure, explanation=told, watch_note=note))


def _is_what_tester_saw(failure: Failure, check: Objection, written: WrittenTrace) -> bool:
    """Whether the tester has failed at the entry, term or rule to which one of raftkit's checks has objected.

    A tester that has waited in vain names no value, so a broken rule is only a hint there.
    """
    if failure.kind not in ("TestFailed", "ProcessDied") or is_overdue(kind := kind_meant(failure)):
        return False
    if check is written.wrong_apply or check.failure.index in written.wrong_indexes:
        return kind in OF_APPLIES or failure.kind == "ProcessDied"
    if (term := term_meant(failure)) is not None:
        return term == check.failure.term
    return rule_of(check.failure.kind) is rule_of(kind)


def _has_lines(failure: Failure) -> bool:
    return bool(failure.code or (failure.explanation and failure.explanation.waits))


def _if_after(found: Failure, line: int) -> Failure:
    """Move a violation to ``also`` if it precedes the failed call's entry: nothing shows that it has harmed that."""
    told = found.explanation
    if told is None or not 0 < told.cause_line < line:
        return found
    told = replace(
        told,
        broken_by="",
        added_hint="",
        cause="",
        is_proved=None,
        cause_line=0,
        cause_ns=None,
        also_seen=(told.broken_by, *told.also_seen),
    )
    note = "no source is shown: raftkit found no violation after that entry was created"
    return replace(found, explanation=told, code=None, fields=(), advice="", witness="", watch_note=note)


def _checks(failure: Failure, written: WrittenTrace, events: Sequence[Event]) -> list[Objection]:
    """What the explainer is asked about, until it finds a line.

    A run can break a rule without any effect, so the complaint comes first, if raftkit has a check that means it.
    An oracle's objection counts only if it is about the same entry or term.
    """
    kind, end = kind_meant(failure), partial(Objection, line=len(events) - 1, at_ns=events[-1].at_ns)
    wrong_apply = written.wrong_apply if kind in OF_APPLIES else None
    objection = written.objection if bears_on_complaint(written, kind, events) else None
    checks: list[Objection | None]
    if failure.kind != "TestFailed":
        own = end(
            replace(failure, servers=() if written.last_server is None else (written.last_server,), advice="")
        )
        if failure.kind in CRASHES:
            return [own]
        if failure.kind == "ProcessDied" and own_frames(failure):  # the lab itself has called os.Exit
            return [end(replace(own.failure, kind="ProcessExit"))]
        checks = [wrong_apply, objection, own] if failure.kind == "ProcessDied" else [own, objection]
    elif kind in OF_SNAPSHOTS and (at_snapshot := _at_last_snapshot(kind, failure, written, events)):
        checks = [at_snapshot, objection]
    else:
        accepted = (each.index for each in reversed(events) if type(each) is Started and each.accepted)
        named = index_meant(failure) if kind == "NotCommitted" else None
        own = end(Failure(kind=kind, summary="", index=named or next(accepted, None)))
        if kind in (*OF_APPLIES, *OF_SNAPSHOTS, UNKNOWN):
            variant = WRONG_VALUE if is_wrong_at_any_pace(failure) else ""
            checks = [wrong_apply, objection, end(replace(own.failure, kind=UNKNOWN, variant=variant))]
        else:
            checks = [own, objection]
    return [each for at, each in enumerate(checks) if each and each not in checks[:at]]


def _at_last_snapshot(
    kind: str, failure: Failure, written: WrittenTrace, events: Sequence[Event]
) -> Objection | None:
    """Return a check of the snapshot that the tester complains of. It may complain only at its next agreement."""
    named = server_meant(failure)
    offer = next((each for each in reversed(written.writer.offers) if named in (None, each.server)), None)
    if offer is None:
        return None
    own = Failure(kind=kind, summary="", servers=(offer.server,), index=offer.index)
    applied = (
        line
        for line, event in enumerate(events, 1)
        if type(event) is SnapshotApplied and event.server == offer.server and event.at_ns >= offer.at_ns
    )
    line = next(applied, len(events) - 1)
    return Objection(own, line, max(offer.at_ns, events[line - 1].at_ns))


def _told(objection: Objection) -> str:
    failure = objection.failure
    return f"at t={seconds(objection.at_ns)}, {short_headline(failure.summary)} ({failure.kind})"


# What a killed Raft has applied can explain "apply out of order".
#
# Many testers keep one log for a server and its successor. So the successor's log has a gap if the killed Raft sends
# index 40 while the successor is at index 0, although each of the two applies in order.

APPLIED_AFTER_KILL = "applied_after_kill"
LINES_BEFORE = 4


def find_killed_apply(complaint: Failure, events: Sequence[Event]) -> AppliedAfterKill | None:
    """Return the apply of a killed Raft that has broken the order at the server and the index of a complaint."""
    if kind_meant(complaint) != "AppliedOutOfOrder":
        return None
    server = server_meant(complaint)
    numbers = {*map(int, re.findall(r"\d{1,18}", complaint.summary.lower().partition("out of order")[2]))}
    named = [
        (refused, apply)
        for refused, apply in _out_of_order(events)
        if server in (None, refused.server) and refused.index in numbers
    ]
    # A tester ends the process at once, or keeps its first complaint for its next check.
    at_end = [pair for pair in named if pair[0].at_ns == events[-1].at_ns]
    return next((apply for _, apply in at_end or named), None)


def _out_of_order(events: Sequence[Event]) -> Iterator[tuple[Applied | AppliedAfterKill, AppliedAfterKill]]:
    """Yield each apply that does not continue such a shared log, with the last one that a killed Raft made to it."""
    last_index: dict[int, int] = {}
    of_killed: dict[int, AppliedAfterKill] = {}
    for event in events:
        if type(event) is ServerCrashed:
            last_index.pop(event.server, None)
            of_killed.pop(event.server, None)
        elif isinstance(event, SnapshotApplied | Restored):
            last_index[event.server] = event.index
        elif type(event) is Applied or (type(event) is AppliedAfterKill and event.is_replaced):
            if type(event) is AppliedAfterKill:
                of_killed[event.server] = event
            if event.server in of_killed and event.index != last_index.get(event.server, 0) + 1:
                yield event, of_killed[event.server]
            last_index[event.server] = event.index


def with_killed_apply(
    complaint: Failure, apply: AppliedAfterKill, events: Sequence[Event], recording: Recording | None
) -> Failure:
    """Return a complaint with that apply as its cause."""
    life, name = (apply.server, apply.incarnation), f"S{apply.server}"
    kill = next(
        each for each in events if type(each) is ServerCrashed and (each.server, each.incarnation) == life
    )
    kill_line, line = events.index(kill) + 1, events.index(apply) + 1
    what = f"a snapshot up to index {apply.index}" if apply.is_snapshot else f"index {apply.index}"
    explanation = replace(
        OWN_CHECK,
        rule="This tester records a server's applied commands in one log across restarts, so a killed "
        "Raft must stop applying.",
        broken_by=f"a killed Raft of {name} applied {what} at t={seconds(apply.at_ns)}, after {name} had restarted",
        moments=(
            ExplanationStep(text=f"the tester kills {name}", at_ns=kill.at_ns, line=kill_line),
            ExplanationStep(
                text=f"{name} has restarted, and its killed Raft applies {what}", at_ns=apply.at_ns, line=line
            ),
        ),
        evidence=(line,),
        cause_line=line,
        key_lines=(kill_line, line),
        cause=APPLIED_AFTER_KILL,
        servers=(apply.server,),
        is_final=True,
    )
    code = (
        _applying_line(recording, events, SnapshotApplied if apply.is_snapshot else Applied)
        if recording
        else None
    )
    return replace(
        complaint,
        explanation=explanation,
        advice="check rf.killed() just before each send on applyCh, also after a sleep or a wait",
        code=code,
        watch_note=""
        if code
        else "no source is shown, because the statements of a killed Raft are not recorded",
        servers=(apply.server,),
        index=apply.index,
    )


def _applying_line(recording: Recording, events: Sequence[Event], kind: type[Event]) -> Code | None:
    """A killed Raft is not recorded. So its line is known only if all the others have applied at one line."""
    sites = {
        each.stack[0]
        for each in recording.records
        if type(each) is Emitted and each.stack and each.line and type(events[each.line - 1]) is kind
    }
    if len(sites) != 1:
        return None
    site, program = recording.sites[sites.pop()], Program(recording)
    first = max(site.line - LINES_BEFORE, program.outline.declaration_around(site.file, site.line).line, 1)
    lines = tuple(program.line(site.file, number, site.function) for number in range(first, site.line + 1))
    return Code(file=site.file, line=site.line, function=site.function, lines=lines, basis=CodeBasis.PATH)
