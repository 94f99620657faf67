"""The entry of the explainer: the finders in their order, and the one way from a cause to a failure's texts."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from raftkit.course.forks import fork_of
from raftkit.course.go.syntax import GoFile
from raftkit.explain._subject import context_of
from raftkit.explain.adapter_faults import raising_adapter, silent_adapter
from raftkit.explain.by_kind import NO_CAUSE
from raftkit.explain.cause import Cause
from raftkit.explain.failed_run import FailedRun, Variations
from raftkit.explain.files.search import lost_write
from raftkit.explain.from_trace.votes import vote_of_copy
from raftkit.explain.go_source import UNSENT_FIELD, copied_timer, empty_ticker, unsent_field
from raftkit.explain.go_words import result_in_go
from raftkit.explain.server_names import with_clerks
from raftkit.explain.slow_timers import slow_timers
from raftkit.explain.story import cause_in_trace, follows_service
from raftkit.model import NO_STATEMENT, WRONG_STEP, BareCause, Code, Explanation, Failure, Result, Verdict
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.trace import Event
from raftkit.trace.run_history import RunHistory

if TYPE_CHECKING:
    from raftkit.explain.instrumented.states import ServerState
    from raftkit.field_rules.recording.history import History
    from raftkit.field_rules.recording.records import Recording
    from raftkit.trace.copies import Copies


def _wrong_step(run: FailedRun) -> Cause | None:
    """Ask the field rules, if the run was examined."""
    if run.recorded is None:
        return None
    from raftkit.explain.instrumented.conclusion import wrong_step  # only an instrumented run needs the rules

    return wrong_step(run.failure, run.recorded, run.copies)


FINDERS: tuple[Callable[[FailedRun], Cause | None], ...] = (
    cause_in_trace,
    lost_write,
    raising_adapter,
    slow_timers,
    silent_adapter,
    empty_ticker,
    copied_timer,
    unsent_field,
    _wrong_step,
)
"""Each knows more than those before it, so its cause replaces theirs, unless one of them is final."""


def explain(
    result: Result,
    events: Sequence[Event] | RunHistory,
    recording: "Recording | None" = None,
    *,
    go_package: list[GoFile] | None = None,
    variations: Variations | None = None,
    copies: "Copies | None" = None,
) -> tuple[Result, list["ServerState"]]:
    """Return a result with the cause, the line and the advice of its failure; and the servers' states, if recorded.

    The verdict and the failure's kind stay. A result that was explained without a recording may be given again.
    """
    states: list[ServerState] = []
    if result.failure:
        history = events if isinstance(events, RunHistory) else RunHistory(events)
        failure = result.failure
        if result.verdict is Verdict.CRASHED and not failure.last_output:
            failure = replace(failure, last_output=history.last_output(failure.servers))
        recorded = None
        if recording is not None:
            from raftkit.explain.instrumented.server_states import states_of
            from raftkit.field_rules.recording.asides import without_asides
            from raftkit.field_rules.recording.history import History

            recorded = History(without_asides(recording), history)
            states = states_of(recorded)
        result = _explained(FailedRun(result, failure, history, recorded, go_package, variations, copies))
        # The report of a race has its own lines.
        if recorded and result.failure and not result.failure.code and result.failure.kind != "DataRace":
            result = replace(
                result, failure=replace(result.failure, watch_note=_unseen(recorded, result.failure))
            )
    if go_package:
        result = result_in_go(result, fork_of(go_package[0].path.parent))
    return result, states


def _unseen(recorded: "History", failure: Failure) -> str:
    """Say why an instrumented run has found no line."""
    if not recorded.recording.is_complete and failure.kind != WRONG_STEP:
        return "the recording reached its size limit before the failure, so later statements are unknown"
    if recorded.trace.starts and not recorded.layout.reads_log:
        if recorded.trace.is_app:
            return "raftkit could not match the log with the indexes in messages, which it needs to find most lines"
        return "raftkit could not read the log from the servers' fields, which it needs to find most lines"
    return "" if failure.explanation and failure.explanation.waits else NO_STATEMENT


def _explained(run: FailedRun) -> Result:
    """Ask the finders in their order, until one has a final cause."""
    if run.failure.kind == WRONG_STEP:
        return replace(run.result, failure=_with_line_of_step(run))
    last = NO_CAUSE
    for finder in FINDERS:
        if run.failure.explanation and run.failure.explanation.is_final:
            break
        if cause := finder(run):
            run = replace(run, failure=_with_cause(run.failure, run.history, cause))
            last = cause
    if run.recorded:
        run = replace(run, failure=_with_facts(run.failure, run.recorded, last))
    result = replace(run.result, failure=run.failure)
    if run.failure.explanation and run.failure.explanation.cause == UNSENT_FIELD:
        # The usual advice for a field that messages lack is to declare its name. That cannot help here.
        result = replace(result, not_judged=tuple(replace(each, missing=()) for each in result.not_judged))
    return result


def _with_line_of_step(run: FailedRun) -> Failure:
    """Explain what a check of fields has found. The run has passed, so no finder has anything to look for."""
    from raftkit.explain.wrong_steps import find_step_again  # only such a failure needs the rules

    failure = replace(run.failure, explanation=None)
    if run.recorded is None or (cause := find_step_again(failure, run.recorded)) is None:
        return run.failure if run.failure.explanation else _with_cause(failure, run.history, NO_CAUSE)
    evidence = [run.history.line(cause.step)] if cause.step else []
    failure = _with_cause(replace(failure, observed=""), run.history, replace(cause, evidence=evidence))
    return _with_facts(failure, run.recorded, cause)


def _with_facts(failure: Failure, recorded: "History", cause: Cause) -> Failure:
    """Add what an instrumented run shows beside the cause: who waits for whom, and the last changes of fields."""
    from raftkit.explain.instrumented.facts import field_facts  # only an instrumented run needs these
    from raftkit.explain.instrumented.stuck import stuck_threads

    if (told := failure.explanation) and not told.waits:
        failure = replace(failure, explanation=replace(told, waits=stuck_threads(recorded, failure)))
    return replace(failure, fields=cause.fields or field_facts(recorded, failure, cause.place))


def from_trace(failure: Failure, events: Sequence[Event]) -> Failure:
    """Return a failure with the explanation that its events alone give."""
    failure = replace(failure, explanation=None)
    result = Result(id="", part="", title="", verdict=Verdict.FAILED, seed=0, failure=failure)
    return explain(result, events)[0].failure or failure


def _with_cause(failure: Failure, history: RunHistory, cause: Cause) -> Failure:
    """Return a failure with a finder's cause. One with a name replaces an earlier cause; one without adds to it."""
    known = failure.explanation
    if known is None:
        return _with_first_cause(failure, history, cause)
    if cause.name:
        return _with_new_cause(failure, history, cause, known, look="")
    text = ". ".join(filter(None, (known.broken_by, cause.text)))
    known = _with_other_steps(replace(known, broken_by=text), cause)
    if cause.text and (known.is_hint or not known.cause):  # a function on the way is not written yet
        known = replace(known, is_proved=not cause.is_hint)
    code = _as_shown(cause.code, is_hint=known.is_hint)
    return replace(failure, code=code, advice=cause.advice or failure.advice, explanation=known)


