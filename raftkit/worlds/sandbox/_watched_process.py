"""A process of an untrusted program behind two pipes of bytes, supervised by a watchdog.

Subclasses decide which process it is, how it starts and ends, and what the bytes mean.
"""

import os
import select
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import Any, Protocol

from raftkit.errors import RunFailed
from raftkit.model import Limits
from raftkit.support.processes import abnormal_exit
from raftkit.support.processes.crash_output import CrashOutput
from raftkit.support.processes.frames import READ_BYTES
from raftkit.support.processes.stats import ProcessSample, sample_of

LISTEN_MS = 100
"""How long to wait for an answer before looking at the child from outside."""


class ChildWatchdog(Protocol):
    """Decides when to stop waiting for a child."""

    others_bytes: int
    """By how much the other processes of the child's test have grown."""

    def beat(self, now: float, sample: Any) -> None:
        """Note that it moves."""
        ...

    def look(self, now: float, sample: Any) -> Any:
        """The limit that strikes now, an enum whose value is idle, cpu, memory or starved; or None."""
        ...


MakeWatchdog = Callable[[float, ProcessSample | None], ChildWatchdog]


class WatchedProcess(ABC):
    """One child, from the moment that it can be spoken to.

    Args:
        requests: Where it reads, a descriptor that does not block.
        answers: Where it writes, a descriptor that does not block.
        limits: What it may use; the watchdog judges it, the reports name it.

    Attributes:
        cpu_seconds: Of all its life; known once it has ended.
        progress: Grows while it answers, and while the watchdog looks at it.
    """

    def __init__(
        self, pid: int, requests: int, answers: int, limits: Limits, make_watchdog: MakeWatchdog
    ) -> None:
        self._pid = pid
        self._requests = requests
        self._answers_fd = answers
        self._limits = limits
        self._poll = select.poll()
        self._poll.register(answers, select.POLLIN)
        self.cpu_seconds = 0.0
        self.progress = 0
        self._beaten = time.monotonic()
        self._first = self._beat_sample = sample_of(pid) or ProcessSample()
        self._watch = make_watchdog(self._beaten, self._first)

    @abstractmethod
    def end(self) -> CrashOutput:
        """End the child and everything that it has started; return what it left behind."""

    @abstractmethod
    def _gone(self) -> RunFailed:
        """It has closed its pipe: end it, and say how it ended."""

    def _dump(self) -> None:  # noqa: B027 — most cannot
        """Have it write down its stacks, if it can."""

    def _ended_by(self, strike: str, grown_bytes: int) -> RunFailed:
        """A limit has struck, and its stacks are written down: end it, and say so."""
        return abnormal_exit.struck(strike, self._limits, grown_bytes, self.end())

    # -- the conversation ----------------------------------------------------

    def _begin(self) -> None:
        """Begin a new request; the process has answered all earlier ones."""
        self.progress += 1
        if time.monotonic() - self._beaten > LISTEN_MS / 1000:
            self._moved()

    def _write(self, data: bytes | bytearray) -> None:
        rest: bytes | bytearray | memoryview = data
        while rest:
            try:
                if (written := os.write(self._requests, rest)) == len(rest):
                    return
                rest = memoryview(rest)[written:]
            except BlockingIOError:
                waiting = select.poll()
                waiting.register(self._requests, select.POLLOUT)
                if not waiting.poll(LISTEN_MS):
                    self._look()
            except BrokenPipeError:
                raise self._gone() from None

    def _read_bytes(self) -> bytes:
        """Wait for what it writes next."""
        while not self._poll.poll(LISTEN_MS):
            self._look()
        if data := os.read(self._answers_fd, READ_BYTES):
            return data
        raise self._gone()

    # -- limits --------------------------------------------------------------

    def _look(self) -> None:
        """Look at the child from outside."""
        self.progress += 1
        strike = self._watch.look(time.monotonic(), sample_of(self._pid))
        if strike is not None:
            raise self._struck(str(strike.value))

    def _moved(self) -> None:
        """It has answered since the last look."""
        now, sample = time.monotonic(), sample_of(self._pid) or ProcessSample()
        self._watch.beat(now, sample)
        self._beaten, self._beat_sample = now, sample
        self._look()

    def _struck(self, strike: str) -> RunFailed:
        sample = sample_of(self._pid) or ProcessSample()
        grown = sample.resident_bytes - self._first.resident_bytes + self._watch.others_bytes
        self._dump()
        return self._ended_by(strike, grown)
