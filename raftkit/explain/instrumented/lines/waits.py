"""Finds the thread that should take a missing step, and where it waits or what has ended it."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import pairwise

from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life, Place
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import Cancelled, ConnectFailed, SiteKind, Turn, Waiting
from raftkit.invariants.violation import SENDS, Flaw, Omitted, Taken
from raftkit.model import MS, seconds

APART_NS = 10 * MS
"""Steps that lie this far apart are two rounds of a loop, and not one round over all servers."""
MOST_ANCESTORS = 8
MOST_ACTS = 20
"""The latest requests may be retries after refusals, so the loop's own are looked for among so many."""


def cancelling(history: History, execution: Execution, step: Omitted) -> Taken | None:
    """Return the statement that has cancelled the asyncio task which should take a step, after the step became due."""
    if step.idle is None:
        return None
    place, life = step.place, step.place.life
    responsible = _responsible_thread(step)
    thread = place.thread if responsible is None else responsible
    halfway_ns = sum(step.idle) // 2
    if any(turn.thread == thread and turn.at_ns > halfway_ns for _, turn in life.turns):
        return None  # the task has lived on
    for at, record in history.records_of(life, Cancelled):
        is_while_due = place.at_ns - APART_NS <= at.at_ns <= step.idle[1] - APART_NS
        if record.thread == thread and is_while_due:
            whose = "its own task" if at.thread == thread else "the task that should do this work"
            remark = f". It cancelled {whose} {at.when}"
            return Taken(replace(at, stack=record.stack), flaw=Flaw.EXACT, remark=remark)
    return None


def idle_thread(
    history: History, execution: Execution, step: Omitted, distances: dict[int, int]
) -> Taken | None:
    """Return where the thread that should take a missing step waits, or where it has ended.

    ``distances`` has the statements that would take the step or call towards it, each with its number of calls.
    """
    if step.idle is None:
        return None
    life = step.place.life
    final_waits = {
        at.thread: replace(at, stack=record.stack) for at, record in history.records_of(life, Waiting)
    }
    turns = _turns_by_thread(life)
    thread = _responsible_thread(step)
    if thread is None:
        waits = (
            _long_wait(execution, step, turns[each], final_waits.get(each)) for each in _background(step)
        )
        wait = _nearest_wait(history.program, filter(None, waits), distances)
        return _waiting(history, execution, step, wait, "A thread that could do this work") if wait else None
    if wait := _long_wait(execution, step, turns[thread], final_waits.get(thread)):
        return _waiting(history, execution, step, wait, "The thread that last did this work")
    # Only a recording that lists the waiting threads at its end can tell that one is gone.
    has_ended = history.recording.is_complete and final_waits and thread not in final_waits
    if has_ended and turns[thread][-1][1].at_ns < sum(step.idle) // 2:
        return _ended(execution, turns[thread][-1])
    return None


def _turns_by_thread(life: Life) -> dict[int, list[tuple[int, Turn]]]:
    turns: dict[int, list[tuple[int, Turn]]] = defaultdict(list)
    for position, turn in life.turns:
        turns[turn.thread].append((position, turn))
    return turns


def _background(step: Omitted) -> set[int]:
    """Return the threads that may owe a step: no handlers; and if a write is missing, no senders of requests."""
    life = step.place.life
    threads = {turn.thread for _, turn in life.turns} - life.handler_threads()
    return threads if step.shown_by else threads - {mark.thread for mark in life.emitted if mark.sent}


def _nearest_wait(program: Program, waits: Iterable[Place], distances: dict[int, int]) -> Place | None:
    """Return the wait in a function that would take the step or calls one that does; None if several lines fit."""
    function_distances: dict[str, int] = {}
    for number, distance in distances.items():
        function = program.sites[number].function
        function_distances[function] = min(distance, function_distances.get(function, END))
    by_distance: dict[int, list[Place]] = defaultdict(list)
    for wait in waits:
        if not _is_in_call(wait.life, wait):
            functions = (program.sites[number].function for number in wait.stack)
            by_distance[min(function_distances.get(each, END) for each in functions)].append(wait)
    nearest = by_distance[0] or by_distance[1]
    is_one_line = len({wait.stack for wait in nearest}) == 1
    return min(nearest, key=lambda wait: wait.position) if is_one_line else None


def _responsible_thread(step: Omitted) -> int | None:
    """Return the loop that has taken such steps so far, by itself or through threads that it started.

    A ticker starts a new goroutine for each heartbeat. It is known by being behind an earlier heartbeat as well, or by
    running again after the last one.
    """
    life, acts = step.place.life, _earlier_steps(step)
    last_turn_ns = {turn.thread: turn.at_ns for _, turn in life.turns}
    for last in acts[:MOST_ACTS]:
        earlier_rounds = (act for act in acts if act.at_ns < last.at_ns - APART_NS)
        behind_earlier = {thread for act in earlier_rounds for thread in _lineage(life, act.thread)}
        lineage = [*_lineage(life, last.thread)]
        repeating = [thread for thread in lineage if thread in behind_earlier]
        living_on = [thread for thread in lineage[1:] if last_turn_ns.get(thread, 0) > last.at_ns + APART_NS]
        if loops := repeating or living_on:
            return loops[0]
    return None


