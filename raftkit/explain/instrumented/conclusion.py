"""Finds the failure's own line in an instrumented run, and then the first of these that exists:

1. a function that is not written yet, unless a forbidden step leads to the failure before that function is due;
2. the violation at which a chain from the failure ends;
3. the write of a suspicious value that the failure's own step depends on;
4. a check that went stale before that step.

``analysis.py`` decides whether that is the cause or a hint. Each other proved mistake of the run is a finding, with
its own line and advice.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace

from raftkit.explain.by_kind import NO_CAUSE
from raftkit.explain.cause import Cause, Grounds, Hint
from raftkit.explain.from_trace.threads import CHECK_REPLY, is_about_none
from raftkit.explain.instrumented.blame import StepProof, Violations, grounds_of, violations
from raftkit.explain.instrumented.chain import Chains
from raftkit.explain.instrumented.facts import field_facts
from raftkit.explain.instrumented.inputs import wrong_input
from raftkit.explain.instrumented.lines import Origin, origin_of
from raftkit.explain.instrumented.missing_await import find_leading_to, missing_awaits
from raftkit.explain.instrumented.own_step import own_step, request_of_two_terms
from raftkit.explain.instrumented.snapshot_sender import with_remedy
from raftkit.explain.instrumented.stale import find_stale_read, with_stale_read
from raftkit.explain.instrumented.step_story import marks_of_call, story_of_step
from raftkit.explain.instrumented.stubs import find_stub, next_to_do, to_do_in, unwritten_function
from raftkit.explain.unwritten import NO_INSTALL, unmet_requirements
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import TraceMark, Write
from raftkit.invariants.recording.log import Field
from raftkit.invariants.rules.applying import refused_snapshot
from raftkit.invariants.violation import Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import Inputs, ViolationKind
from raftkit.model import INVARIANT_VIOLATION, BugPattern, CodeBasis, Failure, UnrelatedStep
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.trace import Applied, RpcDelivered, RpcFailed, RpcReplied
from raftkit.trace.clones import Clones

STUB = "stub"
"""The name of a cause that is only an empty function or an open To do."""
_OF_COMMITS = (paper.COMMIT, paper.COMMIT_OWN_TERM, paper.FOLLOWER_COMMIT)
MOST_OTHERS = 3
"""Other kinds of violations that are named. After the first few, most follow from the earlier ones."""
MOST_MISTAKES = 50
"""Each excerpt searches the recording. A lab has a few wrong statements, but a forged recording can have hundreds."""


def causes_in_recording(failure: Failure, history: History, clones: Clones | None) -> Iterator[Cause]:
    """Yield the statement at which the failure itself has shown, and then what may have led there."""
    own = own_step(history, failure)
    shown = origin_of(history, own) if own else None
    if shown:
        advice = CHECK_REPLY if is_about_none(failure) and shown.uses_reply else ""
        yield Cause("", (), "", advice, code=shown.code(""), place=shown.step.place)
    yield _violation(failure, history, shown, clones)


def _violation(failure: Failure, history: History, shown: Origin | None, clones: Clones | None) -> Cause:
    """Return the most likely reason for a failure, together with the other mistakes of the run."""
    crash_inputs = shown.inputs if shown and has_trait(failure.kind, Trait.RAISED) else ()
    proof = StepProof(history, failure, clones)
    steps = violations(history, failure, shown, proof)
    if unwritten := _unwritten(failure, history, steps.cause, crash_inputs):
        cause = _unless_never_run(failure, history, unwritten, steps.cause)
        # While ``persist`` is empty, each missing save only says that again.
        mistakes = [each for each in steps.mistakes if each.kind.rule is not cause.rule]
        return replace(cause, findings=[*_findings(failure, history, cause, mistakes)])
    uses = (shown,) if shown and crash_inputs else ()
    if shown and shown.basis is CodeBasis.CRASH and (to_do := next_to_do(history, shown)) and to_do.code:
        # A half-written part breaks rules in many places. The crash is certain, and so is the open To do.
        finding = UnrelatedStep(cause="open_to_do", text=to_do.text, advice=to_do.advice, code=to_do.code)
        cause = Cause("", (), "", findings=[finding])
    else:
        cause = _best_cause(failure, history, steps, shown, uses, proof)
    others = _not_told_yet(steps.others, cause, failure)[:MOST_OTHERS]
    # Beside a cause, a delay mostly follows from it. Without one, it is the best lead to what the test has missed.
    stalls = [] if cause.name else _not_told_yet(steps.chains.stalls()[:1], cause, failure)
    return replace(
        cause,
        also_seen=[*dict.fromkeys(each.text for each in (*stalls, *others))],
        hints=[each.text for each in others if each.delay_ns is None],
        findings=[*cause.findings, *_findings(failure, history, cause, steps.mistakes)],
    )


def _unless_never_run(
    failure: Failure, history: History, unwritten: Cause, violation: Violation | None
) -> Cause:
    """A function also seems unwritten if its call lacks an ``await``, or if the event loop is blocked."""
    calls, program = list(missing_awaits(history)), history.program
    if violation is None or violation.kind not in (
        ViolationKind.NEVER_AWAITED,
        ViolationKind.EVENT_LOOP_BLOCKED,
    ):
        statements = program.functions.get(unwritten.code.function, ()) if unwritten.code else ()
        violation = find_leading_to(program, calls, statements)
    if violation:
        return cause_of_step(failure, history, violation)
    return replace(unwritten, also_seen=[each.text for each in calls[:1]])


def _not_told_yet(steps: list[Violation], cause: Cause, failure: Failure) -> list[Violation]:
    """Return the first step of each kind but the cause's. Two rules may find one step, and it is told only once."""
    texts = [cause.text or (failure.explanation.broken_by if failure.explanation else "")]
    kinds, news = {cause.name}, []
    for violation in steps:
        if (kind := violation.name) in kinds:
            continue
        kinds.add(kind)
        if not any(text and (violation.text in text or text in violation.text) for text in texts):
            texts.append(violation.text)
            news.append(violation)
    return news


