"""Deadlocks among threads.

A thread waits for a lock; the lock has an owner; the owner waits for something too. Followed to the
end, such a chain either reaches a thread that can still move, or it proves a deadlock: it comes back
to itself, or it ends at a thread that has ended and still holds the lock. The service is part of
these chains: it takes no message from ``apply_ch`` while its call of ``snapshot`` has not returned.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from msgspec import structs

from raftkit.simulator import BaseLock, Kernel, PausedTurn, Task
from raftkit.worlds.inline._server import Server
from raftkit.worlds.inline._tracebacks import frame_text, stack_of
from raftkit.worlds.messages import StuckThread


def find_deadlock(
    kernel: Kernel, servers: Iterable[Server], *, waiting_ns: int, certain: bool
) -> list[StuckThread]:
    """Return the threads of the first deadlock, each waiting for the next; empty if there is none.

    A plain Lock may be released by another thread than its owner, and some programs use one as a
    signal. So only threads that have waited for ``waiting_ns`` count, and a chain is *certain* when
    several threads wait in a circle, or an RLock's owner has ended. The others (a thread that waits for
    itself, a Lock whose owner has ended) are reported when a call from the harness is stuck behind
    them.
    """
    alive = {server.group: server for server in servers}
    before_ns = kernel.now_ns - waiting_ns
    for task in kernel.tasks():
        if not isinstance(task.waits_for, BaseLock) or task.group not in alive:
            continue
        chain = _chain(task, alive, before_ns)
        if any(kernel.has_timeout(link) for link in chain):
            continue  # one of them will time out, and then the others continue
        if chain and (_is_certain(chain) or (not certain and task.served)):
            threads = [describe(kernel, link, alive) for link in chain]
            return [*threads[:-1], _with_its_lock(threads[-1], chain)] if chain[-1].done else threads
    return []


def _is_certain(chain: list[Task]) -> bool:
    last = chain[-1]
    if last.done:
        lock = chain[-2].waits_for
        return isinstance(lock, BaseLock) and lock.reentrant
    return len({id(task) for task in _circle(chain)}) > 1


def _circle(chain: list[Task]) -> list[Task]:
    """Return the cycle in a chain; its last element repeats the first."""
    return chain[chain.index(chain[-1]) :]


def _chain(task: Task, alive: Mapping[Any, Server], before_ns: int) -> list[Task]:
    """Follow the waits until a thread appears twice or has ended; empty if one of them can still run."""
    chain = [task]
    while True:
        last = chain[-1]
        if last.since_ns > before_ns:
            return []
        following = _waits_for(last, alive)
        if following is None:
            return []
        chain.append(following)
        if following.done or following in chain[:-1]:
            return chain


def _waits_for(task: Task, alive: Mapping[Any, Server]) -> Task | None:
    """Return the thread that must run before this one can."""
    target = task.waits_for
    if isinstance(target, BaseLock):
        return target.owner
    if isinstance(target, Task):
        return target
    server = alive.get(task.group)
    if server is not None and target is server.put_wait:
        return server.taker
    return None


def _with_its_lock(ended: StuckThread, chain: list[Task]) -> StuckThread:
    """Add to a thread that ended with a lock held when it ended, and which line took the lock."""
    lock = chain[-2].waits_for
    where = lock.taken_at() if isinstance(lock, BaseLock) else None
    stack = "" if where is None else frame_text(*where)
    return structs.replace(ended, stack=stack, ended_ns=chain[-1].since_ns)


def describe(kernel: Kernel, task: Task, alive: Mapping[Any, Server]) -> StuckThread:
    """Describe a thread: what it waits for, and its stack."""
    server = alive.get(task.group)
    is_in_put = server is not None and task.waits_for is server.put_wait
    if task.done:
        waits = "nothing: it has ended without releasing the lock"
    elif is_in_put and server is not None and server.snapshot_task is not None:
        waits = "the service to take an ApplyMsg; the service is still in its call of snapshot()"
    else:
        waits = str(task.waits_for) if task.waits_for is not None else "its turn"
    number = server.number if server is not None else -1
    asked_ns = task.began_ns if task.served else -1
    is_ready = not task.done and (task.waits_for is None or type(task.waits_for) is PausedTurn)
    stack = stack_of(kernel, task)
    return StuckThread(
        number, task.name, waits, stack, asked_ns, task.done, is_in_put=is_in_put, is_ready=is_ready
    )
