"""The one way to make many runs: a pool takes tasks, and yields their outcomes as they end.

:class:`LocalPool` uses the cores of this machine, :class:`~raftkit.sessions.batch.dask.pool.DaskPool` those of a
cluster. Both give each task to a worker that the command supplies, so the results are the same.

:class:`WorkerProcesses` takes the work in Python that the threads of a pool could only do one at a time.
"""

import os
import queue
import signal
import threading
import traceback
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import ExitStack, closing, suppress
from functools import partial
from itertools import islice
from multiprocessing.connection import Connection, Pipe
from typing import Any, Generic, ParamSpec, Protocol, TypeVar

from raftkit.errors import MachineFault
from raftkit.runner.child.client import RunCancelled, never_cancel, prestarted
from raftkit.runner.child.process import can_copy
from raftkit.runner.child.template import close_template
from raftkit.sessions.batch.workers.cores_and_signals import allow_open_files, cores
from raftkit.sessions.batch.workers.task import TaskOutcome, TaskT, TaskWorker
from raftkit.support.processes.fork import Fork, can_fork
from raftkit.support.processes.group import wait_for_end
from raftkit.worlds.sandbox import die_with_parent

AHEAD = 2
"""Items that are given out for each worker: enough that none is idle, few enough that the caller decides late."""
POLL_SECONDS = 0.25
FILES_A_JOB, OTHER_FILES = 12, 64
"""Open files of this process: pipes and buffers for each runner child, and all others."""


class Pool(Protocol[TaskT]):
    """Makes runs, in any order."""

    @property
    def jobs(self) -> int:
        """How many runs are made at a time."""
        ...

    def outcomes(
        self, tasks: Iterable[TaskT], should_stop: Callable[[], bool] = never_cancel
    ) -> Generator[TaskOutcome[TaskT]]:
        """Yield the outcome of each task as it ends. A trace that the worker has kept is in the task's folder.

        Args:
            tasks: Read only as far as tasks can begin soon, so it may be endless.
            should_stop: Called in the caller's thread, at least four times a second. When it returns True, no
                further task begins. Tasks that have begun are finished, unless it raises.

        Raises:
            OSError: A trace cannot be written.
            ClusterError: The Dask cluster is gone, or one of its workers cannot be used.
        """
        ...

    def close(self) -> None:
        """End all runs and workers at once. A second call does nothing."""
        ...


def open_pool(
    make_worker: Callable[..., TaskWorker[TaskT]], jobs: int | None, dask: str, *, forks: bool = False
) -> Pool[TaskT]:
    """Return a pool on the Dask cluster with this address, or else on this machine, by default with all cores.

    Args:
        forks: Whether runner children may be copies of this process. They then have all that is in its memory.

    Raises:
        ClusterError: There is no such cluster, or it cannot be used.
    """
    if not dask:
        pool = LocalPool(jobs or cores(), make_worker)
        if forks:
            pool.fork_children()
        return pool
    from raftkit.sessions.batch.dask.pool import DaskPool

    return DaskPool(dask, make_worker)


class _Worker(Protocol):
    def close(self) -> None: ...


W = TypeVar("W", bound=_Worker)
P = ParamSpec("P")
T = TypeVar("T")
Item = TypeVar("Item")


class LocalPool(Generic[W]):
    """Threads of this process, each with a worker of its own. The threads only wait: runner children do the work.

    A search that chooses each run by the one before, such as shrinking, uses :meth:`each` or :meth:`submit`.

    Args:
        make_worker: Creates a worker from a function that says whether to give up.
        is_cancelled: Asked by the workers ten times a second. They also give up when the pool is closed.
    """

    def __init__(
        self,
        jobs: int,
        make_worker: Callable[[Callable[[], bool]], W],
        is_cancelled: Callable[[], bool] = never_cancel,
    ) -> None:
        allow_open_files(jobs * FILES_A_JOB + OTHER_FILES)
        self.jobs = jobs
        self._make_worker = make_worker
        self._is_cancelled = is_cancelled
        self._is_closed = False
        self._is_giving_up = False
        self._local = threading.local()
        self._workers: list[W] = []
        self._futures: set[Future[Any]] = set()
        self._threads = ThreadPoolExecutor(jobs, "runs")
        self._spare_children = ExitStack()

    def fork_children(self) -> None:
        """Fork the runner children now, if that is possible: once threads run, this process cannot fork."""
        if can_copy():
            self._spare_children.enter_context(prestarted(min(self.jobs, cores())))

    def should_stop(self) -> bool:
        """Return whether the workers must give up."""
        return self._is_closed or self._is_giving_up or self._is_cancelled()

    @property
    def worker(self) -> W:
        """The worker of the calling thread, created at its first use."""
        if not hasattr(self._local, "worker"):
            self._local.worker = self._make_worker(self.should_stop)
            self._workers.append(self._local.worker)
        worker: W = self._local.worker
        return worker

    def submit(self, work: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Call a function in one of the threads."""
        future = self._threads.submit(work, *args, **kwargs)
        self._futures.add(future)
        future.add_done_callback(self._futures.discard)
        return future

    def each(
        self,
        items: Iterable[Item],
        work: Callable[[W, Item], T],
        should_stop: Callable[[], bool] = never_cancel,
    ) -> Generator[T]:
        """Yield ``work(worker, item)`` for each item, by the rules of :meth:`Pool.outcomes`."""
        under_way: set[Future[T]] = set()
        try:
            yield from self._each(iter(items), work, should_stop, under_way)
        except (Exception, KeyboardInterrupt):
            # Whatever ends the work must not take a verdict with it that another thread has found meanwhile.
            self._is_giving_up = True
            begun = [future for future in under_way if not future.cancel()]
            wait(begun)
            self._is_giving_up = False
            yield from (future.result() for future in begun if future.exception() is None)
            raise

    def _each(
        self,
        waiting: Iterator[Item],
        work: Callable[[W, Item], T],
        should_stop: Callable[[], bool],
        under_way: set[Future[T]],
    ) -> Generator[T]:
        ended = queue.SimpleQueue[Future[T]]()
        while True:
            if should_stop():
                waiting = iter(())
                for future in under_way:
                    future.cancel()
            for item in islice(waiting, self.jobs * AHEAD - len(under_way)):
                future = self.submit(lambda item: work(self.worker, item), item)
                under_way.add(future)
                future.add_done_callback(ended.put)
            if not under_way:
                return
            try:
                future = ended.get(timeout=POLL_SECONDS)
            except queue.Empty:
                continue
            under_way.remove(future)
            if not future.cancelled():
                yield future.result()

    def outcomes(
        self: "LocalPool[TaskWorker[TaskT]]",
        tasks: Iterable[TaskT],
        should_stop: Callable[[], bool] = never_cancel,
    ) -> Generator[TaskOutcome[TaskT]]:
        """Yield the outcome of each task as it ends. After ``should_stop``, the runs that have begun are finished."""
        return self.each(tasks, lambda worker, task: worker.make(task), should_stop)

    def close(self) -> None:
        """End all runs and workers at once."""
        self._is_closed = True
        wait([future for future in self._futures.copy() if not future.cancel()])
        while self._workers:
            self._workers.pop().close()
        self._spare_children.close()
        self._threads.shutdown()  # last, because Linux kills a runner child when the thread that started it ends


# Copies of the command's process, for work in Python that its threads could only do one at a time.
#
# A check of a Go test is such work: the test program ends in a tenth of a second, and reading its trace takes seconds.
# Requests and answers are pickled. Both ends are raftkit, and no program that a copy starts inherits its connection.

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