def _as_shown(code: Code | None, *, is_hint: bool) -> Code | None:
    """A hint keeps its excerpt, but gives the defect no name."""
    return replace(code, headline="", is_hint=True) if code and is_hint else code


def _with_first_cause(failure: Failure, history: RunHistory, cause: Cause) -> Failure:
    """Return a failure with its first explanation. Where the cause has no advice, that of the check stays."""
    blank = Explanation(source="", rule="", copy_reply=vote_of_copy(failure) if cause.step else None)
    # The rule's general hint where to look is left out beside advice: the two may point to different places.
    look = "" if cause.advice else (cause.rule or rule_of(failure.kind)).look
    if follows_service(failure):
        summary, details = (
            with_clerks(failure.summary, history.size),
            with_clerks(failure.details, history.size),
        )
        failure = replace(failure, summary=summary, details=details)
    return _with_new_cause(
        failure, history, replace(cause, advice=cause.advice or failure.advice), blank, look
    )


def _with_new_cause(
    failure: Failure, history: RunHistory, cause: Cause, known: Explanation, look: str
) -> Failure:
    """Write a cause into a failure. The story and the key lines stay as they are known, unless it has its own."""
    rule = cause.rule or rule_of(failure.kind)
    explanation = Explanation(
        source=rule.source,
        rule=rule.text,
        broken_by=cause.text,
        moments=known.moments if cause.moments is None else tuple(cause.moments),
        evidence=tuple(sorted({*known.evidence, *cause.evidence})),
        look=look,
        cause_line=history.line(cause.step) if cause.step else 0,
        cause_ns=cause.step_ns,
        key_lines=known.key_lines if cause.key_lines is None else tuple(cause.key_lines),
        copy_reply=None if cause.is_final else known.copy_reply,
        bare_cause=_bare_cause(failure, cause),
        cause=cause.name,
        servers=cause.servers,
        call=cause.call or known.call,
        waits=cause.waits,
        is_final=cause.is_final,
        clock_factor=cause.clock_factor,
        is_proved=not cause.is_hint if cause.name else None,
    )
    return replace(
        failure,
        # Where the check has seen only that nothing happens, the summary begins with what went wrong.
        summary="; ".join(filter(None, (cause.headline, _summary(failure, history, cause)))),
        advice=cause.advice,
        details="\n".join(filter(None, (cause.thread, failure.details))),
        explanation=_with_other_steps(explanation, cause),
        code=_as_shown(cause.code, is_hint=cause.is_hint),
        witness=cause.witness or failure.witness,
    )


def _with_other_steps(told: Explanation, cause: Cause) -> Explanation:
    return replace(told, also_seen=tuple(cause.also_seen), hints=tuple(cause.hints)).with_findings(
        cause.findings
    )


def _summary(failure: Failure, history: RunHistory, cause: Cause) -> str:
    """Return what has failed. A check takes a request at its word, so one wrong field makes its sentence false.

    For example, "server 1 leads term 0" becomes "server 1 sends AppendEntries with Term = 0". The trace keeps the
    check's own sentence.
    """
    if not (cause.wrong_field and cause.step and has_trait(failure.kind, Trait.IN_MESSAGES)):
        return failure.summary
    calls = map(history.call_of, context_of(failure, history).ends)
    return cause.wrong_field if history.call_of(cause.step) in calls else failure.summary


def _bare_cause(failure: Failure, cause: Cause) -> BareCause | None:
    """Return the server and the moment of a cause that names no more. An exception's moment is when it was raised."""
    if not cause.is_bare or cause.step is None:
        return None
    raised = failure.where if has_trait(failure.kind, Trait.RAISED) else None
    return BareCause(cause.servers[0], (raised or cause.step).at_ns)
