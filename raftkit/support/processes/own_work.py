"""Tells a runner child's heartbeat that raftkit is doing something slow of its own, such as trimming its cache.

A test that stands still for some seconds fails as hung. That must not happen because a disk or a compiler is slow.
"""

import time
from collections.abc import Iterator
from contextlib import contextmanager

_running: list[None] = []
_ended_ns = 0


@contextmanager
def own_work() -> Iterator[None]:
    """Let all the time of a block count as progress. So the block must end by itself, or have its own time limit."""
    global _ended_ns
    _running.append(None)
    try:
        yield
    finally:
        _ended_ns = time.monotonic_ns()
        _running.pop()


def own_progress() -> int:
    """Return a number that grows while such a block runs."""
    return time.monotonic_ns() if _running else _ended_ns
