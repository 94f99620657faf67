"""The judge's side of the zygote: started once, asked for one process a world, which two pipes tie to the judge.

It also has each locked process as the judge sees it, from its birth to its end.
"""

import atexit
import contextlib
import os
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import IO, Any

import msgspec

from raftkit.errors import NoIsolation, RaftkitError, RunFailed
from raftkit.model import Limits
from raftkit.support.processes import abnormal_exit
from raftkit.support.processes.crash_output import CrashOutput, read_crash_output
from raftkit.support.processes.frames import HEAD_BYTES, FrameReader, encode
from raftkit.support.processes.group import wait_for_end
from raftkit.support.processes.one_core import leave_core
from raftkit.support.processes.own_work import own_work
from raftkit.worlds.sandbox import _linux
from raftkit.worlds.sandbox._chroot import ROOTS
from raftkit.worlds.sandbox._isolation_trial import probe_isolation
from raftkit.worlds.sandbox._spawn_request import (
    Exited,
    FromKeeper,
    ProcessSpawned,
    SpawnFailed,
    SpawnRequest,
)
from raftkit.worlds.sandbox._watched_process import LISTEN_MS, MakeWatchdog, WatchedProcess
from raftkit.worlds.sandbox.isolation import Isolation, Level

ZYGOTE = "raftkit.worlds.sandbox.zygote"
START_SECONDS = 60.0
"""How long the zygote may take to start: far above what the slowest machine needs."""
GOODBYE_SECONDS = 0.5
_KEPT = ("HOME", "LANG", "LC_ALL", "LC_CTYPE", "PATH", "PYTHONHASHSEED", "PYTHONPATH", "TZ")
"""The environment variables that reach the implementation; the others may hold secrets."""
Files = tuple[IO[bytes], IO[bytes]]
"""The caller's own files for faults and for output."""
BIRTH_SECONDS = 600.0
"""The zygote first compiles the implementation, within the limits of ``_warm_up.py``, and the machine may be busy."""
KEEPER_SECONDS = 20.0
"""How long a child's birth or its end may take; the first waits for the zygote's imports."""


class Pipes:
    """Both ends, until ``close_theirs``.

    Attributes:
        requests: Where the judge writes.
        answers: Where the world's process writes.
        keeper: Where the keeper reports the start and the end of that process.
        faults: The file for Python's fault handler.
        output: The file for whatever it prints past Python's own streams.
        theirs: The other ends: requests, answers, keeper, faults, output.
    """

    def __init__(self, files: Files | None = None) -> None:
        requests, self.requests = os.pipe()
        self.answers, answers = os.pipe()
        self.keeper, keeper = os.pipe()
        self.faults, self.output = map(_file, files or (None, None))
        self.theirs = [requests, answers, keeper, self.faults.fileno(), self.output.fileno()]
        for descriptor in (self.requests, self.answers, self.keeper):
            os.set_blocking(descriptor, False)

    def close_theirs(self) -> None:
        """Close what the child has by now."""
        for descriptor in self.theirs[:3]:
            os.close(descriptor)
        self.theirs = []

    def close(self) -> None:
        """Close everything."""
        if self.theirs:
            self.close_theirs()
        for descriptor in (self.requests, self.answers, self.keeper):
            with contextlib.suppress(OSError):
                os.close(descriptor)
        self.faults.close()
        self.output.close()


def _has_one_thread() -> bool:
    """Ask the kernel: ``threading`` does not know all threads, such as that of a worker of pytest-xdist."""
    try:
        return len(os.listdir("/proc/self/task")) == 1
    except OSError:
        return False


def _file(given: IO[bytes] | None) -> IO[bytes]:
    return os.fdopen(os.dup(given.fileno()), "r+b", 0) if given else tempfile.TemporaryFile(buffering=0)


