"""Failures that the runner finds by itself, in words: deadlocks, runs that prove nothing, faults of ours."""

import re
import traceback
from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import pairwise

from msgspec import structs

from raftkit.model import (
    INFERRED,
    LATE_INDEX_NS,
    MS,
    NO_SNAPSHOTS,
    Failure,
    FailureLocation,
    Verdict,
    seconds,
)
from raftkit.model.evidence import Evidence, GrownEntries, LateIndex
from raftkit.model.stack_text import outermost_frame
from raftkit.oracles import describe_fact
from raftkit.runner.request import HELD_OVER_PUT, MEMORY_LIMIT
from raftkit.support.option_values import size_text
from raftkit.support.paths import is_raftkit_file
from raftkit.support.text import pluralize
from raftkit.worlds import GrownList, StuckThread

MOST_THREADS = 20
"""Threads that are shown; what goes wrong once goes wrong again and again."""
_OF_ONE_GOROUTINE = re.compile(r"\([^()\n]*0x[^()\n]*\)$| in goroutine \d+$", re.MULTILINE)
"""What differs in Go's stacks of one place: arguments, as in ``ticker(0xc0000e0)``, and the creator's number."""
MOST_NAMED = 3
"""Threads that are named in a sentence."""


_ABOUT_A_POINT = (
    "move this step before the step that makes a server save, reply or apply an entry; to crash a leader, use "
    "`when: after_save`, because a leader does not reply to RPCs"
)


def required_event_missing(missing: Sequence[str], where: FailureLocation, *, is_blind: bool) -> Failure:
    """A pass without the facts that its test must show. ``is_blind``: no configuration entry could be read."""
    if is_blind and "change_overwritten" in missing:
        return Failure(
            kind="Vacuous",
            summary="no check failed, but raftkit found no configuration in the entries that were sent",
            where=where,
            expected="a run in which this happens: " + ", ".join(missing),
            observed="raftkit cannot see whether it happened, so a pass would prove nothing",
            advice="send each entry with the named fields `term` and `command`, and a configuration as the command "
            '{"voters": [0, 1, 2], "learners": []}',
        )
    told = [describe_fact(name) for name in missing]
    return Failure(
        kind="Vacuous",
        summary="no check failed, but this never happened: " + "; ".join(told),
        where=where,
        expected="a run in which this happens: " + ", ".join(missing),
        observed="it did not happen, so a pass would prove nothing",
        advice="try other seeds; if it never happens, the implementation avoids the situation that this test needs",
    )


FOLLOWERS_FETCH = (
    "followers fetch entries in this design, but the test's faults assume that the leader sends them"
)
"""For a test whose faults are aimed at requests with entries, in a design that has none."""
NO_INSTALL_SNAPSHOT = (
    "snapshots travel in another RPC in this design, but the test's faults are aimed at InstallSnapshot"
)
ANSWERS_BY_CALLS = (
    "servers answer by calls of their own in this design, but the test's faults let only replies pass"
)
"""For a test that stops a server's calls and expects its answers."""


def not_applicable(failure: Failure, reason: str, variant: str = INFERRED) -> tuple[Verdict, Failure]:
    """Return the end of a test that does not fit a design, in place of what it would have been."""
    return Verdict.NOT_APPLICABLE, Failure(
        kind="NotApplicable",
        summary=reason,
        variant=variant,
        where=failure.where,
        expected=failure.expected,
        observed=failure.summary,
    )


def ruled_out(failure: Failure, fact: str) -> tuple[Verdict, Failure]:
    """Return the end of a test that checks for a situation which a sound design rules out."""
    reason = f"this design avoids the situation that the test is about: {describe_fact(fact)}"
    return not_applicable(failure, reason, variant="")


def no_snapshots(failure: Failure) -> Failure:
    """The end of a storm or scenario with snapshots, for an implementation without them."""
    return Failure(
        kind=NO_SNAPSHOTS,
        summary="this test needs snapshots, and the implementation has no method that takes them",
        where=failure.where,
        observed=failure.summary,
    )


