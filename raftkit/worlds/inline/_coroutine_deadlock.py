"""Deadlocks among the tasks of an event loop, and the stacks of such tasks.

As with threads, a task waits for a lock whose owner also waits. No such chain is certain: another task
may cancel a task, and any task may release a lock. So a chain is reported only if a call from the
harness is stuck behind it, and only after a long wait or a failed test. A wait with a timeout is no
deadlock.
"""

from collections.abc import Iterable
from typing import Any

from raftkit.worlds.inline._server import Server
from raftkit.worlds.inline._tracebacks import stack_of_frames
from raftkit.worlds.messages import StuckThread


def find_stuck_tasks(servers: Iterable[Server], *, before_ns: int) -> list[StuckThread]:
    """Return the tasks of the first deadlock, each waiting for the next; empty if there is none.

    Args:
        servers: The live servers.
        before_ns: Only tasks that have waited since before this time count.
    """
    for server in servers:
        for task in [] if server.loop is None else list(server.loop.asked):
            chain = _chain(server, task, before_ns)
            if chain:
                return [describe_coroutine(server, link) for link in chain]
    return []


def _chain(server: Server, task: Any, before_ns: int) -> list[Any]:
    """Follow the waits until a task appears twice or has ended; empty if one of them can still run."""
    chain = [task]
    while True:
        standing = server.loop.standing(chain[-1])
        following = standing.behind
        if following is None and standing.future is not None and standing.future is server.put_future:
            following = _snapshot_task(server)
        if following is None or standing.gives_up or standing.since_ns > before_ns:
            return []
        chain.append(following)
        if following.done() or following in chain[:-1]:
            return chain


def _snapshot_task(server: Server) -> Any:
    """Return the service's pending call of ``snapshot``, during which the service takes no message."""
    if server.snapshot_task is None:
        return None
    return next((task for task in server.loop.asked if task.get_name() == "snapshot()"), None)


def describe_coroutine(server: Server, task: Any) -> StuckThread:
    """Describe a task: what it waits for, and its stack."""
    if task.done():
        waits = "nothing: it has ended without releasing the lock"
        return StuckThread(server.number, task.get_name(), waits, "", has_ended=True)
    standing = server.loop.standing(task)
    waits = standing.text or "its turn"
    is_in_put = standing.future is not None and standing.future is server.put_future
    is_in_put = is_in_put and server.snapshot_task is not None
    if is_in_put:
        waits = "the service to take an ApplyMsg; the service is still in its call of snapshot()"
    asked_ns = server.loop.asked.get(task, -1)
    stack, is_ready = stack_of_frames(standing.frames), not (standing.text or is_in_put)
    return StuckThread(
        server.number, task.get_name(), waits, stack, asked_ns, is_in_put=is_in_put, is_ready=is_ready
    )
