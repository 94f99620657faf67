"""The lock of a logger. It draws no pause and no serial number, is no pause site, and orders nothing for ``--race``."""

from sys import _getframe
from typing import Any

from raftkit.simulator._kernel import TIMED_OUT, Kernel, Task
from raftkit.simulator.stdlib._locks import BaseLock, timeout_ns


class LogLock(BaseLock):
    """A thread waits for it only if its owner waits for something else, as for the Raft's lock in a ``__repr__``."""

    name = "a logger's lock"

    def __init__(self, kernel: Kernel, *, reentrant: bool) -> None:
        self._kernel = kernel
        self._count = 0
        self.reentrant = reentrant
        self.owner = None
        self.place = None
        self.waiters = []

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """As in ``threading``."""
        task = self._kernel.current
        if self._count and self.reentrant and self.owner is task:
            self._count += 1
            return True
        while self._count:
            if not blocking or task is None or not self._wait(task, timeout):
                return False
        frame = _getframe(1)
        self.place = (frame.f_code, frame.f_lasti)
        self.owner = task
        self._count = 1
        if task is not None and task.strand is not None:
            task.strand.log_locks += 1
        return True

    __enter__ = acquire

    def _wait(self, task: Task, timeout: float) -> bool:
        self.waiters.append(task)
        try:
            return self._kernel.park(self, None if timeout < 0 else timeout_ns(timeout)) is not TIMED_OUT
        finally:
            self.waiters.remove(task)

    def release(self) -> None:
        """As in ``threading``."""
        if not self._count:
            raise RuntimeError("release unlocked lock")
        self._count -= 1
        if self._count:
            return
        if self.owner is not None and self.owner.strand is not None:
            self.owner.strand.log_locks -= 1
        self.owner = None
        for waiter in self.waiters:
            self._kernel.wake(waiter)

    def __exit__(self, *_: object) -> None:
        self.release()

    def locked(self) -> bool:
        """As in ``threading``."""
        return self._count > 0

    def _is_owned(self) -> bool:
        """A Condition asks this."""
        return self.locked() and (not self.reentrant or self.owner is self._kernel.current)

    def __reduce_ex__(self, protocol: Any) -> Any:
        raise TypeError("cannot pickle '_thread.lock' object")