def not_a_matter_of_safety(failure: Failure) -> Failure:
    """What ended a test in which only safety counts."""
    return Failure(
        kind="Vacuous",
        summary=f"no safety rule was broken, but the test ended early: {failure.kind}: {failure.summary}",
        where=failure.where,
        expected=failure.expected,
        observed=failure.observed,
        advice="a correct Raft can fail the checks of this test, so with `judged_by: safety` they do not count",
    )


def no_fault_effect(toothless: Sequence[tuple[int, str, str]], where: FailureLocation) -> Failure:
    """The failure of a run whose faults had no effect. Each fault is given by its line, kind and text."""
    line, kind, text = toothless[0]
    others = len(toothless) - 1
    more = f", and {others} more" if others else ""
    return Failure(
        kind="Vacuous",
        summary=f"no check failed, but a fault had no effect: {text}{more}",
        where=replace(where, line=line, step=""),
        expected="every fault has an effect: for example, a message is lost on a cut link, or a server crashes",
        observed="this fault had no effect, so a pass would prove nothing",
        advice=_ABOUT_A_POINT
        if kind == "crash"
        else "make the fault last longer, add steps during the fault, or choose other servers or links for it",
    )


def with_grown_list(failure: Failure, grown: Sequence[GrownList]) -> Failure:
    """The failure of a leader that commits too early, with the last list in its requests that has grown, if any."""
    own = [each for each in grown if each.server == failure.servers[0]]
    if not own:
        return failure
    last = own[-1]
    seen = (
        f"a list in its {last.method} to server {last.target} has grown from {last.sent} to {last.now} items "
        "since it was sent"
    )
    return replace(
        failure,
        observed=f"{failure.observed}; {seen}",
        evidence=Evidence(grown_entries=GrownEntries(last.target, last.sent, last.now)),
    )


def with_late_index(failure: Failure, late: LateIndex | None) -> Failure:
    """The failure of a server that left a gap, with what became of the missing index, if that is known."""
    if late is None:
        return failure
    fate = (
        f"did not come in the next {LATE_INDEX_NS // MS} ms"
        if late.delay_ns is None
        else f"came {late.delay_ns / MS:.2g} ms later"
    )
    observed = f"{failure.observed}; index {failure.index} {fate}"
    return replace(failure, observed=observed, evidence=Evidence(late_index=late))


def too_many_events(most: int) -> Failure:
    """The failure of a run with more events than its request allows."""
    return Failure(
        kind="TooManyEvents",
        summary=f"more than {most:,} events",
        expected=f"the test ends within {most:,} events",
        observed="it was still running",
    )


def out_of_memory(limit_bytes: int, where: FailureLocation) -> Failure:
    """An allocation of ours found nothing left, because the servers had taken everything."""
    limit = size_text(limit_bytes, gap=" ")
    return Failure(
        kind=MEMORY_LIMIT,
        summary=f"used far more than {limit} of memory (--memory-limit changes the limit)",
        where=where,
        expected=f"during a test, memory use grows by at most {limit}",
        observed="no memory was left",
        advice="look for unbounded growth: a log that is never trimmed, or threads that never end",
    )


