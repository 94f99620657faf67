"""The entry of the explainer, with the finders in their order."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from raftkit.course.forks import fork_of
from raftkit.course.go.syntax import GoFile
from raftkit.explain.adapter_faults import raising_adapter, silent_adapter
from raftkit.explain.analysis import add_cause, analysis_of, with_analysis
from raftkit.explain.cause import Cause
from raftkit.explain.failed_run import FailedRun, Variations
from raftkit.explain.files.search import lost_write
from raftkit.explain.go_source import UNSENT_FIELD, copied_timer, unsent_field
from raftkit.explain.go_words import result_in_go
from raftkit.explain.server_names import with_clerks
from raftkit.explain.slow_timers import slow_timers
from raftkit.explain.story import cause_in_trace, follows_service
from raftkit.model import INVARIANT_VIOLATION, NO_STATEMENT, Failure, Result, Verdict
from raftkit.trace import Event
from raftkit.trace.history import RunHistory

if TYPE_CHECKING:
    from raftkit.explain.instrumented.field_changes import ServerState
    from raftkit.invariants.recording.history import History
    from raftkit.invariants.recording.records import Recording
    from raftkit.trace.clones import Clones


FINDERS: tuple[Callable[[FailedRun], Cause | None], ...] = (
    cause_in_trace,
    lost_write,
    raising_adapter,
    slow_timers,
    silent_adapter,
    copied_timer,
    unsent_field,
)
"""Each knows more than those before it, and a recording more than all. ``analysis.py`` weighs their results."""


def explain(
    result: Result,
    events: Sequence[Event] | RunHistory,
    recording: "Recording | None" = None,
    *,
    go_package: list[GoFile] | None = None,
    variations: Variations | None = None,
    clones: "Clones | None" = None,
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
            from raftkit.explain.instrumented.recorded_changes import states_of
            from raftkit.invariants.recording.asides import without_asides
            from raftkit.invariants.recording.history import History

            recorded = History(without_asides(recording), history)
            states = states_of(recorded)
        result = _explained(FailedRun(result, failure, history, recorded, go_package, variations, clones))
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
    if not recorded.recording.is_complete and failure.kind != INVARIANT_VIOLATION:
        return "the recording reached its size limit before the failure, so later statements are unknown"
    if recorded.trace.starts and not recorded.layout.reads_log:
        if recorded.trace.is_app:
            return "raftkit could not match the log with the indexes in messages, so it cannot locate most faulty lines"
        return (
            "raftkit could not read the log from the servers' fields, so it cannot locate most faulty lines"
        )
    return "" if failure.explanation and failure.explanation.waits else NO_STATEMENT


def _explained(run: FailedRun) -> Result:
    """Ask the finders in their order, until one has a final cause."""
    facts = run.failure
    if facts.kind == INVARIANT_VIOLATION:
        return replace(run.result, failure=_with_line_of_step(run))
    if facts.explanation is None and follows_service(facts):
        size = run.history.size
        facts = replace(
            facts, summary=with_clerks(facts.summary, size), details=with_clerks(facts.details, size)
        )

    analysis = analysis_of(facts)
    for finder in FINDERS:
        if analysis.explanation.is_final:
            break
        if cause := finder(run):
            analysis = add_cause(analysis, cause, run.failure, run.history)
            run = replace(run, failure=with_analysis(facts, analysis))
    failure = run.failure
    if run.recorded:
        # The rules are slow to import, and only an instrumented run needs them.
        from raftkit.explain.instrumented.conclusion import causes_in_recording

        if not analysis.explanation.is_final:
            for cause in causes_in_recording(failure, run.recorded, run.clones):
                analysis = add_cause(analysis, cause, run.failure, run.history)
                failure = with_analysis(facts, analysis)
        failure = _with_facts(failure, run.recorded, analysis.shown)

    result = replace(run.result, failure=failure)
    if analysis.explanation.cause == UNSENT_FIELD:
        # The usual advice for a field that messages lack is to declare its name. That cannot help here.
        result = replace(result, not_judged=tuple(replace(each, missing=()) for each in result.not_judged))
    return result


def _with_line_of_step(run: FailedRun) -> Failure:
    """Explain what a check of fields has found. The run has passed, so no finder has anything to look for."""
    from raftkit.explain.violations import find_step_again  # only such a failure needs the rules

    failure = replace(run.failure, explanation=None)
    if run.recorded is None or (cause := find_step_again(failure, run.recorded)) is None:
        return with_analysis(run.failure, analysis_of(run.failure))
    cause = replace(cause, evidence=[run.history.line(cause.step)] if cause.step else [])
    analysis = add_cause(analysis_of(failure), cause, failure, run.history)
    failure = replace(failure, observed="")  # the cause has the same sentence
    return _with_facts(with_analysis(failure, analysis), run.recorded, cause)


def _with_facts(failure: Failure, recorded: "History", shown: Cause | None) -> Failure:
    """Add what an instrumented run shows beside the cause: who waits for whom, and the last changes of fields."""
    from raftkit.explain.instrumented.facts import field_facts  # only an instrumented run needs these
    from raftkit.explain.instrumented.stuck import stuck_threads

    if (told := failure.explanation) and not told.waits:
        failure = replace(failure, explanation=replace(told, waits=stuck_threads(recorded, failure)))
    if shown and shown.fields:
        return failure
    return replace(failure, fields=field_facts(recorded, failure, shown.place if shown else None))


def from_trace(failure: Failure, events: Sequence[Event]) -> Failure:
    """Return a failure with the explanation that its events alone give."""
    failure = replace(failure, explanation=None)
    result = Result(id="", part="", title="", verdict=Verdict.FAILED, seed=0, failure=failure)
    return explain(result, events)[0].failure or failure
