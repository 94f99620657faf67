"""Keeps a runner and the processes of its servers on one core while a test runs.

In virtual time they take turns, thousands of times a second. Linux wakes each on an idle core, which costs about a
third of a test's processor time. A runner reserves its core with a lock, so that no two runners choose the same one.
Without a free core, and on other systems, the operating system decides as usual.
"""

import fcntl
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress

from raftkit.support.processes.stats import last_core

LOCKED = "/sys/devices/system/cpu/cpu{}"
"""A folder for each core that every user can lock, so raftkit needs no file of its own."""

_undo: ExitStack | None = None
_allowed: set[int] = set()
"""The cores that this thread had before it took one; empty while it has taken none."""


@contextmanager
def sharing_a_core() -> Iterator[None]:
    """Let :func:`join_core` take a core, until the outermost such block ends."""
    global _undo
    if _undo is not None or not hasattr(os, "sched_setaffinity"):
        yield
        return
    try:
        with ExitStack() as _undo:
            yield
    finally:
        leave_core()
        _allowed.clear()
        _undo = None


def join_core(pid: int) -> None:
    """Move a process to this thread's core. It must have started: Go counts the cores at its start, and tells a lab."""
    with suppress(OSError):
        if _undo is not None and (_allowed or _take_core(_undo)):
            for thread in os.listdir(f"/proc/{pid}/task"):
                os.sched_setaffinity(int(thread), os.sched_getaffinity(0))


def leave_core() -> None:
    """Use all cores again. A new process must call this, since it inherits the one core."""
    if _allowed:
        with suppress(OSError):
            os.sched_setaffinity(0, _allowed)


@contextmanager
def on_all_cores() -> Iterator[None]:
    """Leave the one core while the block runs, so that a process that it starts inherits all."""
    taken = os.sched_getaffinity(0) if _allowed else None
    leave_core()
    try:
        yield
    finally:
        if taken is not None:
            with suppress(OSError):
                os.sched_setaffinity(0, taken)


def _take_core(undo: ExitStack) -> bool:
    """Prefer the core that Linux has chosen: it also sees the runners of other containers, whose locks we do not."""
    allowed, here = os.sched_getaffinity(0), last_core(os.getpid())
    for core in sorted(allowed, key=lambda core: (core < here, core)) if len(allowed) > 1 else ():
        lock = os.open(LOCKED.format(core), os.O_RDONLY)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            os.sched_setaffinity(0, {core})
        except OSError:
            os.close(lock)
            continue
        undo.callback(os.close, lock)
        _allowed.update(allowed)
        return True
    return False
