"""The client's side: connects to a scheduler, sends bundles and work, and takes what comes back."""

import contextlib
import logging
import queue
import time
import warnings
from collections import deque
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import CancelledError
from dataclasses import dataclass
from itertools import islice
from typing import Any, Generic, TypeVar

from raftkit.errors import NoIsolation
from raftkit.report.screen.terminal import print_error
from raftkit.sessions.batch.dask.bundle import Bundle
from raftkit.sessions.batch.dask.version_check import (
    ClusterError,
    EngineVersion,
    engine,
    require_same_version,
)

CONNECT_SECONDS = 5.0
"""How long the client waits for a scheduler's answer, and for a worker before it prints that it is waiting."""
PATIENCE_SECONDS = 300.0
"""How long there may be no worker at all: an adaptive cluster starts them when there is work, machines included."""
LOOK_SECONDS = 0.25
AHEAD = 4
"""Pieces of work that are given out for each thread of a worker, the one under way included."""
MOST_ANSWER_BYTES = 1 << 30

_Task = TypeVar("_Task")
Work = Callable[[Bundle, Any], bytes]
"""A function that workers can import; its arguments are a bundle and a task."""


@dataclass(frozen=True, slots=True)
class TaskAnswer(Generic[_Task]):
    """The answer to one Dask task.

    Attributes:
        data: What the function returned; None if workers died repeatedly while they had only this task.
    """

    task: _Task
    data: bytes | None


