"""Locks that are not released, and exceptions that the implementation hides."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import ONCE_NS, STALL_NS, Finding, Flaw, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Place
from raftkit.explain.watched.records import NO_SITE, Caught, HeldLock
from raftkit.model import seconds

EXPECTED = frozenset(
    {"Empty", "Full", "QueueEmpty", "QueueFull", "TimeoutError", "CancelledError", "StopIteration"}
)
"""Exceptions by which Python's library ends a wait or a loop."""


def held_locks(history: History) -> Iterator[Finding]:
    """A thread releases a lock for which others wait."""
    for end, lock in history.records_of(None, HeldLock):
        if not lock.taken:
            continue
        turns = [(position, turn) for position, turn in end.life.turns if turn.thread == end.thread]
        line = next((turn.line for _, turn in turns if turn.at_ns >= lock.taken_ns), end.line)
        place, held_ns = (
            replace(end, at_ns=lock.taken_ns, line=line, stack=lock.taken),
            end.life.end_ns - lock.taken_ns,
        )
        took, delay = f"{place.who} took {lock.name} {place.when}", held_ns if held_ns > STALL_NS else 0
        waiting = {0: "", 1: "; one thread waits for it"}.get(
            lock.waiters, f"; {lock.waiters} threads wait for it"
        )
        if lock.left != NO_SITE or not lock.now:
            function = history.recording.sites[lock.taken[0]].function
            left = place if lock.left == NO_SITE else replace(place, stack=(lock.left, *lock.taken[1:]))
            step = Taken(left, flaw=Flaw.EXACT, also=lock.taken[:1])
            text = f"{took}, and {function} ended without releasing it{waiting}"
            yield Finding(Breach.LOCK_NOT_RELEASED, text, step, delay)
            continue
        # The call in the function that has the lock is the wrong step: what it calls may be right to wait.
        holder = history.recording.sites[lock.taken[0]].function
        functions = [history.recording.sites[number].function for number in lock.now]
        inside = lock.now[: functions.index(holder)] if holder in functions else lock.now
        stack = lock.now[len(inside) :] or lock.now
        step = Taken(replace(place, stack=stack), flaw=Flaw.EXACT, also=(*lock.taken[:1], *inside[:1]))
        advice = None
        waits = history.recording.sites[lock.now[0]]
        if set(waits.reads) & set(history.recording.sites[lock.taken[0]].reads) and history.program.is_about(
            waits, "lock$"
        ):
            text = f"{took} in {holder}, and waits in {waits.function} to take it again{waiting}"
            advice = f"take {lock.name} only once: release it before this line, or call a function that does not lock"
        else:
            text = (
                f"{took}, and has held it for {seconds(held_ns)} while it waits in {waits.function}{waiting}"
            )
        yield Finding(Breach.LOCK_HELD, text, step, delay, advice=advice)


def swallowed_errors(history: History) -> Iterator[Finding]:
    """An exception that is caught again and again hides a step that was never taken."""
    caught: dict[tuple[int, str], list[tuple[Place, Caught]]] = {}
    for place, error in history.records_of(None, Caught):
        if error.stack and error.type not in EXPECTED:
            caught.setdefault((error.stack[0], error.type), []).append((place, error))
    for same in caught.values():
        for place, error in same:
            text = (
                f"{place.who} caught {error.type} {place.when}, raised by one line {len(same)} times in this "
                f"run: {error.text}"
            )
            yield Finding(
                Breach.SWALLOWED_ERROR,
                text,
                Taken(replace(place, stack=error.stack), flaw=Flaw.CRASH),
                ONCE_NS,
            )