def _earlier_steps(step: Omitted) -> list[Place]:
    """Return where the server has taken steps like the missing one since it started, the latest first."""
    place, life = step.place, step.place.life
    if life.born is None:
        return []
    acts: list[Place] = [*filter(step.shown_by, life.emitted)] if step.shown_by else []
    for variable in step.variables:  # a write in reaction to a message is no round of a loop
        acts += [write for write in life.writes[variable] if not write.message_at_hand()]
    acts = [act for act in acts if life.born.position < act.position <= place.position]
    if step.what == SENDS:  # each term may have a sending loop of its own
        acts = [act for act in acts if act.state.term == place.state.term]
    return sorted(acts, key=lambda act: -act.position)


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
    execution: Execution, step: Omitted, turns: list[tuple[int, Turn]], final_wait: Place | None
) -> Place | None:
    """Return where a thread waited for more than half of the time in which the step is missing.

    ``turns`` are the times at which it ran, and ``final_wait`` is where it waits at the end of the run.
    """
    assert step.idle is not None
    first_ns, last_ns = step.idle
    for (_, before), (position, after) in pairwise(turns):
        asleep_ns = min(after.at_ns, last_ns) - max(before.at_ns, first_ns)
        if 2 * asleep_ns <= last_ns - first_ns:
            continue
        if final_wait and position >= final_wait.position - 1:  # it never woke up
            stack = final_wait.stack
        else:
            stack = tuple(each.number for each in execution.under_way(position, after.thread))
        return (
            Place(execution.life, after.thread, position, before.at_ns, before.line, stack) if stack else None
        )
    began_in_first_half = bool(turns) and 2 * turns[0][1].at_ns <= first_ns + last_ns
    if (
        final_wait
        and began_in_first_half
        and _only_polls(execution, final_wait, step.place.position, last_ns)
    ):
        return final_wait
    return None


def _only_polls(execution: Execution, wait: Place, since: int, until_ns: int) -> bool:
    """Whether a thread wakes up only to test its condition and wait again: ``for !ready { cond.Wait() }``."""
    if not wait.stack:
        return False
    loop = wait.stack[0], execution.unrecorded(wait.stack[0], wait).site.parent
    return all(each.number in loop for each in execution.after(since, wait.thread, until_ns))


def _is_in_call(life: Life, wait: Place) -> bool:
    """Whether a thread waits for a reply: it has sent a request at the moment at which it began to wait."""
    return any(
        mark.sent and mark.thread == wait.thread for mark in life.emitted_between(wait.at_ns, wait.at_ns)
    )


def _waiting(history: History, execution: Execution, step: Omitted, wait: Place, who: str) -> Taken:
    """Blame the line at which a thread waits; or its loop's condition, if that has sent it back to wait.

    The condition must read a variable of Raft. That of a lock which the lab has written itself rightly says to wait.
    """
    for at, failed in history.records_of(wait.life, ConnectFailed):
        if at.thread == wait.thread and at.position == wait.position + 1:  # the first record after the wait
            remark = f". {who} has been waiting for a connection since t={seconds(wait.at_ns)}"
            return Taken(replace(wait, stack=failed.stack), flaw=Flaw.WAIT, remark=remark)
    site = execution.unrecorded(wait.stack[0], wait).site
    last = next(iter(execution.recent(wait, wait.thread)), None)
    if last and step.what != SENDS:  # a sender waits for time to pass, whatever its loop tests
        has_tested_again = last.position > step.place.position and last.number == site.parent
        reads_raft_variable = any(history.name(each) in last.site.reads for each in history.layout.paths)
        if has_tested_again and reads_raft_variable:
            return Taken(execution.place_of(last), flaw=Flaw.REFUSAL, also=wait.stack[:1])
    remark = f". {who} has been waiting in {site.function} since t={seconds(wait.at_ns)}"
    return Taken(wait, flaw=Flaw.WAIT, remark=remark)


def _ended(execution: Execution, turn: tuple[int, Turn]) -> Taken | None:
    """Return the last statement of a thread's last turn. If it is a test or a ``return``, it has ended the loop."""
    thread = turn[1].thread
    statements = [*execution.after(turn[0], thread, turn[1].at_ns)]
    if not statements:
        return None
    last = statements[-1]
    remark = f". The thread that last did this work ended in {last.site.function} at t={seconds(last.at_ns)}"
    is_decided = last.site.kind is SiteKind.CONDITION or last.site.kind is SiteKind.RETURN
    return Taken(execution.place_of(last), flaw=Flaw.REFUSAL if is_decided else Flaw.UNKNOWN, remark=remark)