class DaskCluster:
    """A connection to a Dask scheduler."""

    def __init__(self, address: str) -> None:
        """Connect.

        Raises:
            ClusterError: There is no scheduler, or no worker, or one that has another raftkit or Python.
        """
        self.address = address
        self._client = _connected(address)
        self._bundles: dict[str, Any] = {}
        self._last_seen = time.monotonic()
        try:
            with self._connection():
                self._check()
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        """Disconnect. The scheduler then cancels this client's tasks."""
        with contextlib.suppress(Exception):  # the scheduler may have gone, in one of many ways
            self._client.close()

    @property
    def jobs(self) -> int:
        """How many tasks the workers can run at a time; 1 while all workers are restarting."""
        return max(1, sum(self._threads().values()))

    def answers(
        self, work: Work, tasks: Iterable[tuple[Bundle, _Task]], poll: Callable[[], object]
    ) -> Generator[TaskAnswer[_Task]]:
        """Call ``work`` for each task on some worker, and yield the answers as they arrive.

        ``tasks`` is read only as far as tasks can begin soon. ``poll`` is called at least four times a second.
        If it raises, or if the generator is closed, the tasks under way are cancelled.

        Raises:
            ClusterError: The cluster is gone, or ``work`` has raised an exception.
            NoIsolation: A worker cannot isolate the code.
        """
        waiting, ended = iter(tasks), queue.SimpleQueue[Any]()
        under_way: dict[str, tuple[Any, Bundle, _Task]] = {}
        suspects: deque[tuple[Bundle, _Task]] = deque()  # lost with a worker; each is run again alone
        is_alone = False
        try:
            while True:
                poll()
                if not under_way:
                    is_alone = bool(suspects)
                if suspects:
                    begun = [] if under_way else [suspects.popleft()]
                else:
                    begun = (
                        [] if is_alone else list(islice(waiting, max(0, AHEAD * self.jobs - len(under_way))))
                    )
                for bundle, task in begun:
                    with self._connection():
                        future = self._submit(work, bundle, task)
                    under_way[future.key] = future, bundle, task
                    future.add_done_callback(ended.put)
                self._keep({bundle.name for _, bundle, _ in under_way.values()})
                if not under_way:
                    return
                for future in self._ended(ended):
                    if future.status in ("pending", "lost"):  # it died with its worker, and is made again
                        future.add_done_callback(ended.put)
                        continue
                    _, bundle, task = under_way.pop(future.key)
                    with self._connection():
                        data = self._data(future)
                    if data is None and not is_alone:
                        suspects.append((bundle, task))
                    else:
                        yield TaskAnswer(task, data)
        finally:
            with contextlib.suppress(Exception):
                self._client.cancel([future for future, *_ in under_way.values()])

    # --- one piece of work ---

    def _submit(self, work: Work, bundle: Bundle, task: Any) -> Any:
        if bundle.name not in self._bundles:
            # Dask warns about any task above 10 MB, as a test program can be. This one is sent only once.
            with warnings.catch_warnings(action="ignore", category=UserWarning):
                self._bundles[bundle.name] = self._client.submit(_same, bundle, key=bundle.name)
        return self._client.submit(work, self._bundles[bundle.name], task, pure=False)

    def _keep(self, names: set[str]) -> None:
        """Drop the bundles that no task needs, so that workers free their folders and processes."""
        self._bundles = {name: future for name, future in self._bundles.items() if name in names}

    def _ended(self, ended: "queue.SimpleQueue[Any]") -> Iterator[Any]:
        """Yield the futures that have ended; wait briefly for the first."""
        with contextlib.suppress(queue.Empty):
            yield ended.get(timeout=LOOK_SECONDS)
            while True:
                yield ended.get_nowait()

    def _data(self, future: Any) -> bytes | None:
        from distributed import KilledWorker

        if future.status == "finished":
            data = future.result()
            if type(data) is bytes and len(data) <= MOST_ANSWER_BYTES:
                return data
            raise ClusterError(f"a worker of {self.address} sent {type(data).__name__} instead of bytes")
        if future.status == "error":
            error = future.exception()
            if isinstance(error, KilledWorker):
                return None
            if isinstance(error, NoIsolation):
                raise NoIsolation(f"a worker of {self.address} says:\n{error}")
            raise ClusterError(f"a worker of {self.address} failed: {type(error).__name__}: {error}")
        raise self._lost_scheduler()

    # --- the scheduler and its workers ---

    @contextlib.contextmanager
    def _connection(self) -> Iterator[None]:
        """Report a lost scheduler in a sentence. What Dask raises depends on whether its client knows of the loss."""
        try:
            yield
        except ClusterError:
            raise
        except Exception as error:
            if isinstance(error, OSError | CancelledError) or self._client.status != "running":
                raise self._lost_scheduler() from None
            raise

    def _lost_scheduler(self) -> ClusterError:
        return ClusterError(
            f"the scheduler {self.address} no longer answers, or has dropped the work; "
            "check that it runs, and that this machine can reach it"
        )

    def _check(self) -> None:
        self._wait_for_a_worker()
        try:
            self._client.run_on_scheduler(engine)  # the scheduler unpickles tasks, so it needs raftkit
        except Exception as error:
            raise _without_raftkit(f"the scheduler {self.address}", error) from None
        for worker, theirs in sorted(self._client.run(engine, on_error="return").items()):
            if isinstance(theirs, OSError):
                continue  # it has gone meanwhile
            if not isinstance(theirs, EngineVersion):
                raise _without_raftkit(f"the worker {worker}", theirs)
            require_same_version(theirs, engine(), worker)

    def _wait_for_a_worker(self) -> None:
        """Wait until there is a worker; an adaptive cluster starts workers only for pending work."""
        work = self._client.submit(engine, pure=False)
        try:
            self._client.wait_for_workers(1, timeout=CONNECT_SECONDS)
            return
        except (OSError, TimeoutError):
            print_error(
                f"the scheduler {self.address} has no worker yet; waiting up to {PATIENCE_SECONDS:.0f} s for one"
            )
        try:
            self._client.wait_for_workers(1, timeout=PATIENCE_SECONDS)
        except (OSError, TimeoutError):
            raise ClusterError(
                f"the scheduler {self.address} has no worker\n  try        dask worker {self.address}"
            ) from None
        finally:
            self._client.cancel([work])

    def _threads(self) -> dict[str, int]:
        """How many threads each worker has.

        Raises:
            ClusterError: There is no worker any more.
        """
        with self._connection():
            found: dict[str, int] = dict(self._client.nthreads())
        now = time.monotonic()
        if found:
            self._last_seen = now
        elif now - self._last_seen > PATIENCE_SECONDS:
            raise ClusterError(f"the scheduler {self.address} has had no worker for {PATIENCE_SECONDS:.0f} s")
        return found


def _without_raftkit(who: str, error: Exception) -> ClusterError:
    return ClusterError(
        f"{who} cannot be used: {type(error).__name__}: {error}\n"
        "  try        install the same version of raftkit on that machine, and start the worker again"
    )


def _connected(address: str) -> Any:
    """A client of the scheduler at that address.

    Raises:
        ClusterError: There is none, or Dask is not installed here.
    """
    try:
        import distributed
        from distributed.comm.addressing import get_address_host_port
    except ImportError:
        raise ClusterError("Dask is not installed\n  try        pip install distributed") from None
    for name in list(logging.root.manager.loggerDict):
        if name.startswith("distributed"):
            logging.getLogger(name).setLevel(logging.CRITICAL)  # raftkit reports errors itself
    client: Any = distributed.Client
    try:
        get_address_host_port(address)  # a client is slow to give up on an invalid address
        return client(address, timeout=CONNECT_SECONDS, set_as_default=False)
    except (OSError, ValueError) as error:
        raise ClusterError(
            f"no Dask scheduler answers at {address}: {error}\n"
            "  try        run `dask scheduler` on one machine, and `dask worker tcp://ITS-ADDRESS:8786` on the others"
        ) from None


def _same(bundle: Bundle) -> Bundle:
    """Return the bundle. As the result of a task, Dask restores it when its worker dies."""
    return bundle
