"""Marks raftkit's own work in a runner child, so that it counts against none of the implementation's limits.

A test that stands still for some seconds fails as hung. That must not happen because a disk or a compiler is slow. And
a Python implementation shares its process with raftkit, which compiles it there, and runs it for purposes of its own.
"""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from enum import Enum
from typing import Protocol


class Activity(Enum):
    """Whose work a process is doing."""

    TEST = "test"
    SIDE_RUN = "side run"
    """The implementation's code runs, and so may hang. But raftkit has asked for it, and not the test."""
    PREPARATION = "preparation"
    """None of the implementation's code runs."""


class UseMeter(Protocol):
    """Divides the processor time and memory of a process between raftkit and the implementation."""

    def switch_to(self, activity: Activity) -> None:
        """Note that another activity begins."""

    def drop_try(self) -> None:
        """Count all that has been used so far as raftkit's."""


_running: list[Activity] = []
_ended_ns = 0
_meter: UseMeter | None = None


@contextmanager
def metered_by(meter: UseMeter) -> Iterator[None]:
    """Report the marks to a meter while the block runs."""
    global _meter
    _meter = meter
    try:
        yield
    finally:
        _meter = None


@contextmanager
def own_work() -> Iterator[None]:
    """Mark a block as preparation. All its time counts as progress, so it must not wait without a time limit."""
    global _ended_ns
    with _doing(Activity.PREPARATION):
        try:
            yield
        finally:
            _ended_ns = time.monotonic_ns()


@contextmanager
def side_run() -> Iterator[None]:
    """Mark a block that runs the implementation beside the test, as when raftkit learns the names in its messages."""
    with _doing(Activity.SIDE_RUN):
        yield


def drop_try() -> None:
    """Say that the test begins again, with its limits unused."""
    if _meter is not None:
        _meter.drop_try()


def own_progress() -> int:
    """Return a number that grows during a preparation."""
    return time.monotonic_ns() if Activity.PREPARATION in _running else _ended_ns


@contextmanager
def _doing(activity: Activity) -> Iterator[None]:
    _running.append(activity)
    try:
        _report_activity()
        yield
    finally:
        _running.pop()
        _report_activity()


def _report_activity() -> None:
    if _meter is not None:
        _meter.switch_to(_running[-1] if _running else Activity.TEST)
