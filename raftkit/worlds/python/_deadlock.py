"""Describes the threads and the asyncio tasks that wait, and finds deadlocks among them.

A thread waits for a lock; the lock has an owner; the owner waits for something too. Followed to the
end, such a chain either reaches a thread that can still move, or it proves a deadlock: it comes back
to itself, or it ends at a thread that has ended and still holds the lock. The service is part of
these chains: it takes no message from ``apply_ch`` while its call of ``snapshot`` has not returned.

Among the tasks of an event loop, no such chain is certain: another task may cancel a task, and any task may release a
lock. So a chain is reported only if a call from the harness is stuck behind it, and only after a long wait or a failed
test. A wait with a timeout is no deadlock.
"""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

from msgspec import structs

from raftkit.model import SECOND
from raftkit.simulator import BaseLock, Kernel, PausedTurn, Task
from raftkit.worlds.messages import StuckThread
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._tracebacks import frame_text, stack_of, stack_of_frames

DEADLOCK_NS = SECOND
"""How long threads must have waited for each other before it is called a deadlock."""
_ENDED_WITH_LOCK = "nothing: it has ended without releasing the lock"
_SERVICE_IN_SNAPSHOT = "the service to take an ApplyMsg; the service is still in its call of snapshot()"


class WaitingThreads:
    """The threads and the asyncio tasks of some live servers, at the present moment."""

    def __init__(self, kernel: Kernel, servers: Iterable[Server]) -> None:
        self._kernel = kernel
        self._servers: dict[object, Server] = {server.group: server for server in servers}
        self._with_loop = [server for server in self._servers.values() if server.loop is not None]
        self._before_ns = kernel.now_ns - DEADLOCK_NS

    def describe_all(self) -> list[StuckThread]:
        """Return every thread of the servers; instead of an event loop that waits, its coroutines."""
        kernel = self._kernel
        idle = [server.loop_task for server in self._with_loop if server.loop.is_idle]
        tasks = [task for task in kernel.tasks() if task.group in self._servers and task not in idle]
        wakes_ns: dict[Task | None, int] = {task: at_ns for at_ns, task in reversed(kernel.timers())}
        wakes_ns |= {task: kernel.now_ns for task in tasks if task.waits_for is None}
        threads = [
            structs.replace(self.describe(task), began_ns=task.began_ns, wakes_ns=wakes_ns.get(task, -1))
            for task in tasks
        ]
        for server in self._with_loop:
            for task in server.loop.live_tasks():
                coroutine = describe_coroutine(server, task)
                threads.append(structs.replace(coroutine, wakes_ns=wakes_ns.get(server.loop_task, -1)))
        for server in self._servers.values():
            threads += server.ended_threads()
        return threads

    def describe(self, task: Task) -> StuckThread:
        """Describe a thread: what it waits for, and its stack."""
        server = self._servers.get(task.group)
        is_in_put = server is not None and task.waits_for is server.put_wait
        if task.done:
            waits = _ENDED_WITH_LOCK
        elif is_in_put and server is not None and server.snapshot_task is not None:
            waits = _SERVICE_IN_SNAPSHOT
        else:
            waits = str(task.waits_for) if task.waits_for is not None else "its turn"
        number = server.number if server is not None else -1
        asked_ns = task.began_ns if task.served else -1
        is_ready = not task.done and (task.waits_for is None or type(task.waits_for) is PausedTurn)
        stack = stack_of(self._kernel, task)
        return StuckThread(
            number, task.name, waits, stack, asked_ns, task.done, is_in_put=is_in_put, is_ready=is_ready
        )

    def find_deadlock(self, *, certain: bool) -> list[StuckThread]:
        """Return the threads or tasks of the first deadlock, each waiting for the next; empty if there is none.

        A plain Lock may be released by another thread than its owner, and some programs use one as a
        signal. So only threads that have waited for ``DEADLOCK_NS`` count, and a chain is *certain* when
        several threads wait in a circle, or an RLock's owner has ended. The others (a thread that waits for
        itself, a Lock whose owner has ended) are reported when a call from the harness is stuck behind
        them.
        """
        for task in self._kernel.tasks():
            if not isinstance(task.waits_for, BaseLock) or task.group not in self._servers:
                continue
            chain = _chain(task, self._blocking_thread)
            if any(map(self._kernel.has_timeout, chain)):
                continue  # one of them will time out, and then the others continue
            if chain and (_is_certain(chain) or (not certain and task.served)):
                threads = [self.describe(link) for link in chain]
                return [*threads[:-1], _with_its_lock(threads[-1], chain)] if chain[-1].done else threads
        if certain:
            return []
        for server in self._with_loop:
            for task in server.loop.asked:
                if chain := _chain(task, partial(self._blocking_coroutine, server)):
                    return [describe_coroutine(server, link) for link in chain]
        return []

    def _blocking_thread(self, task: Task) -> Task | None:
        """Return the thread that must run before this one can."""
        if task.since_ns > self._before_ns:
            return None
        target = task.waits_for
        if isinstance(target, BaseLock):
            return target.owner
        if isinstance(target, Task):
            return target
        server = self._servers.get(task.group)
        if server is not None and target is server.put_wait:
            return server.taker
        return None

    def _blocking_coroutine(self, server: Server, task: Any) -> Any:
        """Return the task of the event loop that must run before this one can, if there is one."""
        standing = server.loop.standing(task)
        if standing.gives_up or standing.since_ns > self._before_ns:
            return None
        if standing.behind is None and _is_behind_snapshot(server, standing.future):
            return next((call for call in server.loop.asked if call.get_name() == "snapshot()"), None)
        return standing.behind


