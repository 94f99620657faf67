"""Lists the threads of the live servers, and what each waits for."""

from collections.abc import Iterable

from msgspec import structs

from raftkit.simulator import Kernel
from raftkit.worlds.inline import _coroutine_deadlock, _deadlock
from raftkit.worlds.inline._server import Server
from raftkit.worlds.messages import StuckThread


def describe_threads(kernel: Kernel, servers: Iterable[Server]) -> list[StuckThread]:
    """Return every thread of the servers; instead of an event loop that waits, its coroutines."""
    alive = {server.group: server for server in servers}
    idle = [server.loop_task for server in alive.values() if server.loop is not None and server.loop.is_idle]
    tasks = [task for task in kernel.tasks() if task.group in alive and task not in idle]
    wakes_ns = {task.id: at_ns for at_ns, task in reversed(kernel.timers())}
    wakes_ns |= {task.id: kernel.now_ns for task in tasks if task.waits_for is None}
    threads = [
        structs.replace(
            _deadlock.describe(kernel, task, alive),
            began_ns=task.began_ns,
            wakes_ns=wakes_ns.get(task.id, -1),
        )
        for task in tasks
    ]
    threads += [
        structs.replace(
            _coroutine_deadlock.describe_coroutine(server, task),
            wakes_ns=-1 if server.loop_task is None else wakes_ns.get(server.loop_task.id, -1),
        )
        for server in alive.values()
        if server.loop is not None
        for task in server.loop.live_tasks()
    ]
    return threads + [ended for server in alive.values() for ended in server.ended_threads()]