def _findings(
    failure: Failure, history: History, cause: Cause, steps: list[Violation]
) -> Iterator[UnrelatedStep]:
    """Yield the other mistakes of a run. A line is told once, although it may break several rules."""
    told = [cause]
    cause_ns = cause.step_ns or (cause.step and cause.step.at_ns)
    for violation in steps[:MOST_MISTAKES]:
        place = violation.step.place
        is_part_of_cause = (place.server,) == cause.servers and place.at_ns == cause_ns
        if is_part_of_cause or (history.trace.is_app and _is_in_handler_of(cause, violation)):
            continue
        own = cause_of_step(failure, history, violation)
        if own.code and not any(_is_same_mistake(own, each) for each in told):
            told.append(own)
            fields = own.fields or field_facts(
                history, Failure(kind=INVARIANT_VIOLATION, summary="", code=own.code), own.place
            )
            hint = own.hint or Hint("")
            yield UnrelatedStep(
                cause=own.name,
                text=". ".join(filter(None, (own.text, hint.text))),
                advice=". ".join(filter(None, (own.advice, hint.advice))),
                code=own.code,
                fields=fields,
                witness=own.witness,
            )


def _is_same_mistake(step: Cause, other: Cause) -> bool:
    """Whether two steps have one line, or are of one kind in one function."""
    if step.code is None or other.code is None or step.code.file != other.code.file:
        return False
    return step.code.line == other.code.line or (step.name, step.code.function) == (
        other.name,
        other.code.function,
    )


def _is_in_handler_of(cause: Cause, violation: Violation) -> bool:
    """Whether a step is in the handler whose reply is the cause. A package sends a reply a moment after its handler."""
    request = violation.step.place.message_at_hand()
    if request is None or type(request.event) is not RpcDelivered or type(cause.step) is not RpcReplied:
        return False
    return request.event.call == cause.step.call


def _best_cause(
    failure: Failure,
    history: History,
    steps: Violations,
    shown: Origin | None,
    uses: tuple[Origin, ...],
    proof: StepProof,
) -> Cause:
    """Return the cause for a rule's step; or else for a wrong input of the failure's own step; or only that line."""
    violation, is_linked = steps.cause, steps.is_linked
    if (
        violation is None
        and failure.kind == "SnapshotMismatch"
        and failure.servers
        and failure.index is not None
    ):
        violation, is_linked = refused_snapshot(history, failure.servers[0], failure.index), True
    if violation is None and shown and (violation := wrong_input(history, shown, failure.kind)):
        violation = _with_source(steps.chains, history, violation)
        # The value only looks wrong, unless the test has failed at its very entry or term.
        violation, is_linked = proof.as_cause(replace(violation, may_be_safe=True)), True
    if violation:
        cause = cause_of_step(failure, history, violation, uses, is_linked=is_linked)
        if cause.grounds is Grounds.VIOLATION and _deletes_failed_entry(failure, history, violation):
            cause = replace(cause, text=f"{cause.text}. This includes index {failure.index}")
        return cause
    if shown and (stale := find_stale_read(history, shown, None)):
        return with_stale_read(history, _at_step(failure, history, shown.step), stale)
    return _stub_alone(failure, history, shown)


