"""The search for one saved failure: whether it is possible, the runs, and what is kept and printed.

In a terminal, ``raftkit test`` starts the search by itself if exactly one test fails, its report shows no cause, and
the search is short. Ctrl-C or ``-q`` skips it.
"""

from collections.abc import Sequence
from contextlib import closing, suppress
from pathlib import Path

import msgspec

from raftkit.commands.when_decided.search import SAMPLE, Continuations, TooExpensive, search
from raftkit.contract import locate
from raftkit.contract.languages import Ability
from raftkit.errors import NoSuchRun, RaftkitError
from raftkit.model import ExplanationStep, Verdict
from raftkit.report.failure.decided import DECIDED_FILE, SHARP_LINES, Decided
from raftkit.report.failure.failure_layout import decided_lines
from raftkit.report.screen.terminal import Screen, open_screen
from raftkit.report.timeline import draw_beside
from raftkit.report.trace_diff import TraceContext, describe_event
from raftkit.sessions.batch.workers.cores_and_signals import cores
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.replay import ReplayPlan, plan_replay, replay_suite
from raftkit.sessions.saved.replay_text import show_replay
from raftkit.support.exit_codes import Exit
from raftkit.support.files import AtomicFile
from raftkit.support.paths import RESULT_FILE
from raftkit.support.run_names import run_argument
from raftkit.trace import (
    Disconnected,
    Event,
    FaultBegan,
    RpcDelayed,
    RpcDropped,
    RpcDuplicated,
    ServerCrashed,
    read_trace,
)
from raftkit.trace.servers import ShownRole

UNASKED_SECONDS = 7
UNASKED_EVENTS = 100_000
"""The limits of an automatic search; the reference makes so many events in that time, on one core."""
START_SECONDS = 0.04
"""Of a failed run's processor time, this much went into loading the code and explaining the failure."""


def plan_search(run: SavedRun, impl: str | None = None, *, no_isolate: bool = False) -> ReplayPlan:
    """Look up a failure; the arguments are those of a replay.

    Raises:
        NoSuchRun: There is none, or its random numbers cannot be changed.
    """
    plan = plan_replay(run, impl, no_isolate=no_isolate)
    request, location = plan.request, locate(plan.request.implementation)
    if plan.kept.verdict not in {verdict.value for verdict in Verdict if verdict.is_failure}:
        raise NoSuchRun(
            f"--when-decided needs a test that failed, but {request.test} has the verdict {plan.kept.verdict}"
        )
    if Ability.INLINE not in location.language.can:
        raise NoSuchRun(
            "--when-decided works only for a Raft in Python: raftkit cannot change the random numbers of "
            f"{location.language.title} during a run",
            advice=f"`raftkit shrink {run_argument(run.path, run.selected_test)}` shows which parts of the test "
            "the failure needs",
        )
    if request.mode.isolate:
        raise NoSuchRun(
            f"{request.test} was isolated, but --when-decided must run the implementation without isolation",
            advice="add --no-isolate, if you trust that code",
        )
    return plan


def replay_and_search(run: SavedRun, impl: str | None, jobs: int | None, *, no_isolate: bool) -> Exit:
    """Replay a failure. If it repeats, search, print the result, and keep it for ``raftkit why`` and the page.

    Raises:
        RaftkitError: No search is possible, the trace is damaged, or a run could not be made.
    """
    plan = plan_search(run, impl, no_isolate=no_isolate)
    screen = open_screen()
    code = show_replay(replay_suite(run, impl, no_isolate=no_isolate), screen)
    if code is Exit.FAILED:
        screen.line(
            "--when-decided needs a failure that repeats: run the test again, and use its new failure"
        )
    if code is Exit.FAILED or screen.is_broken:
        return code

    with closing(Continuations(plan, jobs or cores())) as continuations:
        decided = _search(run.trace, continuations, screen)
    trouble = _keep(run.path / run.selected_test, decided)
    for line in ["", *decided_lines(decided, screen.width)]:
        screen.line(line)
    if trouble:
        screen.line(f"note: the result was not saved: {trouble}")
    return code


