"""FastAPI and Starlette: they run as they are, and a handler without ``async`` gets a simulated thread from anyio."""

import asyncio
from collections.abc import Callable
from contextvars import copy_context
from functools import partial
from typing import Any

import anyio.to_thread

from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app.packages.seams import replaces
from raftkit.worlds.python._waits import loop_future


@replaces(anyio.to_thread, "run_sync")
async def _run_in_thread(
    server: AppServer, function: Callable[..., Any], *args: Any, limiter: Any = None, **_: Any
) -> Any:
    ended, finish = loop_future()
    call, task = partial(copy_context().run, function, *args), asyncio.current_task()

    def run() -> None:
        try:
            finish((call(), None))
        except Exception as error:
            finish((None, error))

    async with limiter or anyio.to_thread.current_default_thread_limiter():
        name = task.get_name() if task else "worker"
        thread = server.world.kernel.spawn(run, name=name, group=server.group, may_be_late=True)
        if server.world.recorder is not None:
            server.world.recorder.continues_in(thread.id)
        result, error = await ended
    if error is not None:
        raise error
    return result