class ZygoteClient:
    """Keeps one zygote, and replaces it when it has died.

    Args:
        at_most: The strongest isolation to try.
        module: The zygote's main module.
    """

    def __init__(self, at_most: Level = Level.SEALED, module: str = ZYGOTE) -> None:
        self._module = module
        self._spawning = threading.Lock()
        self._at_most = at_most
        self._isolation: Isolation | None = None
        self._zygote: subprocess.Popen[bytes] | None = None
        self._socket: socket.socket | None = None

    def spawn(self, order: SpawnRequest, files: Files | None = None) -> Pipes:
        """Have a process made; what comes out of its keeper says how that went.

        Raises:
            NoIsolation: Isolation does not hold here.
            RaftkitError: No zygote can be started.
        """
        with self._spawning:
            for _ in range(2):
                pipes = Pipes(files)
                try:
                    self._send(order, pipes)
                    return pipes
                except OSError as error:
                    pipes.close()
                    self.close()
                    trouble = error
                except NoIsolation:
                    pipes.close()
                    raise
        raise RaftkitError(f"no process for the implementation can be started: {trouble}")

    def start(self) -> None:
        """Start the zygote, unless it runs."""
        if self._zygote is not None and self._zygote.poll() is None:
            return
        self.close()
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_STREAM)
        with theirs:
            self._zygote = subprocess.Popen(
                [sys.executable, "-P", "-m", self._module, str(theirs.fileno()), self._at_most.value],
                stdin=subprocess.DEVNULL,
                pass_fds=(theirs.fileno(),),
                preexec_fn=leave_core,
                env={"PYTHONHASHSEED": "0"}
                | {name: os.environ[name] for name in (*_KEPT, ROOTS) if name in os.environ},
            )
        self._socket = ours

    def isolation(self, *, starts: bool = False) -> Isolation:
        """What this machine offers. Unless it ``starts`` the zygote, which is slow, this process tries if it can fork.

        Raises:
            OSError: The process that tries has died.
        """
        if not _linux.IS_KNOWN:
            reason = f"raftkit has no sandbox for {sys.platform} {_linux.MACHINE}"
            return Isolation(Level.LIMITED, False, (reason,))
        if self._zygote is None and not starts and _has_one_thread():
            return probe_isolation(self._at_most)
        self.start()
        if self._isolation is None:
            assert self._socket is not None
            self._wait(self._socket)
            head = self._socket.recv(4, socket.MSG_WAITALL)
            body = self._socket.recv(int.from_bytes(head, "little"), socket.MSG_WAITALL)
            if not body:
                raise ChildProcessError("the helper process for isolation ended before it was ready")
            self._isolation = msgspec.msgpack.decode(body, type=Isolation)
        return self._isolation

    @own_work()
    def _wait(self, answer: socket.socket) -> None:
        """Wait for the zygote's first word; it imports a good deal, on a machine that may be busy."""
        answering = select.poll()
        answering.register(answer, select.POLLIN)
        if not answering.poll(START_SECONDS * 1000):
            raise TimeoutError(
                f"the process that starts isolated processes did not answer for {START_SECONDS:g} s"
            )

    def close(self) -> None:
        """End the zygote: its keepers end with it, and their worlds."""
        if self._socket is not None:
            self._socket.close()
        if self._zygote is not None:
            if self._isolation is not None:  # it is ready, so it sees the closed socket at once
                wait_for_end(self._zygote.pid, GOODBYE_SECONDS)
            self._zygote.kill()
            self._zygote.wait()
        self._zygote = self._socket = self._isolation = None

    def forget(self) -> None:
        """In a fork: leave the zygote to the parent, so that this process starts its own."""
        if self._socket is not None:
            self._socket.close()
        if self._zygote is not None:
            self._zygote.returncode = 0  # else Python warns of a child that was never waited for
        self._zygote = self._socket = self._isolation = None

    def _send(self, order: SpawnRequest, pipes: Pipes) -> None:
        self.isolation(
            starts=True
        ).require()  # every isolated process begins here, so no caller can forget it
        assert self._socket is not None
        data = encode(order)
        socket.send_fds(self._socket, [data[:HEAD_BYTES]], pipes.theirs)
        self._socket.sendall(data[HEAD_BYTES:])
        pipes.close_theirs()


zygote_client = ZygoteClient()
"""This process's own."""
_others: dict[str, ZygoteClient] = {}


def zygote_for(module: str) -> ZygoteClient:
    """Return this process's client for a zygote with another main module."""
    return _others.setdefault(module, ZygoteClient(module=module))


@atexit.register
def close_zygote() -> None:
    """End the zygotes that run."""
    for client in (zygote_client, *_others.values()):
        client.close()


def _forget_zygotes() -> None:
    for client in (zygote_client, *_others.values()):
        client.forget()


if hasattr(os, "fork"):
    # A command lets Go list an isolated lab's files before it forks its runners.
    os.register_at_fork(after_in_child=_forget_zygotes)


@contextlib.contextmanager
def allowing_chroot() -> Iterator[None]:
    """During the block, this process and its children may use the level *chrooted*; see ``_chroot.py``."""
    with tempfile.TemporaryDirectory(prefix="raftkit-roots-", ignore_cleanup_errors=True) as folder:
        close_zygote()  # it has chosen its level
        os.environ[ROOTS] = os.path.realpath(folder)
        try:
            yield
        finally:
            del os.environ[ROOTS]
            close_zygote()


def isolation_here(zygote: ZygoteClient | None = None) -> Isolation:
    """How far an implementation can be locked in on this machine."""
    try:
        return (zygote or zygote_client).isolation()
    except OSError as error:
        return Isolation(Level.NONE, False, (f"isolated processes cannot be started: {error}",))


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
