"""A base class for adapters of libraries that use asyncio.

It works like :class:`raftkit.contract.adapter.Adapter`, but ``open``, ``tick``, ``step``, ``propose`` and ``compact``
are coroutines. Only one of them runs at a time, so none of them may wait for another server.
"""

import asyncio
from collections.abc import Coroutine, Sequence
from contextlib import suppress
from typing import Any

from raftkit.contract import ApplyChannel, Peer, Persister
from raftkit.contract._adapter_base import WAITS, AdapterBase, Message, Request


class AsyncAdapter(AdapterBase):
    """An adapter in an event loop. :class:`AdapterBase` explains its attributes."""

    def __init__(self, peers: Sequence[Peer], me: int, persister: Persister, apply_ch: ApplyChannel) -> None:
        super().__init__(peers, me, persister, apply_ch)
        self._lock = asyncio.Lock()
        self._turns = {peer: asyncio.Lock() for peer in self.others}
        self._committed = asyncio.Queue()
        self._tasks: set[asyncio.Task[None]] = set()
        self._spawn(
            self._run_ticks(), "ticks"
        )  # the first task: it opens the node before any other gets the lock
        self._spawn(self._run_applies(), "applies")

    # -- for the subclass to write ---------------------------------------------

    async def open(self) -> None:
        """Make the library's node."""
        raise NotImplementedError

    async def tick(self) -> None:
        """Tell the node that time has passed. A node with its own timers needs no ticks."""

    async def step(self, sender: int, kind: str, message: Message) -> None:
        """Give a message to the node."""
        raise NotImplementedError

    async def propose(self, command: Any) -> int:
        """Give a command to the node, which leads; return how many of the service's commands its log then has."""
        raise NotImplementedError

    async def compact(self, applied: int, snapshot: bytes) -> None:
        """Remove the service's first ``applied`` commands from the log, and save the rest with the snapshot."""
        raise NotImplementedError("for snapshots (2D), an adapter needs a method compact()")

    # -- the contract ----------------------------------------------------------

    async def start(self, command: Any) -> tuple[int, int, bool]:
        """Propose a command, if this server leads."""
        async with self._lock:
            term, leads = self.state()
            return (await self.propose(command), term, True) if leads else (-1, term, False)

    async def get_state(self) -> tuple[int, bool]:
        """The term, and whether this server leads."""
        async with self._lock:
            return self.state()

    async def snapshot(self, index: int, snapshot: bytes) -> None:
        """Compact the log, unless a later snapshot has come from the leader meanwhile."""
        async with self._lock:
            if index > self._compacted:
                self._compacted = index
                await self.compact(index, snapshot)

    # -- inside ----------------------------------------------------------------

    @staticmethod
    def _handler(kind: str) -> Any:
        async def receive(self: AsyncAdapter, message: Message) -> Message:
            return await self._receive(kind, message)

        receive.__doc__ = f"Take a message {kind}."
        return receive

    async def _receive(self, kind: str, message: Message) -> Message:
        if self.replies is not None and kind in self.replies:
            return await self._await_reply(kind, message, Request(self.replies[kind], asyncio.Event()))
        async with self._lock:
            if self.replies is not None:  # this kind has no reply
                await self._take(message)
                return {}
            await self._take(message, Request(None))
            return self._end_request(message["sender"], kind)

    async def _await_reply(self, kind: str, message: Message, request: Request) -> Message:
        async with self._turns[message["sender"]]:
            async with self._lock:
                was_taken = await self._take(message, request)
            for _ in range(WAITS):
                if was_taken and request.reply is None:
                    with suppress(TimeoutError):
                        await asyncio.wait_for(request.answered.wait(), self.reply_seconds / WAITS)
            async with self._lock:
                return self._end_request(message["sender"], kind)

    async def _take(self, message: Message, request: Request | None = None) -> bool:
        """Give a message to the node, unless it comes too late."""
        arguments = self._admit(message, request)
        if arguments is not None:
            await self.step(*arguments)
        return arguments is not None

    def _begin_call(self, to: int, kind: str, message: Message) -> None:
        self._spawn(self._run_call(to, kind, message), f"{kind} to S{to}")

    def _spawn(self, work: Coroutine[Any, Any, None], name: str) -> None:
        task = asyncio.create_task(work, name=name)
        self._tasks.add(task)  # asyncio keeps only weak references
        task.add_done_callback(self._tasks.discard)

    async def _run_call(self, to: int, kind: str, message: Message) -> None:
        answer = await self._peers[to].call_async(kind, message)
        if answer and "stamp" in answer:
            async with self._lock:
                await self._take(answer)

    async def _run_ticks(self) -> None:
        async with self._lock:
            await self.open()
            self._compacted = self.applied
        while not self._is_dead:
            async with self._lock:
                await self.tick()
            await asyncio.sleep(self.tick_seconds)

    async def _run_applies(self) -> None:
        while (message := await self._committed.get()) is not None and not self._is_dead:
            await self._apply_ch.put_async(message)
