"""Tests wait for a condition, and never for a time: any machine may stall for seconds."""

import time
from collections.abc import Callable, Iterable

import psutil

PATIENCE_SECONDS = 120.0
"""Only a test that fails waits so long."""


def wait_for(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, "it never happened"
        time.sleep(0.01)


def wait_until_ended(pids: Iterable[int]) -> None:
    for pid in pids:
        wait_for(lambda pid=pid: not is_alive(pid))


def is_alive(pid: int) -> bool:
    """A zombie has ended: in a container, an orphan may never be reaped."""
    try:
        return psutil.Process(pid).status() not in (psutil.STATUS_ZOMBIE, psutil.STATUS_DEAD)
    except psutil.NoSuchProcess:
        return False


def children(pid: int, *, recursive: bool = False) -> list[int]:
    return [child.pid for child in psutil.Process(pid).children(recursive)]