def deadlock(chain: Sequence[StuckThread]) -> Failure:
    """Threads that wait forever, the first for the second and so on; the last may wait for itself."""
    if len(chain) > 1 and chain[-1].has_ended:
        return _never_released(chain[-1], chain[:-1])
    if len(chain) > 1 and chain[-1] == chain[-2]:
        return _taken_twice(chain[-1], chain[:-2])
    if (busy := next((thread for thread in chain if thread.is_in_put), None)) is not None:
        return _held_over_put(busy, chain)
    if chain[0].waits_for == "chan send":  # Go's own name of this state
        return (
            _sends_in_make(chain[0]) if chain[0].name == "Make" else _sends_during_snapshot(chain[0], chain)
        )
    first = chain[0]
    is_circle = chain[-1] in chain[:-1]
    waits = ", ".join(f"{one.name!r} waits for {other.name!r}" for one, other in pairwise(chain))
    asked = ", ".join(
        list(dict.fromkeys(repr(each.name) for each in chain if each.asked_ns >= 0))[:MOST_NAMED]
    )
    how = "wait for each other forever" if is_circle else "wait forever for a lock that is not released"
    failure = Failure(
        kind="Deadlock",
        summary=f"threads of server {first.server} {how}",
        variant="" if is_circle else "no circle",
        expected="a thread releases each lock that it takes, and holds no lock while it waits for another lock",
        observed=waits
        if is_circle
        else f"waiting threads: {len(set(chain))}" + (asked and f", among them {asked}"),
        servers=(first.server,),
    )
    return with_threads(failure, dict.fromkeys(chain))


def deadlock_with_service(chain: Sequence[StuckThread]) -> Failure:
    """The same on a key/value server. A lock that is held over a put counts only if it is part of the circle."""
    circle = chain[chain.index(chain[-1]) :]
    if busy := next((thread for thread in circle if thread.is_in_put), None):
        return replace(
            _held_over_put(busy, chain),
            variant=HELD_OVER_PUT,
            expected="no lock is held during put: the service may call the Raft before it takes the next message",
            observed="the service takes no message, because one of its threads waits for that lock",
        )
    return deadlock(circle if len(circle) > 1 and any(thread.is_in_put for thread in chain) else chain)


def _never_released(ended: StuckThread, behind: Sequence[StuckThread]) -> Failure:
    """A thread that ended with a lock, and those that wait for it."""
    place = f" in {frame.function}" if (frame := outermost_frame(ended.stack)) else ""
    if ended.ended_ns >= 0:
        ended = structs.replace(ended, waits_for=f"{ended.waits_for}, at t={seconds(ended.ended_ns)}")
    failure = Failure(
        kind="Deadlock",
        summary=f"server {ended.server} took a lock{place} and never released it",
        expected="a thread releases each lock that it takes, even if a function returns early or raises an exception",
        observed=f"{ended.name!r} has ended and still holds the lock; {behind[-1].name!r} waits for this lock",
        advice=f"release the lock before {ended.name!r} ends",
        servers=(ended.server,),
        evidence=Evidence(lock_left_ns=ended.ended_ns) if ended.ended_ns >= 0 else None,
    )
    return with_threads(failure, dict.fromkeys([ended, *reversed(behind)]))


def _held_over_put(thread: StuckThread, chain: Sequence[StuckThread]) -> Failure:
    """A thread that holds a lock while it hands something to the service, which needs that lock for its next step."""
    failure = Failure(
        kind="Deadlock",
        summary=f"server {thread.server} holds a lock while it waits in apply_ch.put()",
        expected="no lock is held during put: the service may call snapshot() before it takes the next message",
        observed="the service is in snapshot(), which waits for that lock",
        advice="release the lock before apply_ch.put",
        servers=(thread.server,),
    )
    return with_threads(failure, dict.fromkeys([thread, *chain]))


def _sends_in_make(make: StuckThread) -> Failure:
    """A Go lab's constructor that sends on a channel which nobody reads."""
    failure = Failure(
        kind="Deadlock",
        summary=f"Make of server {make.server} waits forever to send on a channel",
        variant="Make",
        expected="Make returns quickly: from 2021 on, the course's tester reads applyCh only after that",
        observed="Make has not returned",
        advice="send on applyCh in a goroutine that Make starts",
        servers=(make.server,),
    )
    return with_threads(failure, [make])


