"""What explaining one failure may cost. Past these limits the verdict stands, and the report says what it left out."""

import os
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TypeVar

from raftkit.model import SECOND, Limits
from raftkit.support.option_values import size_text
from raftkit.support.processes.stats import own_resident_bytes

EXPLAINING_LIMITS = Limits(cpu_seconds=120.0, memory_bytes=2 << 30)
"""For one search that the user has not asked for. The longest tests of the course need about a quarter of that time."""
LONGEST_TRACE_BYTES = 128 << 20
"""Almost a million events. In memory they take about six times as much."""
MOST_FIELD_EVENTS = 20_000
"""The fields of a run are checked up to this event. A violation recurs, so the rest of a long run adds little."""
MOST_FIELD_CALLS = MOST_FIELD_EVENTS // 4
"""The same in a lab's own test. The run that explains a step has more events than its check, but no more calls."""
AFTER_STEP_NS = (SECOND, 10 * SECOND)
"""How long the run that explains a violation goes on after it. Only the reply shows that a vote was granted, and only
later messages may show which field is the log. If neither time is enough, the run goes on."""
LOOK_SECONDS = 0.2

_Found = TypeVar("_Found")
_searches: set[int] = set()
"""The threads that are in ``within_limits``."""


class PastLimits(BaseException):
    """A search was given up. Like Ctrl-C it may come at any statement, so ``except Exception`` must not catch it."""


def limits_text(limits: Limits) -> str:
    """Return ``120 s of processor time or 2 GiB of memory``."""
    return (
        f"{limits.cpu_seconds:g} s of processor time or {size_text(limits.memory_bytes, gap=' ')} of memory"
    )


def is_too_long(trace: str | Path) -> bool:
    """Whether a trace is too long to be explained or drawn. Log lines have as much room again as the other events."""
    with suppress(OSError):
        size = os.path.getsize(trace)
        if size <= LONGEST_TRACE_BYTES:
            return False
        if size > 2 * LONGEST_TRACE_BYTES:
            return True
        with open(trace, "rb") as file:
            log_bytes = sum(len(line) for line in file if line.startswith(b'{"event":"logged"'))
        return size - log_bytes > LONGEST_TRACE_BYTES
    return False


def too_long_note() -> str:
    """Say what the report of such a trace leaves out."""
    most = size_text(LONGEST_TRACE_BYTES, gap=" ")
    return f"raftkit shows no cause, line or timeline, because the trace has more than {most}; `raftkit logs` reads it"


def within_limits(search: Callable[[], _Found], limits: Limits) -> _Found:
    """Run a search in this thread. This is for the command's own process; a runner child has its watchdog.

    Threads share their memory, so the process may grow by the limit for each search that runs at the same time.

    Raises:
        PastLimits: The search has used up its processor time or its memory.
    """
    thread, is_over, ending = threading.get_ident(), threading.Event(), threading.Lock()
    clock = _cpu_clock(thread)
    cpu_before, bytes_before = clock(), own_resident_bytes()

    def watch() -> None:
        searches = 1
        while not is_over.wait(LOOK_SECONDS):
            searches = max(searches, len(_searches))
            is_large = own_resident_bytes() - bytes_before > searches * limits.memory_bytes
            with ending:
                if not is_over.is_set() and (is_large or clock() - cpu_before > limits.cpu_seconds):
                    _searches.discard(thread)
                    _interrupt(thread)
                    return

    _searches.add(thread)
    watcher = threading.Thread(target=watch, name="limits of a search", daemon=True)
    watcher.start()
    try:
        return search()
    finally:
        with ending:
            is_over.set()
        _searches.discard(thread)
        watcher.join()


def _cpu_clock(thread: int) -> Callable[[], float]:
    """On macOS, Python has no clock for another thread, so the whole process counts."""
    if hasattr(time, "pthread_getcpuclockid"):
        return partial(time.clock_gettime, time.pthread_getcpuclockid(thread))
    return time.process_time


def _interrupt(thread: int) -> None:
    """Raise ``PastLimits`` in a thread. A signal would reach only the main one."""
    import ctypes  # slow to import

    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(PastLimits))
