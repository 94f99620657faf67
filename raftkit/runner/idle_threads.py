"""What the threads of servers tell where something did not happen in time: all of them sleep on, or some have ended."""

import re
from collections.abc import Sequence

from msgspec import structs

from raftkit.model import MS, SECOND, seconds
from raftkit.paths import is_stdlib_file
from raftkit.runner.failures import threads_text
from raftkit.worlds import StuckThread

LONG_NS = 2 * SECOND
"""No election timeout is as long, where a new leader has to come within 5 s."""

ITS_TURN = "its turn"
"""What a thread waits for that has something to do, also if it was held up."""

WITH_SERVER_NS = 100 * MS
"""A constructor starts its threads within this time. Others may be calls, which end."""

_OUTERMOST = re.compile(r"\A(?P<file>\S.*):\d+ in (?P<function>\w+)$", re.MULTILINE)
"""The function that a thread runs. Of one that began in raftkit's adapter, only Python's own functions are shown."""


def idle_threads(threads: Sequence[StuckThread], alive: Sequence[int], now_ns: int) -> str:
    """Tell which thread of each server wakes up first, if none does for long; empty when one does soon.

    A server that has just answered the test tells nothing: it may sleep on.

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
        if any(thread.wakes_ns <= now_ns or thread.waits_for.startswith(ITS_TURN) for thread in sleeping):
            continue
        if not own or any(thread.asked_ns >= 0 or thread.has_ended for thread in own):
            return ""
        has_looked = True
        if sleeping:
            first.append(_first(sleeping))
    if not has_looked or any(thread.wakes_ns < now_ns + LONG_NS for thread in first):
        return ""
    return threads_text(first) or "no thread of a server sleeps or waits with a timeout"


def _first(sleeping: Sequence[StuckThread]) -> StuckThread:
    """The thread that wakes up first; coroutines share the first timer of their event loop, whosever it is."""
    wakes_ns = min(thread.wakes_ns for thread in sleeping)
    thread, *others = (thread for thread in sleeping if thread.wakes_ns == wakes_ns)
    if others:
        thread = structs.replace(thread, name="event loop", waits_for="its first timer", stack="")
    return structs.replace(thread, waits_for=f"{thread.waits_for}, until t={seconds(wakes_ns)} at the latest")


def missing_threads(threads: Sequence[StuckThread], alive: Sequence[int]) -> str:
    """Tell which functions run in a thread of every server but one, since it began; empty when there are none."""
    run: dict[int, set[str]] = {server: set() for server in alive}
    lasting: dict[int, set[str]] = {server: set() for server in alive}
    for server in alive:
        own = [
            thread for thread in threads if thread.server == server and thread.began_ns >= 0 > thread.asked_ns
        ]
        first_ns = min((thread.began_ns for thread in own), default=0)
        for thread in own:
            if (outermost := _OUTERMOST.match(thread.stack)) and not is_stdlib_file(outermost["file"]):
                run[server].add(outermost["function"])
                if thread.began_ns <= first_ns + WITH_SERVER_NS:
                    lasting[server].add(outermost["function"])
    lines = []
    for server, functions in run.items():
        others = [lasting[other] for other in alive if other != server]
        if len(others) > 1 and (missing := sorted(set.intersection(*others) - functions)):
            lines.append(
                f"server {server} has no thread in {' and '.join(missing)}, but all other servers have one"
            )
    return "\n".join(lines)
