"""This process: how many cores and open files it may use, and how a signal ends it."""

import os
import resource
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from raftkit.support.processes.cpu_quota import cpu_quota_cores


def cores() -> int:
    """Return how many cores this process can keep busy. In a container, a CPU quota can lower that number."""
    quota = cpu_quota_cores()
    return visible_cores() if quota is None else min(quota, visible_cores())


def visible_cores() -> int:
    """Return how many cores this process may run on, whatever its quota is."""
    if hasattr(os, "sched_getaffinity"):
        return len(os.sched_getaffinity(0))
    return os.cpu_count() or 1


def allow_open_files(count: int) -> None:
    """Raise the limit on open files to ``count`` if it is lower, as far as the system allows."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft != resource.RLIM_INFINITY and soft < count:
        with suppress(OSError, ValueError):
            allowed = count if hard == resource.RLIM_INFINITY else min(count, hard)
            resource.setrlimit(resource.RLIMIT_NOFILE, (allowed, hard))


@contextmanager
def interrupt_on_signals() -> Iterator[None]:
    """Treat SIGTERM and SIGHUP like Ctrl-C, so that results are kept and child processes end."""

    def interrupt(signum: int, frame: object) -> None:
        raise KeyboardInterrupt

    before = {number: signal.signal(number, interrupt) for number in (signal.SIGTERM, signal.SIGHUP)}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


@contextmanager
def defer_interrupt(on_interrupt: Callable[[], None]) -> Iterator[None]:
    """Call a function at the first interrupt, so that the caller can stop where its data is consistent.

    A second interrupt raises as usual, in case the caller is blocked. A signal that is ignored stays ignored.
    """
    numbers = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
    before = {number: handler for number in numbers if callable(handler := signal.getsignal(number))}

    def restore() -> None:
        for number, handler in before.items():
            signal.signal(number, handler)

    def interrupt(signum: int, frame: object) -> None:
        restore()
        on_interrupt()

    try:
        for number in before:
            signal.signal(number, interrupt)
        yield
    finally:
        restore()
