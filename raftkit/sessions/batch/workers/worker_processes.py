"""Copies of the command's process, for work in Python that its threads could only do one at a time.

A check of a Go test is such work: the test program ends in a tenth of a second, and reading its trace takes seconds.
Requests and answers are pickled. Both ends are raftkit, and no program that a copy starts inherits its connection.
"""

import os
import signal
import traceback
from collections.abc import Callable
from concurrent.futures import wait
from contextlib import closing, suppress
from functools import partial
from multiprocessing.connection import Connection, Pipe
from typing import Any, Generic, TypeVar

from raftkit.errors import MachineFault
from raftkit.runner.child.client import RunCancelled
from raftkit.runner.child.template import close_template
from raftkit.sessions.batch.workers.pool import LocalPool, W
from raftkit.support.processes.fork import Fork, can_fork
from raftkit.support.processes.group import wait_for_end
from raftkit.worlds.sandbox import die_with_parent

T = TypeVar("T")
ShouldStop = Callable[[], bool]

LOOK_SECONDS = 0.1
GOODBYE_SECONDS = 5.0
"""How long a copy may take to end its own children, before it is killed."""


class WorkerProcesses(Generic[W]):
    """Several pools of threads may share these. A call waits for its turn, so together they use no more cores.

    Args:
        make_worker: Creates the worker of a copy, from a function that says whether to give up.
    """

    def __init__(self, make_worker: Callable[[ShouldStop], W]) -> None:
        self.make_worker = make_worker
        self._copies: list[_Copy] = []
        self._turns: LocalPool[_Copy] | None = None

    @property
    def are_started(self) -> bool:
        return self._turns is not None

    def start(self, count: int) -> None:
        """Fork the copies, unless there are some, a single one would gain nothing, or threads run already."""
        if count > 1 and not self.are_started and can_fork():
            self._turns = LocalPool(count, lambda _: unused.pop())
            self._copies.extend(_Copy(self.make_worker) for _ in range(count))
            unused = self._copies.copy()

    def call(self, work: Callable[[W], T], should_stop: ShouldStop) -> T:
        """Return ``work(worker)`` of the next free copy, or raise what it has raised.

        Raises:
            RunCancelled: ``should_stop`` has returned True.
            MachineFault: The copy has died.
        """
        turns = self._turns
        assert turns is not None
        future = turns.submit(lambda: turns.worker.call(work, lambda: should_stop() or turns.should_stop()))
        while not wait([future], LOOK_SECONDS).done:
            if should_stop() and future.cancel():
                raise RunCancelled
        return future.result()

    def close(self) -> None:
        """End all copies."""
        if self._turns is not None:
            self._turns.close()
        for copy in self._copies:
            copy.close()


class _Copy:
    def __init__(self, make_worker: Callable[[ShouldStop], W]) -> None:
        self._connection, theirs = Pipe()
        with theirs:
            self._process = Fork(partial(_serve, theirs, make_worker), {}, keep=[theirs.fileno()])

    def call(self, work: Callable[[Any], T], should_stop: ShouldStop) -> T:
        try:
            self._connection.send(work)
            while not self._connection.poll(LOOK_SECONDS):
                self._process.send_signal(signal.SIGCONT)  # a stopped copy would never answer
                if should_stop():
                    self._process.send_signal(signal.SIGINT)
            answer: T | Exception = self._connection.recv()
        except (EOFError, OSError):
            raise MachineFault(
                "a worker process of raftkit has ended unexpectedly",
                advice="if the machine is short of memory, try fewer jobs with -j",
            ) from None
        if isinstance(answer, Exception):
            raise answer
        return answer

    def close(self) -> None:
        self._connection.close()
        if self._process.poll() is None:
            wait_for_end(self._process.pid, GOODBYE_SECONDS)
        self._process.kill()
        self._process.wait()


def _serve(connection: Connection, make_worker: Callable[[ShouldStop], W]) -> None:
    """Answer requests until the command closes the connection, or dies."""
    os.setsid()  # the terminal's Ctrl-C is for the command, which decides what must end
    die_with_parent(signal.SIGCONT)  # even if it has been stopped, it then sees the closed connection
    signal.signal(signal.SIGINT, _do_nothing)
    # During a call, the connection becomes readable only if the command has gone.
    with closing(make_worker(connection.poll)) as worker, suppress(EOFError, ConnectionError):
        while True:
            connection.send(_answer(connection.recv(), worker))
    close_template()  # a fork ends without Python's exit handlers


def _answer(work: Callable[[W], T], worker: W) -> T | Exception:
    try:
        try:
            signal.signal(signal.SIGINT, _interrupt_once)
            return work(worker)
        finally:
            signal.signal(signal.SIGINT, _do_nothing)
    except KeyboardInterrupt:
        return RunCancelled()
    except Exception as error:
        error.add_note("".join(traceback.format_tb(error.__traceback__)))  # a pickle has no traceback
        return error


def _interrupt_once(number: int, frame: object) -> None:
    """The command repeats its signal, and a second one must not break off the cleaning up."""
    signal.signal(signal.SIGINT, _do_nothing)
    raise KeyboardInterrupt


def _do_nothing(number: int, frame: object) -> None:
    """A test program would inherit ``SIG_IGN``."""