def _deletes_failed_entry(failure: Failure, history: History, violation: Violation) -> bool:
    """Whether a step has deleted the failure's entry together with an earlier one. Its text names only the first."""
    if violation.kind is not ViolationKind.ENTRY_DELETED or not violation.entries or failure.index is None:
        return False
    return history.layout.counts_commands and failure.index in violation.entries[1:]


def _stub_alone(failure: Failure, history: History, shown: Origin | None) -> Cause:
    """Return the stub on the way to the failure, after what the trace has shown; ``NO_CAUSE`` if there is none."""
    stub, known = _with_stub(NO_CAUSE, history, shown), failure.explanation
    if not stub.name or known is None or not known.broken_by or known.bare_cause:
        return stub
    if not known.is_hint and stub.grounds is Grounds.INFERENCE:
        return stub  # it becomes the hint beside the cause from the trace
    step = history.events[known.cause_line - 1] if known.cause_line else None
    stub = replace(stub, name=known.cause, servers=known.servers, step=step)
    if known.is_hint and stub.grounds is Grounds.FACT:
        return replace(stub, hint=Hint(known.broken_by))
    return replace(stub, text=f"{known.broken_by}. {stub.text}")


def _with_source(chains: Chains, history: History, effect: Violation) -> Violation:
    """Go on to the forbidden step that a wrong value was computed from, as a next index is from a match index."""
    origin = origin_of(history, effect.step)
    source = chains.find_source_of_fields(effect.step.place, origin.inputs) if origin else None
    if source is None or source.step.place is effect.step.place:
        return effect
    return replace(source, text=f"{source.text}. Then {effect.text}")


def _unwritten(
    failure: Failure, history: History, violation: Violation | None, crash_inputs: Collection[str]
) -> Cause | None:
    """Return the first function that is not written yet, unless another rule was broken before it was needed."""
    for requirement, cause in unmet_requirements(history.trace, failure):
        if requirement.name == NO_INSTALL and _crashes_elsewhere(history, crash_inputs):
            continue
        line = history.trace.line(cause.step) if cause.step else 0
        is_forbidden = (
            violation and violation.delay_ns is None and violation.kind.rule is not requirement.rule
        )
        if violation and is_forbidden and violation.at.line < line:
            continue
        if found := unwritten_function(history, requirement):
            cause = replace(cause, code=found.code, key_lines=_with_end(failure, {line}))
            if (to_do := to_do_in(history, found.code.function)) and to_do.code:
                cause = replace(cause, code=replace(to_do.code, headline=found.code.headline))
            elif not found.is_certain:
                return cause
            return replace(cause, text=f"{cause.text}. {found.text}", grounds=Grounds.FACT)
    return None


def _crashes_elsewhere(history: History, crash_inputs: Collection[str]) -> bool:
    """Whether a crash does not depend on a next index. A leader that looks for a follower's next entry reads that.

    InstallSnapshot would not prevent a crash in ``log[newCommitIndex]``, although some follower needs it.
    """
    is_known = bool(crash_inputs) and Field.NEXT in history.layout.paths
    return is_known and history.name(Field.NEXT) not in crash_inputs


def cause_of_step(
    failure: Failure,
    history: History,
    violation: Violation,
    uses: tuple[Origin, ...] = (),
    *,
    is_linked: bool = True,
) -> Cause:
    """Return a step as the cause, with its line. ``uses`` are the statements at which the violation has shown."""
    grounds, witness, hint = grounds_of(violation, is_linked=is_linked), violation.witness, None
    violation = with_remedy(history, violation)
    origin = origin_of(history, violation.step, _inputs(violation))
    if origin and (mixed := request_of_two_terms(violation, origin.use.statement.position)):
        violation, origin = mixed, origin_of(history, mixed.step, _inputs(mixed))
    stale = origin and find_stale_read(history, origin, violation)
    earlier = wrong_input(history, origin) if origin and not (uses or stale or violation.pattern) else None
    if earlier and earlier.at.position > violation.step.place.position:
        earlier = None
    if origin and earlier and grounds is not Grounds.INFERENCE:
        # The step has used a value that looks wrong. That is no proof, so the step itself stays the cause.
        source = cause_of_step(failure, history, earlier, (origin,))
        hint = Hint(source.text_beside(origin.code("")), source.advice)
    elif origin and earlier:
        violation, uses = (
            with_remedy(
                history, replace(earlier, text=f"{earlier.text}. Then {violation.text}{origin.step.remark}")
            ),
            (origin,),
        )
        origin = origin_of(history, violation.step, _inputs(violation))
        stale = origin and find_stale_read(history, origin, violation)
    remark = origin.remark if origin and not stale else ""
    cause = replace(
        _at_step(failure, history, violation.step),
        name=violation.name,
        text=violation.text + _lost_call_text(violation.step) + remark,
        advice=_advice(violation, origin),
        rule=violation.rule or violation.kind.rule,
        wrong_field=violation.wrong_field,
        code=origin.code(f"{violation.at.who} {violation.kind.words}", uses) if origin else None,
        with_crash=uses[0].code("", (origin,)) if origin and _is_crash(uses) else None,
        grounds=grounds,
        hint=hint,
        doubts_messages=is_linked and _misleads_trace(failure, history, violation),
        witness=witness,
    )
    cause = with_stale_read(history, cause, stale) if stale else _with_stub(cause, history, origin)
    return _as_pattern(cause, violation.pattern, _advice(violation, origin)) if violation.pattern else cause