def _chain(first: Any, blocker_of: Callable[[Any], Any]) -> list[Any]:
    """Follow the waits until a thread or a task appears twice or has ended; empty if one of them can still run."""
    chain = [first]
    while (blocker := blocker_of(chain[-1])) is not None:
        has_ended = blocker.done if isinstance(blocker, Task) else blocker.done()
        if has_ended or blocker in chain:
            return [*chain, blocker]
        chain.append(blocker)
    return []


def _is_certain(chain: list[Task]) -> bool:
    last = chain[-1]
    if last.done:
        lock = chain[-2].waits_for
        return isinstance(lock, BaseLock) and lock.reentrant
    # The last thread closes a cycle. If it directly follows itself, it is the only one in that cycle.
    return last is not chain[-2]


def _with_its_lock(ended: StuckThread, chain: list[Task]) -> StuckThread:
    """Add to a thread that ended with a lock held when it ended, and which line took the lock."""
    lock = chain[-2].waits_for
    where = lock.taken_at() if isinstance(lock, BaseLock) else None
    stack = "" if where is None else frame_text(*where)
    return structs.replace(ended, stack=stack, ended_ns=chain[-1].since_ns)


def _is_behind_snapshot(server: Server, awaited: Any) -> bool:
    """Whether a future is that of a ``put``, while the service is in its call of ``snapshot`` and takes no message."""
    return awaited is not None and awaited is server.put_future and server.snapshot_task is not None


def describe_coroutine(server: Server, task: Any) -> StuckThread:
    """Describe a task: what it waits for, and its stack."""
    if task.done():
        return StuckThread(server.number, task.get_name(), _ENDED_WITH_LOCK, "", has_ended=True)
    standing = server.loop.standing(task)
    is_in_put = _is_behind_snapshot(server, standing.future)
    waits = _SERVICE_IN_SNAPSHOT if is_in_put else standing.text
    return StuckThread(
        server.number,
        task.get_name(),
        waits or "its turn",
        stack_of_frames(standing.frames),
        server.loop.asked.get(task, -1),
        is_in_put=is_in_put,
        is_ready=not waits,
    )
