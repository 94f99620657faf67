"""Locks that a thread holds during a blocking call while other threads wait for them.

The check runs when the call returns: a lock that the caller holds then was held during the whole call,
and its waiters began to wait earlier. If no thread waits for any lock, the check costs one test of an
empty list.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from raftkit.simulator import BaseLock, Task
from raftkit.support.own_errors import observer
from raftkit.worlds.inline._tracebacks import clip, encodable, short_path, stack_of
from raftkit.worlds.messages import LockHeld

if TYPE_CHECKING:
    from raftkit.worlds.inline._server import Server

LONG_NS = 10_000_000
"""The wait for a lock that is reported. A reply on a reliable network takes a tenth of it."""


@observer
def report_lock_over_call(server: "Server", over: str, since_ns: int) -> None:
    """Report the locks that the running task has held during a call, once for each place in the code.

    Args:
        over: What the task has waited for: ``the reply of S1 to append_entries``.
        since_ns: When the call began.
    """
    world = server.world
    task = world.kernel.current
    assert task is not None
    for lock, waiter, waited_ns in _held(server, task, since_ns):
        place = _place(lock)
        if (place, over) not in world.reported_locks:
            world.reported_locks.add((place, over))
            world.emit(
                LockHeld(
                    server.number,
                    server.incarnation,
                    f"{lock.name}{place}",
                    clip(encodable(task.name)),
                    over,
                    clip(encodable(waiter.name)),
                    waited_ns,
                    stack_of(world.kernel, task),
                    stack_of(world.kernel, waiter),
                )
            )


def _held(server: "Server", task: Task, since_ns: int) -> Iterator[tuple[BaseLock, Task, int]]:
    """Yield the task's locks for which another task has waited too long, each with its longest waiter."""
    now_ns = server.world.kernel.now_ns
    for lock in dict.fromkeys(server.world.locks.contended):
        if lock.owner is not task or not lock.waiters:
            continue
        waiter = min(lock.waiters, key=lambda other: other.since_ns)
        waited_ns = now_ns - max(since_ns, waiter.since_ns)
        if waited_ns >= LONG_NS:
            yield lock, waiter, waited_ns


def _place(lock: BaseLock) -> str:
    where = lock.taken_at()
    return "" if where is None else f", taken in {where[2]} at {short_path(where[0])}:{where[1]}"
