"""Locks that are not released, and exceptions that the implementation hides."""

from collections.abc import Iterator
from dataclasses import replace
from typing import TypeVar

from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import ONCE_NS, STALL_NS, Finding, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Place
from raftkit.explain.watched.lines.program import mentions
from raftkit.explain.watched.records import NO_SITE, Caught, HeldLock
from raftkit.explain.watched.replay import living
from raftkit.model import seconds

EXPECTED = frozenset(
    {"Empty", "Full", "QueueEmpty", "QueueFull", "TimeoutError", "CancelledError", "StopIteration"}
)
"""Exceptions by which Python's library ends a wait or a loop."""
R = TypeVar("R")


def _records(history: History, kind: type[R]) -> Iterator[tuple[Place, R]]:
    lives = {(life.server, life.incarnation): life for life in history.lives}
    for position, turn, record in living(history.recording, history.events):
        if isinstance(record, kind):
            yield (
                Place(lives[turn.server, turn.incarnation], turn.thread, position, turn.at_ns, turn.line, ()),
                record,
            )


def held_locks(history: History) -> Iterator[Finding]:
    """A thread releases a lock for which others wait."""
    for end, lock in _records(history, HeldLock):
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
            text = f"{took}, and {history.recording.sites[lock.taken[0]].function} ended without releasing it{waiting}"
            yield Finding(
                Breach.LOCK_NOT_RELEASED,
                text,
                Taken(place, also=((lock.left,),) * (lock.left != NO_SITE)),
                delay,
            )
        else:
            text = f"{took}, and has held it for {seconds(held_ns)} while it waits{waiting}"
            step = Taken(place, also=(lock.now,))
            if mentions("^wait", history.recording.sites[lock.taken[0]].calls):  # which only takes it again
                step = Taken(replace(place, stack=lock.now), also=(lock.taken,), is_exact=True)
            yield Finding(Breach.LOCK_HELD, text, step, delay)


def swallowed_errors(history: History) -> Iterator[Finding]:
    """An exception that is caught again and again hides a step that was never taken."""
    caught: dict[tuple[int, str], list[tuple[Place, Caught]]] = {}
    for place, error in _records(history, Caught):
        if error.stack and error.type not in EXPECTED:
            caught.setdefault((error.stack[0], error.type), []).append((place, error))
    for same in caught.values():
        for place, error in same:
            text = (
                f"{place.who} caught {error.type} {place.when}, raised by one line {len(same)} times in this "
                f"run: {error.text}"
            )
            yield Finding(Breach.SWALLOWED_ERROR, text, Taken(replace(place, stack=error.stack)), ONCE_NS)
