"""Finds the thread that should take a missing step, and where it waits or what has ended it."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from itertools import chain, pairwise

from raftkit.explain.watched.finding import SENDS, Flaw, Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Life, Place
from raftkit.explain.watched.lines.execution import Execution
from raftkit.explain.watched.records import Cancelled, SiteKind, Turn, Waiting
from raftkit.model import MS, seconds
from raftkit.trace import RpcDelivered

APART_NS = 10 * MS
"""Steps that lie this far apart are two rounds of a loop, and not one round over all servers."""
MOST_ANCESTORS = 8
MOST_ACTS = 20
"""The latest requests may be retries after refusals, so the loop's own are looked for among so many."""


def cancelling(history: History, execution: Execution, step: Omitted) -> Taken | None:
    """Return the statement that has cancelled the task which should take a step, after the step became due."""
    assert step.idle is not None
    place, life = step.place, step.place.life
    doer = _doer(step)
    thread = place.thread if doer is None else doer
    if any(turn.thread == thread and turn.at_ns > sum(step.idle) // 2 for _, turn in life.turns):
        return None
    for at, record in history.records_of(life, Cancelled):
        if (
            record.thread == thread
            and at.at_ns >= place.at_ns - APART_NS
            and at.at_ns <= step.idle[1] - APART_NS
        ):
            whose = "its own task" if at.thread == thread else "the task that should do so"
            return Taken(
                replace(at, stack=record.stack), flaw=Flaw.EXACT, remark=f". It cancelled {whose} {at.when}"
            )
    return None


def idle_thread(
    history: History, execution: Execution, step: Omitted, distances: dict[int, int]
) -> Taken | None:
    """Return where the thread that took the step last waits, or where it ended.

    If none has taken it repeatedly, it is the one waiting thread whose function is nearest to such a statement.
    """
    assert step.idle is not None
    life, sites = step.place.life, history.recording.sites
    turns: dict[int, list[tuple[int, Turn]]] = defaultdict(list)
    for position, turn in life.turns:
        turns[turn.thread].append((position, turn))
    ends = {at.thread: replace(at, stack=record.stack) for at, record in history.records_of(life, Waiting)}
    if (doer := _doer(step)) is not None:
        if wait := _long_wait(execution, step, turns[doer], ends.get(doer)):
            return _waiting(history, execution, step, wait, "The thread that did so last")
        has_ended = ends and doer not in ends and history.recording.is_complete
        return (
            _ended(execution, turns[doer][-1])
            if has_ended and turns[doer][-1][1].at_ns < sum(step.idle) // 2
            else None
        )
    nearness: dict[str, int] = {}
    for number, distance in sorted(distances.items(), key=lambda each: -each[1]):
        nearness[sites[number].function] = distance
    handlers = {each.thread for each in life.received if type(each.event) is RpcDelivered}
    callers = {each.thread for each in life.emitted if each.sent} if not step.shown_by else set()
    waits: dict[int, list[Place]] = defaultdict(list)
    for thread in turns.keys() - handlers - callers:
        wait = _long_wait(execution, step, turns[thread], ends.get(thread))
        near = (
            [nearness[sites[n].function] for n in wait.stack if sites[n].function in nearness] if wait else []
        )
        if wait and near and not _is_in_call(life, wait):
            waits[min(near)].append(wait)
    nearest = sorted(waits[min(waits)], key=lambda each: each.position) if waits and min(waits) <= 1 else []
    if len({each.stack for each in nearest}) != 1:
        return None
    return _waiting(history, execution, step, nearest[0], "A thread that can do so")


def _doer(step: Omitted) -> int | None:
    """The thread that has taken the step last and before that, by itself or through threads that it started."""
    place, life = step.place, step.place.life
    acts: list[Place] = [each for each in life.emitted if step.shown_by and step.shown_by(each)]
    acts += [
        each for variable in step.variables for each in life.writes[variable] if not life.last_received(each)
    ]
    acts = [each for each in acts if life.born and life.born.position < each.position <= place.position]
    if step.what == SENDS:
        acts = [each for each in acts if each.state.term == place.state.term]
    acts.sort(key=lambda each: -each.position)
    last_turns = {turn.thread: turn.at_ns for _, turn in life.turns}
    for last in acts[:MOST_ACTS]:
        earlier = {
            thread
            for each in acts
            if each.at_ns < last.at_ns - APART_NS
            for thread in _lineage(life, each.thread)
        }
        lineage = [*_lineage(life, last.thread)]
        repeating = (thread for thread in lineage if thread in earlier)
        waits_on = (thread for thread in lineage[1:] if last_turns.get(thread, 0) > last.at_ns + APART_NS)
        if (doer := next(chain(repeating, waits_on), None)) is not None:
            return doer
    return None


def _lineage(life: Life, thread: int) -> Iterator[int]:
    """Yield a thread and those that started it, up to one that acted on a message: it is not the loop that sends."""
    first = {each.thread: each.position for each in reversed(life.received)}
    for _ in range(MOST_ANCESTORS):
        yield thread
        if (parent := life.parents.get(thread)) is None or (life.born and parent[1] < life.born.position):
            return
        thread = parent[0]
        if first.get(thread, parent[1]) < parent[1]:
            yield thread
            return


def _long_wait(
    execution: Execution, step: Omitted, turns: list[tuple[int, Turn]], end: Place | None
) -> Place | None:
    """Where a thread did not run for more than half of the time in which the step is missing."""
    assert step.idle is not None
    first_ns, last_ns = step.idle
    for (_, before), (position, after) in pairwise(turns):
        if 2 * (min(after.at_ns, last_ns) - max(before.at_ns, first_ns)) > last_ns - first_ns:
            is_last = end is not None and position >= end.position - 1
            stack = (
                end.stack
                if end and is_last
                else [each.number for each in execution.under_way(position, after.thread)]
            )
            return (
                Place(execution.life, after.thread, position, before.at_ns, before.line, tuple(stack))
                if stack
                else None
            )
    if end is None or not end.stack or not turns or 2 * turns[0][1].at_ns > first_ns + last_ns:
        return None
    # A thread that only wakes up to test its condition again waits, too.
    loop = end.stack[0], execution.unrecorded(end.stack[0], end).site.parent
    ran = execution.after(step.place.position, end.thread, last_ns)
    return end if all(each.number in loop for each in ran) else None


def _is_in_call(life: Life, wait: Place) -> bool:
    return any(
        each.sent and each.thread == wait.thread for each in life.emitted_between(wait.at_ns, wait.at_ns)
    )


def _waiting(history: History, execution: Execution, step: Omitted, wait: Place, who: str) -> Taken:
    """A thread that woke up after the step was due, and whose condition sent it back to wait, has that line.

    The condition must read a variable of Raft. That of a lock which the lab has written itself rightly says to wait.
    """
    last = next(iter(execution.recent(wait, wait.thread)), None)
    site = execution.unrecorded(wait.stack[0], wait).site
    is_woken = last and last.position > step.place.position and last.number == site.parent
    variables = {history.name(each) for each in history.layout.paths}
    if last and is_woken and step.what != SENDS and not variables.isdisjoint(last.site.reads):
        return Taken(execution.place_of(last), flaw=Flaw.REFUSAL, also=wait.stack[:1])
    return Taken(
        wait, flaw=Flaw.WAIT, remark=f". {who} waits in {site.function} from t={seconds(wait.at_ns)} on"
    )


def _ended(execution: Execution, turn: tuple[int, Turn]) -> Taken | None:
    thread = turn[1].thread
    statements = [*execution.after(turn[0], thread, turn[1].at_ns)]
    if not statements:
        return None
    last = statements[-1]
    remark = f". The thread that did so last ended in {last.site.function} at t={seconds(last.at_ns)}"
    is_decided = last.site.kind is SiteKind.CONDITION or last.site.kind is SiteKind.RETURN
    return Taken(execution.place_of(last), flaw=Flaw.REFUSAL if is_decided else Flaw.UNKNOWN, remark=remark)
