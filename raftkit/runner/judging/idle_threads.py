"""What the threads of servers tell where something did not happen in time: all of them sleep on, or some have ended."""

from collections.abc import Sequence
from dataclasses import replace

from msgspec import structs

from raftkit.model import MS, SECOND, Failure, seconds
from raftkit.model.evidence import EndedThreads, Evidence, IdleServers
from raftkit.model.stack_text import outermost_frame
from raftkit.runner.judging.failures import with_threads
from raftkit.support.paths import is_stdlib_file
from raftkit.worlds import StuckThread

LONG_NS = 2 * SECOND
"""No election timeout is as long, where a new leader has to come within 5 s."""

WITH_SERVER_NS = 100 * MS
"""A constructor starts its threads within this time. Others may be calls, which end."""


def with_idle_threads(
    failure: Failure,
    threads: Sequence[StuckThread],
    alive: Sequence[int],
    now_ns: int,
    *,
    knows_timers: bool = True,
) -> Failure:
    """Add to a failure that all threads sleep on, and that threads of one server have ended, where that is so.

    Only a world that ``knows_timers`` says when threads wake up. Go's stacks do not show it.
    """
    lines, idle = [], None
    if knows_timers and (first := _first_to_wake(threads, alive, now_ns)) is not None:
        failure = with_threads(failure, first)
        lines.append(failure.details or "no thread of a server sleeps or waits with a timeout")
        idle = IdleServers(min((thread.wakes_ns for thread in first), default=None))
    ended = _ended_threads(threads, alive)
    lines += [
        f"server {each.server} has no thread in {' and '.join(each.functions)}, but all other servers have one"
        for each in ended
    ]
    if not lines:
        return failure
    evidence = Evidence(idle_servers=idle, ended_threads=ended[0] if ended else None)
    return replace(failure, details="\n".join(lines), evidence=evidence)


def _first_to_wake(
    threads: Sequence[StuckThread], alive: Sequence[int], now_ns: int
) -> list[StuckThread] | None:
    """The thread of each server that wakes up first, if none does for long; None if one does soon.

    A server that has just answered the test is left out: it may sleep on.

    Args:
        threads: Those of all servers.
        alive: Servers that run.
        now_ns: The moment of the failure.
    """
    first: list[StuckThread] = []  # by server
    has_looked = False
    for server in alive:
        own = [thread for thread in threads if thread.server == server]
        sleeping = [thread for thread in own if thread.wakes_ns >= 0]
        if any(thread.wakes_ns <= now_ns or thread.is_ready for thread in sleeping):
            continue
        if not own or any(thread.asked_ns >= 0 or thread.has_ended for thread in own):
            return None
        has_looked = True
        if sleeping:
            first.append(_first(sleeping))
    if not has_looked or any(thread.wakes_ns < now_ns + LONG_NS for thread in first):
        return None
    return first


def _first(sleeping: Sequence[StuckThread]) -> StuckThread:
    """The thread that wakes up first; coroutines share the first timer of their event loop, whosever it is."""
    wakes_ns = min(thread.wakes_ns for thread in sleeping)
    thread, *others = (thread for thread in sleeping if thread.wakes_ns == wakes_ns)
    if others:
        thread = structs.replace(thread, name="event loop", waits_for="its first timer", stack="")
    return structs.replace(thread, waits_for=f"{thread.waits_for}, until t={seconds(wakes_ns)} at the latest")


def _ended_threads(threads: Sequence[StuckThread], alive: Sequence[int]) -> list[EndedThreads]:
    """The functions that run in a thread of every server but one, since it began."""
    run: dict[int, set[str]] = {server: set() for server in alive}
    lasting: dict[int, set[str]] = {server: set() for server in alive}
    for server in alive:
        own = [
            thread for thread in threads if thread.server == server and thread.began_ns >= 0 > thread.asked_ns
        ]
        first_ns = min((thread.began_ns for thread in own), default=0)
        for thread in own:
            # Of a thread that began in raftkit's adapter, the stack shows only Python's own functions.
            frame = outermost_frame(thread.stack)
            if frame and frame.function.isidentifier() and not is_stdlib_file(frame.file):
                run[server].add(frame.function)
                if thread.began_ns <= first_ns + WITH_SERVER_NS:
                    lasting[server].add(frame.function)
    ended = []
    for server, functions in run.items():
        others = [lasting[other] for other in alive if other != server]
        if len(others) > 1 and (missing := sorted(set.intersection(*others) - functions)):
            ended.append(EndedThreads(server, tuple(missing)))
    return ended
