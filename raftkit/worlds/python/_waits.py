"""How a coroutine of a server waits for the world."""

from collections.abc import Callable
from typing import Any


def loop_future() -> tuple[Any, Callable[..., object]]:
    """Return a future of the running event loop, and a function that completes it from outside the loop."""
    import asyncio  # imported late: only implementations with an event loop need it

    loop = asyncio.get_running_loop()
    future = loop.create_future()

    def finish(value: Any = None) -> None:
        if not future.done():
            future.set_result(value)

    return future, lambda value=None: loop.is_closed() or loop.call_soon_threadsafe(finish, value)
