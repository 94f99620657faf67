"""Tracks the slow work that this process does between runs, so that a view can say why its count stands still.

A worker explains its failure before it returns the outcome, and a checked run of a Go lab first needs a second build.
Neither can reach the view, and a process makes only one batch at a time.
"""

from collections.abc import Iterator
from contextlib import contextmanager

EXPLAINING = "explaining a failure"
INSTRUMENTING = "building with instrumentation"

_under_way: list[str] = []
"""Appending to a list, removing from it and copying it are atomic, so threads need no lock."""


@contextmanager
def slow_work(description: str) -> Iterator[None]:
    """Note what the calling thread does until the block ends."""
    _under_way.append(description)
    try:
        yield
    finally:
        _under_way.remove(description)


def current_slow_work() -> str:
    """Return the description of the work that began first and has not ended, or nothing."""
    return next(iter(_under_way.copy()), "")