def _misleads_trace(failure: Failure, history: History, violation: Violation) -> bool:
    """Whether a step is a wrong message from which the trace's finders would read a false state of its server."""
    place = violation.step.place
    if (
        violation.kind is ViolationKind.WRONG_APPLY
        and isinstance(place, TraceMark)
        and type(place.event) is Applied
    ):
        # They take an applied index for a committed one. But an index that is out of turn may just be misnumbered.
        previous = history.trace.latest(Applied, place.server, before=place.event)
        is_in_turn = place.event.index == (previous.index if previous else 0) + 1
        return not is_in_turn and rule_of(failure.kind) in _OF_COMMITS
    return violation.kind in (ViolationKind.WRONG_REQUEST, ViolationKind.WRONG_REPLY_TERM)


def _is_crash(uses: tuple[Origin, ...]) -> bool:
    return any(use.basis is CodeBasis.CRASH for use in uses)


def _as_pattern(cause: Cause, pattern: BugPattern, remedy: str) -> Cause:
    """Give a cause the remedy for all forms of its bug. A check at the marked line would leave the others."""
    if cause.code and cause.code.basis is CodeBasis.UNWRITTEN:
        return cause
    hint = cause.hint and Hint(cause.hint.text)  # the remedy replaces the hint's advice, too
    return replace(cause, advice=remedy, hint=hint, code=cause.code and replace(cause.code, pattern=pattern))


def _at_step(failure: Failure, history: History, step: Taken | Omitted) -> Cause:
    """Return a cause that has the server, the moment and the story of a step, and no words yet."""
    place = step.place
    lines = {max(place.line, 1), *(mark.line for mark in marks_of_call(history, place))}
    return Cause(
        "",
        (place.server,),
        "",
        step=history.events[min(max(place.line, 1), len(history.events)) - 1],
        moments=story_of_step(failure, history, step),
        step_ns=None if isinstance(place, TraceMark) else place.at_ns,
        key_lines=_with_end(failure, lines),
    )


def _advice(violation: Violation, origin: Origin | None) -> str:
    """Return the rule that a step has broken. Of a step that is overdue, the shown code may well keep that rule."""
    is_overdue = isinstance(violation.step, Omitted) and violation.delay_ns is not None
    if is_overdue and not (origin and origin.basis is CodeBasis.RULE):
        return ""
    return violation.kind.advice if violation.advice is None else violation.advice


def _lost_call_text(step: Taken | Omitted) -> str:
    """Say so if a thread writes after a call that has failed. In Go, its empty reply looks like a refusal."""
    got = step.place.message_at_hand() if isinstance(step.place, Write) else None
    if got is None or type(got.event) is not RpcFailed:
        return ""
    return f". That thread's last call, to S{got.event.target}, got no reply"


def _with_stub(cause: Cause, history: History, origin: Origin | None) -> Cause:
    """Point a cause at an empty function or an open To do on its way. A crash is shown where it is, all the same."""
    if origin:
        cause = replace(cause, place=origin.step.place)
    if (origin and origin.basis is CodeBasis.CRASH) or (stub := find_stub(history, origin)) is None:
        return cause
    is_guess = cause.grounds is Grounds.INFERENCE
    if stub.code is None or not (is_guess or stub.is_due):
        return replace(cause, hint=cause.hint or Hint(stub.text)) if cause.name else cause
    cause = replace(cause, name=cause.name or STUB, advice=stub.advice, code=stub.code, place=None)
    if is_guess and stub.is_due and stub.is_empty:
        return replace(cause, text=stub.text, hint=Hint(cause.text), grounds=Grounds.FACT)
    return replace(cause, text=". ".join(filter(None, (cause.text, stub.text))))


def _inputs(violation: Violation) -> Inputs:
    """Return what the broken rule decides by: the violation's own list, or else that of its kind."""
    return violation.kind.inputs if violation.inputs is None else violation.inputs


def _with_end(failure: Failure, lines: set[int]) -> list[int]:
    """Return these lines of the trace in order, together with the one at which the failure has shown."""
    return sorted({*lines, *(failure.explanation.evidence[-1:] if failure.explanation else ())})
