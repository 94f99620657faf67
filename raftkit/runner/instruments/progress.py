"""What the runner child's heartbeat thread reads of the running test."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from raftkit.support.processes.own_work import own_progress

_sources: list[Callable[[], int]] = [lambda: 0]  # nothing moves until a block says how to tell

harness: Callable[[], list[object]] = list
"""The objects from which all memory of the harness can be reached. The child resets it when a test has ended."""


def forget_run() -> None:
    """Let go of the run that has ended, so that its memory can be collected."""
    global harness
    harness = list  # a function that returns no objects


def progress() -> int:
    """Return a number that changes while the test moves; cheap, and safe at any moment."""
    return _sources[-1]() + own_progress()


@contextmanager
def reported_by(source: Callable[[], int]) -> Iterator[None]:
    """Take the progress from ``source`` while the block runs."""
    _sources.append(source)
    try:
        yield
    finally:
        _sources.pop()
