"""A locked process as the judge sees it: its birth, and its end."""

import contextlib
import os
import select
import signal
import time
from typing import Any

from raftkit.errors import RaftkitError, RunFailed
from raftkit.model import Limits
from raftkit.support.processes import abnormal_exit
from raftkit.support.processes.crash_output import CrashOutput, read_crash_output
from raftkit.support.processes.frames import FrameReader
from raftkit.support.processes.own_work import own_work
from raftkit.worlds.sandbox._spawn_request import (
    Exited,
    FromKeeper,
    ProcessSpawned,
    SpawnFailed,
    SpawnRequest,
)
from raftkit.worlds.sandbox._watched_process import LISTEN_MS, MakeWatchdog, WatchedProcess
from raftkit.worlds.sandbox._zygote_client import Files, ZygoteClient, zygote_client

BIRTH_SECONDS = 600.0
"""The zygote first compiles the implementation, within the limits of ``_warm_up.py``, and the machine may be busy."""
KEEPER_SECONDS = 20.0
"""How long a child's birth or its end may take; the first waits for the zygote's imports."""


class LockedProcess(WatchedProcess):
    """One child, from its birth to its end.

    Args:
        order: What is to live in it.
        limits: What it may use; the watchdog judges it, the reports name it.
    """

    def __init__(
        self,
        order: SpawnRequest,
        limits: Limits,
        make_watchdog: MakeWatchdog,
        zygote: ZygoteClient | None = None,
        files: Files | None = None,
    ) -> None:
        self._order = order
        self._pipes = (zygote or zygote_client).spawn(order, files)
        self._words = FrameReader(FromKeeper)
        self._status: int | None = None
        self._remains: CrashOutput | None = None
        super().__init__(self._birth(), self._pipes.requests, self._pipes.answers, limits, make_watchdog)

    def end(self) -> CrashOutput:
        """End the child and everything that it has started; return what it left behind."""
        if self._remains is None:
            self._kill(signal.SIGKILL)
            self._wait_for_end(KEEPER_SECONDS)
            self._remains = self._read_remains()
            self._pipes.close()
        return self._remains

    def _gone(self) -> RunFailed:
        words = self.end()
        return abnormal_exit.died(self._status, words)

    def _read_remains(self) -> CrashOutput:
        return read_crash_output(self._pipes.faults, self._pipes.output, self._order.roots)

    def _wait_for_end(self, seconds: float) -> None:
        if self._status is None and isinstance(died := self._hear(seconds), Exited):
            self._status, self.cpu_seconds = died.status, died.cpu_seconds

    def _kill(self, number: int) -> None:
        if self._status is not None:
            return  # another process may have its number by now
        with contextlib.suppress(ProcessLookupError, PermissionError):
            if number == signal.SIGKILL and os.getpgid(self._pid) == self._pid:
                os.killpg(self._pid, number)
            os.kill(self._pid, number)

    # -- the keeper ----------------------------------------------------------

    def _birth(self) -> int:
        word = self._hear(BIRTH_SECONDS)
        if isinstance(word, ProcessSpawned):
            return word.pid
        self._pipes.close()
        why = word.why if isinstance(word, SpawnFailed) else "its parent process does not answer"
        raise RaftkitError(f"no process for the implementation could be made: {why}")

    @own_work()
    def _hear(self, seconds: float) -> Any:
        """The keeper's next word; None when it has none."""
        keeper = self._pipes.keeper
        waiting = select.poll()
        waiting.register(keeper, select.POLLIN)
        deadline = time.monotonic() + seconds
        word = self._words.next()
        while word is None and time.monotonic() < deadline:
            if waiting.poll(LISTEN_MS):
                data = os.read(keeper, 4096)
                if not data:
                    return None
                word = self._words.feed(data)
        return word
