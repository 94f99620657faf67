"""The limit on how many handlers of a server run at once."""

from collections import deque

from raftkit.simulator import Task, Wait
from raftkit.simulator.race import SyncPoint
from raftkit.worlds.python._server import Server


class Workers:
    """Lets so many threads into a ``with`` block. The others wait in the order of their arrival, as in a pool."""

    def __init__(self, server: Server, count: int) -> None:
        self._world = server.world
        self._free = count
        self._queue: deque[Task] = deque()
        self._wait = Wait(f"a free worker of its server, which has {count}")
        # For --race: handlers of a single worker happen one after the other.
        self._last_end = SyncPoint() if count == 1 else None

    def __enter__(self) -> None:
        kernel = self._world.kernel
        if self._free:
            self._free -= 1
        else:
            assert kernel.current is not None
            self._queue.append(kernel.current)
            kernel.park(self._wait)
        if self._last_end is not None:
            self._world.take_over(self._last_end)

    def __exit__(self, *_: object) -> None:
        if self._last_end is not None:
            self._world.hand_over(self._last_end)
        if self._queue:
            self._world.kernel.wake(self._queue.popleft())
        else:
            self._free += 1
