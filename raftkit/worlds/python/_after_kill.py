"""What remains of servers after ``kill()``: threads that keep running, and log entries that are still held.

A simulated crash ends a server's threads by force, since its process would be gone. Here nothing is
forced. As in the lab, only ``Kill()`` ends a server: its network is gone, its service takes the
remaining messages, and some time passes.
"""

import gc
from collections import Counter, deque
from collections.abc import Iterable, Iterator
from functools import partial
from inspect import getattr_static
from types import ModuleType
from typing import Any

from raftkit.model import SECOND
from raftkit.simulator import BaseLock, Kernel, Task
from raftkit.worlds.messages import AfterKillState, StuckThread
from raftkit.worlds.python._calls import invoke
from raftkit.worlds.python._deadlock import WaitingThreads, describe_coroutine
from raftkit.worlds.python._lifetime import call_kill
from raftkit.worlds.python._runtime import Runtime
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._tracebacks import describe_error

# -- Log entries still in memory


UNKNOWN = -1
"""The count of entries if no object looks like a log entry."""
MAX_OBJECTS = 500_000
"""The most objects that the search for entries visits."""
_CONTAINERS = (dict, list, tuple, set, frozenset, deque)
_TERMS = frozenset({"term"})
_COMMANDS = frozenset({"command", "cmd"})


def count_retained_entries(server: Server) -> int:
    """Count the log entries that a server holds; ``UNKNOWN`` if no object looks like one."""
    entries: dict[type, bool] = {}
    found = 0
    seen: set[int] = set()
    pending = deque(_roots(server))
    while pending and len(seen) < MAX_OBJECTS:
        thing = pending.popleft()
        kind = type(thing)
        if id(thing) in seen or not (issubclass(kind, _CONTAINERS) or server.space.owns(kind)):
            continue
        seen.add(id(thing))
        if kind not in entries:
            entries[kind] = server.space.owns(kind) and _is_entry(thing)
        found += entries[kind]
        pending.extend(gc.get_referents(thing))
    return found if any(entries.values()) else UNKNOWN


def _roots(server: Server) -> Iterator[Any]:
    yield server.instance
    for module in server.space.own_modules():
        yield from (value for value in vars(module).values() if not isinstance(value, ModuleType | type))


def _is_entry(thing: Any) -> bool:
    try:
        names = {name.replace("_", "").lower() for name in _fields(thing)}
    except Exception:  # the implementation's class may raise anything on attribute access
        return False
    return bool(names & _TERMS) and bool(names & _COMMANDS)


def _fields(thing: Any) -> list[str]:
    kind = type(thing)
    slots = getattr_static(kind, "__slots__", ())
    declared = (slots,) if type(slots) is str else tuple(slots)
    held = getattr(thing, "__dict__", None)
    names = (*getattr_static(kind, "__struct_fields__", ()), *declared, *(held if type(held) is dict else ()))
    return [name for name in names if type(name) is str]


GRACE_NS = 2 * SECOND
"""How long threads may take to notice ``kill()``: a sleep that has begun may end first."""
WATCH_NS = 10 * SECOND
"""How long the threads are watched after that."""
MIN_STEPS_OF_SURVIVOR = 3
"""A server with this many steps while it is instrumented runs forever. A long sleeper may run once and end."""
MOST_STEPS = 200_000
"""The most steps of all servers together in one period; more would show nothing new."""


def kill_and_inspect(world: Runtime, servers: Iterable[Server], *, holdings: bool) -> list[AfterKillState]:
    """Call each server's ``kill()``, let time pass, and return what remains. No output reaches the harness."""
    killed = list(servers)
    kernel = world.kernel
    for server in killed:
        kernel.thaw(server.group)
        server.cut = True
        if server.instance is not None:
            call_kill(server)
    world.fail_all_calls()
    _run(kernel, GRACE_NS)
    starts = {server: _LateStart(server) for server in killed}
    if any(start.task for start in starts.values()):
        _run(kernel, GRACE_NS)
    steps = Counter[object]()
    ran: set[Task] = set()

    def count(task: Task) -> None:
        steps[task.group] += 1
        ran.add(task)

    kernel.observe(count)
    since_ns = kernel.now_ns
    _run(kernel, WATCH_NS)
    return [
        AfterKillState(
            server.number,
            _survivors(kernel, server, ran, since_ns) if steps[server.group] >= MIN_STEPS_OF_SURVIVOR else [],
            count_retained_entries(server) if holdings else UNKNOWN,
            stuck_start=starts[server].if_stuck(),
            start_raised=starts[server].raised,
        )
        for server in killed
    ]


class _LateStart:
    """A call of ``start`` after ``kill``, as a client in the course's tests of churn makes one now and then."""

    def __init__(self, server: Server) -> None:
        self._server = server
        self.task: Task | None = None
        if server.is_called_after_kill and server.instance is not None:
            self.task = invoke(
                server, "start() after kill()", partial(server.method("start"), 0), lambda _: None
            )

    @property
    def raised(self) -> str:
        """Its exception, if any."""
        return describe_error(self.task.error)[0] if self.task and self.task.error else ""

    def if_stuck(self) -> StuckThread | None:
        """Return its thread, if that waits for a lock."""
        server = self._server
        if self.task is None or not isinstance(self.task.waits_for, BaseLock):
            return None
        return WaitingThreads(server.world.kernel, [server]).describe(self.task)


def _run(kernel: Kernel, ns: int) -> None:
    until_ns, most = kernel.now_ns + ns, kernel.steps + MOST_STEPS
    while kernel.next_ns() <= until_ns and kernel.steps < most:
        kernel.run_until(min(until_ns, kernel.next_ns() + SECOND // 10))
    kernel.advance(until_ns)


def _survivors(kernel: Kernel, server: Server, ran: set[Task], since_ns: int) -> list[StuckThread]:
    """Return the threads that ran recently and have not ended; for an event loop, its tasks.

    If there are long-lived threads, only they are listed, because they have started the others.
    """
    tasks = [task for task in kernel.tasks(server.group) if task in ran and task is not server.loop_task]
    tasks = [task for task in tasks if task.began_ns < since_ns] or tasks
    threads = list(map(WaitingThreads(kernel, [server]).describe, tasks))
    if server.loop is not None:
        threads += [describe_coroutine(server, task) for task in server.loop.live_tasks()]
    return threads