def show_if_cheap(folder: Path, screen: Screen, jobs: int | None) -> None:
    """The same for a failure without a known cause that has just happened; only if that is cheap."""
    run, argument = SavedRun(folder.parent, folder.name), run_argument(folder.parent, folder.name)
    with suppress(RaftkitError, OSError):
        plan = plan_search(run)
        if not (events := _unasked_events(run, plan)):
            return
        with closing(Continuations(plan, jobs or cores(), events)) as continuations:
            if not continuations.repeats(plan.kept.trace_digest):
                return
            try:
                decided = _search(run.trace, continuations, screen)
            except TooExpensive:
                screen.line(
                    f"the search needs more time; to run it in full: raftkit replay {argument} --when-decided"
                )
                return
        _keep(folder, decided)
        for line in ["", *decided_lines(decided, screen.width, in_full=False, argument=argument)]:
            screen.line(line)


def _unasked_events(run: SavedRun, plan: ReplayPlan) -> int:
    """How many events a search may use; fewer for slow code, and 0 if there is to be none."""
    kept = plan.kept
    failure = kept.failure
    has_cause = failure and failure.explanation and failure.explanation.broken_by
    if has_cause or plan.changes or kept.may_never_end:
        return 0
    lines = run.trace.read_bytes().count(b"\n")
    events = UNASKED_EVENTS
    if kept.cpu_seconds > START_SECONDS:
        events = min(events, int(UNASKED_SECONDS * lines / (kept.cpu_seconds - START_SECONDS)))
    return events if events >= SAMPLE * lines else 0


def _search(trace: Path, continuations: Continuations, screen: Screen) -> Decided:
    events = list(read_trace(trace))
    if not events:
        raise NoSuchRun(f"{trace} is empty: the test ended before its first event")
    screen.live(
        lambda: f"finding the deciding moment: {continuations.runs} runs so far; Ctrl-C stops the search"
    )
    try:
        before, after = search(len(events), continuations.count_failures)
    finally:
        screen.close()
    return Decided(before=before, after=after, events=key_events(events, before.line, after.line))


def _keep(folder: Path, decided: Decided) -> str:
    """Write it beside the failure's result, and into its page; return why that is not possible, or nothing."""
    try:
        AtomicFile(folder / DECIDED_FILE).write_value(msgspec.to_builtins(decided))
        draw_beside(SavedRun(folder.parent).trace_of(folder.name), folder / RESULT_FILE)
    except OSError as error:
        return str(error.strerror)
    return ""


# The events that are shown of a stretch of a trace: all of a short one; of a long one its ends, and some between.

MOST_BETWEEN = 5
_FAULTS = (Disconnected, FaultBegan, ServerCrashed)
_BAD_LUCK = (RpcDelayed, RpcDropped, RpcDuplicated)


def key_events(events: Sequence[Event], first: int, last: int) -> tuple[ExplanationStep, ...]:
    """Return what happened from one line to another, both included; nothing if they are the same."""
    if first == last:
        return ()
    known = TraceContext()
    told: dict[int, ExplanationStep] = {}
    weights: dict[int, int] = {}
    for line, event in enumerate(events[:last], 1):
        if line >= first:
            told[line] = ExplanationStep(text=str(describe_event(event, known)), at_ns=event.at_ns, line=line)
        changed = known.note(event)
        stands = changed is not None and known.servers[changed].role in (
            ShownRole.CANDIDATE,
            ShownRole.LEADER,
        )
        weights[line] = 2 if isinstance(event, _FAULTS) or stands else isinstance(event, _BAD_LUCK)
    if last - first <= SHARP_LINES:
        return tuple(told.values())
    between = sorted((weights[line], line) for line in range(first + 1, last - 1))
    # The rate becomes high between the last two lines.
    lines = {first, *(line for _, line in between[-MOST_BETWEEN:]), last - 1, last}
    return tuple(told[line] for line in sorted(lines))