def _sends_during_snapshot(sender: StuckThread, chain: Sequence[StuckThread]) -> Failure:
    """A goroutine that sends to the service, whose Snapshot waits for a lock. Go does not say who holds it."""
    failure = Failure(
        kind="Deadlock",
        summary=f"server {sender.server} waits to send on a channel while Snapshot waits for a lock",
        variant="send",
        expected="no lock is held during applyCh <- msg: the service may call Snapshot before it takes the next "
        "message",
        observed=f"{sender.name!r} waits until the service takes its message, the service waits for Snapshot, and "
        "Snapshot waits for a lock",
        servers=(sender.server,),
    )
    return with_threads(failure, dict.fromkeys(chain))


_CALLED_TARGET = re.compile(r"\btarget\s*=\s*((?:\w+\.)*(\w+))\(.*\n.* in \2$", re.MULTILINE)
"""A line of source in a stack with ``target=f(``, and the frame of ``f`` directly below it."""


def _taken_twice(thread: StuckThread, behind: Sequence[StuckThread]) -> Failure:
    """A thread that waits for what it holds itself, and those that wait for it."""
    waiting = ", ".join(dict.fromkeys(repr(other.name) for other in behind))
    failure = Failure(
        kind="Deadlock",
        summary=f"thread {thread.name!r} of server {thread.server} waits for a lock that it already holds",
        expected="a thread that holds a threading.Lock releases it before it takes the same lock again",
        observed=f"{thread.name!r} waits for itself"
        + (f"; also waiting for {thread.name!r}: {waiting}" if waiting else ""),
        advice=f"{called[1]}(...) is called, not passed to the thread: write target={called[1]}, args=(...)"
        if (called := _CALLED_TARGET.search(thread.stack))
        else "release the lock before this line, or do not take it a second time",
        servers=(thread.server,),
    )
    return with_threads(failure, dict.fromkeys([thread, *behind]))


def interrupted(error: KeyboardInterrupt) -> Failure:
    """The implementation itself raised KeyboardInterrupt."""
    frames = [
        frame for frame in traceback.extract_tb(error.__traceback__) if not is_raftkit_file(frame.filename)
    ]
    return Failure(
        kind="KeyboardInterrupt",
        summary="the implementation raised KeyboardInterrupt, which ends any program",
        expected="no uncaught exception in the implementation's code",
        observed="a KeyboardInterrupt that does not come from Ctrl-C",
        advice="raise another exception, or end a thread with return",
        details="".join(traceback.format_list(frames)),
    )


def internal_error(error: Exception) -> Failure:
    """An exception of raftkit's own."""
    return Failure(
        kind=type(error).__name__,
        summary=f"raftkit itself failed: {error}",
        variant=str(error),
        expected="no exception inside raftkit",
        observed="this run proves nothing about the implementation",
        advice="this says nothing about your code: please report this message and the command that repeats the run",
        details=traceback.format_exc(),
    )


def with_threads(failure: Failure, threads: Iterable[StuckThread]) -> Failure:
    """Put into the failure's details what each thread waits for, and its stack. Equal stacks are listed once."""
    alike: dict[tuple[int, str, str], list[StuckThread]] = {}
    for thread in threads:
        place = _OF_ONE_GOROUTINE.sub("", thread.stack) or thread.name
        alike.setdefault((thread.server, thread.waits_for, place), []).append(thread)
    lines: list[str] = []
    thread_lines = []
    for first, *others in list(alike.values())[:MOST_THREADS]:
        notes = [f"this call began at t={seconds(first.asked_ns)}"] if first.asked_ns >= 0 else []
        notes += [f"{pluralize(len(others), 'more thread')} with this stack"] if others else []
        began = f" ({'; '.join(notes)})" if notes else ""
        thread_lines.append(len(lines))
        lines += (
            f"server {first.server}, thread {first.name!r} waits for {first.waits_for}{began}".splitlines()
        )
        lines.extend("    " + line for line in first.stack.splitlines())
    if len(alike) > MOST_THREADS:
        hidden = sum(map(len, list(alike.values())[MOST_THREADS:]))
        lines.append(f"and {hidden} more threads, not shown here")
    return replace(failure, details="\n".join(lines), thread_lines=tuple(thread_lines))
