"""Locks that are not released, and exceptions that the implementation hides."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import takewhile

import msgspec

from raftkit.course.syntax_tree import Form
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Place
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.recording.records import NO_SITE, Caught, HeldLock, Site
from raftkit.invariants.rule import rule
from raftkit.invariants.violation import ONCE_NS, STALL_NS, Flaw, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import seconds
from raftkit.support.text import pluralize

EXPECTED = frozenset(
    {"Empty", "Full", "QueueEmpty", "QueueFull", "TimeoutError", "CancelledError", "StopIteration"}
)
"""Exceptions by which Python's library ends a wait or a loop."""
_WAITS = "^(call|wait|acquire|get|join)"


@rule(holds_while_members_change=True)
def held_locks(history: History) -> Iterator[Violation]:
    """Yield the locks that are still held at the end of the run, while threads wait for them."""
    for end, lock in history.records_of(None, HeldLock):
        if not lock.taken:
            continue  # it was not taken by a statement of the implementation
        has_function_ended = not lock.now or (lock.left != NO_SITE and not _takes_it_back(history, lock))
        describe = _not_released if has_function_ended else _held_while_waiting
        # A library's lock has no name, and the name in `cond.Wait()` is not that of the lock.
        is_named = lock.name and not history.program.is_about(history.program.sites[lock.taken[0]], "^wait$")
        named = msgspec.structs.replace(lock, name=lock.name if is_named else "a lock")
        yield describe(history, named, _where_taken(end, lock))


def _takes_it_back(history: History, lock: HeldLock) -> bool:
    """Whether the function that took a lock had first given up its caller's. Then it rightly returns with the lock."""
    program = history.program
    statements = (
        program.sites[number] for number in program.functions[program.sites[lock.taken[0]].function]
    )
    first = next((site for site in statements if program.is_about(site, "^(r?(un)?lock|wait)$")), None)
    return first is not None and program.is_about(first, "^(r?unlock|wait)$")


def _where_taken(end: Place, lock: HeldLock) -> Place:
    """Return the place at which the thread took a lock that it holds at the end."""
    turns = (turn for _, turn in end.life.turns if turn.thread == end.thread)
    line = next((turn.line for turn in turns if turn.at_ns >= lock.taken_ns), end.line)
    return replace(end, at_ns=lock.taken_ns, line=line, stack=lock.taken)


def _delay_ns(history: History, taken: Place) -> int:
    """Return for how long a lock has been held; 0 if the run may simply have ended in a critical section."""
    held_ns = history.trace.end_ns - taken.at_ns
    return held_ns if held_ns > STALL_NS else 0


def _waiters_text(lock: HeldLock) -> str:
    return {0: "", 1: "; one thread waits for it"}.get(lock.waiters, f"; {lock.waiters} threads wait for it")


def _not_released(history: History, lock: HeldLock, taken: Place) -> Violation:
    """Describe a function that has ended with its lock held, and blame the ``return`` by which it did."""
    left = taken if lock.left == NO_SITE else replace(taken, stack=(lock.left, *lock.taken[1:]))
    function = history.program.sites[left.stack[0]].function  # not a helper that only takes the lock
    text = f"{taken.who} took {lock.name} {taken.when}, and {function} ended without releasing it{_waiters_text(lock)}"
    step = Taken(left, flaw=Flaw.EXACT, also=lock.taken[:1])
    return Violation(ViolationKind.LOCK_NOT_RELEASED, text, step, _delay_ns(history, taken))


def _spins_at(site: Site) -> bool:
    """Whether a thread that stands at a site is in a loop that never waits. raftkit pauses such a loop at its head."""
    # The head of `for !peer.Call(...) {}` or `while not done.wait()` may itself be the wait.
    return site.syntax.form is Form.LOOP and not mentions(_WAITS, site.calls) and not _receives(site)


def _receives(site: Site) -> bool:
    return any(node.form is Form.OPERATOR and node.name == "<-" for node in site.syntax.walk())


def _held_while_waiting(history: History, lock: HeldLock, taken: Place) -> Violation:
    """Describe a thread that waits with a lock held, perhaps for that very lock."""
    sites = history.program.sites
    locking, waiting = sites[lock.taken[0]], sites[lock.now[0]]
    # The call in the function that has the lock is the violation: what it calls may be right to wait.
    callees = tuple(takewhile(lambda number: sites[number].function != locking.function, lock.now))
    call = replace(taken, stack=lock.now[len(callees) :] or lock.now)
    step = Taken(call, flaw=Flaw.EXACT, also=(lock.taken[0], *callees[:1]))

    text, advice = f"{taken.who} took {lock.name} {taken.when}", None
    waits_for_same_lock = set(waiting.reads) & set(locking.reads) and history.program.is_about(
        waiting, "lock$"
    )
    held = seconds(history.trace.end_ns - taken.at_ns)
    if _spins_at(waiting):
        text += f", and has held it for {held} in a loop of {waiting.function} that does not end"
        advice = (
            f"check the loop's condition. If another thread must change it, release {lock.name} in the loop"
        )
    elif waits_for_same_lock:
        text += f" in {locking.function}, and waits in {waiting.function} to take it again"
        advice = f"a thread must not take {lock.name} while it still holds it"
    else:
        text += f", and has held it for {held} while it waits in {waiting.function}"
    return Violation(
        ViolationKind.LOCK_HELD, text + _waiters_text(lock), step, _delay_ns(history, taken), advice=advice
    )


@rule(holds_while_members_change=True)
def swallowed_errors(history: History) -> Iterator[Violation]:
    """Yield the exceptions that were caught. ``blame.py`` decides whether a failure depends on one."""
    caught: dict[tuple[int, str], list[tuple[Place, Caught]]] = {}
    for place, error in history.records_of(None, Caught):
        if error.stack and error.type not in EXPECTED:
            caught.setdefault((error.stack[0], error.type), []).append((place, error))
    for same in caught.values():
        for place, error in same:
            site = history.program.sites[error.stack[0]]
            text = (
                f"{place.who} caught {error.type} {place.when}, raised by {site.file}:{site.line} "
                f"{pluralize(len(same), 'time')} in this run: {error.text}"
            )
            step = Taken(replace(place, stack=error.stack), flaw=Flaw.CRASH)
            yield Violation(ViolationKind.SWALLOWED_ERROR, text, step, ONCE_NS)
