"""A base class for adapters of libraries that use asyncio.

It works like :class:`raftkit.contract.adapter.Adapter`, but ``open``, ``tick``, ``step``, ``propose``, ``compact``
and the optional ``begin_`` methods are coroutines. Only one runs at a time, so none may wait for another server.
``kill`` runs only after ``open`` has ended; if the server crashes before that, it does not run.
"""

import asyncio
from collections.abc import Callable, Coroutine, Sequence
from contextlib import suppress
from functools import wraps
from typing import Any

from raftkit.contract import ApplyChannel, Peer, Persister
from raftkit.contract._adapter_base import WAITS, AdapterBase, Driver, Message, Request


class AsyncAdapter(AdapterBase):
    """An adapter in an event loop. :class:`AdapterBase` explains its attributes."""

    _raftkit: "_Driver"

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        if all(cls.kill is not base.kill for base in cls.__bases__ if issubclass(base, AsyncAdapter)):
            cls.kill = _after_open(cls.kill)  # type: ignore[method-assign, assignment]

    def __init__(
        self,
        peers: Sequence[Peer],
        me: int,
        persister: Persister,
        apply_ch: ApplyChannel,
        voters: Sequence[int] | None = None,
    ) -> None:
        self._raftkit = _Driver(self, peers, me, persister, apply_ch, voters)
        self._raftkit.run()

    # -- for the subclass to write ---------------------------------------------

    async def open(self) -> None:
        """Make the library's node."""
        raise NotImplementedError

    async def tick(self) -> None:
        """Tell the node that time has passed. A node with its own timers needs no ticks."""

    async def step(self, sender: int, kind: str, message: Message) -> None:
        """Give a message to the node."""
        raise NotImplementedError

    async def propose(self, command: Any) -> int | None:
        """Give a command to the node, which leads; return how many of the service's commands its log then has.

        Return None if the node refuses the command, as during a transfer.
        """
        raise NotImplementedError

    async def compact(self, applied: int, snapshot: bytes) -> None:
        """Remove the service's first ``applied`` commands from the log, and save the rest with the snapshot."""
        raise NotImplementedError("for snapshots (2D), an adapter needs a method compact()")

    # -- for the library's own tasks to call ------------------------------------

    async def call(
        self, to: int, kind: str, message: Message, timeout: float | None = None
    ) -> Message | None:
        """Send a request, as an RPC client does, and return the reply that the other server's ``step`` sends back.

        The result is None if the request or the reply is lost, or if ``timeout`` seconds pass first. The reply is not
        given to ``step``. Do not await this in ``tick``, ``step`` or ``propose``: the server would answer nothing
        meanwhile.
        """
        return await self._raftkit.call(to, kind, message, timeout)

    # -- the contract ----------------------------------------------------------

    async def start(self, command: Any) -> tuple[int, int, bool]:
        """Propose a command, if this server leads."""
        async with self._raftkit.lock:
            term, leads = self._raftkit.method("state")()
            index = await self._raftkit.method("propose")(command) if leads else None
            return (-1, term, False) if index is None else (index, term, True)

    async def get_state(self) -> tuple[int, bool]:
        """The term, and whether this server leads."""
        async with self._raftkit.lock:
            term, leads = self._raftkit.method("state")()
            return term, leads

    async def snapshot(self, index: int, snapshot: bytes) -> None:
        """Compact the log, unless a later snapshot has come from the leader meanwhile."""
        async with self._raftkit.lock:
            if index > self._raftkit.compacted:
                self._raftkit.compacted = index
                await self._raftkit.method("compact")(index, snapshot)

    # -- the optional parts of the contract: a subclass gets those that it has written -----

    async def _raftkit_read_index(self) -> int | None:
        answers: asyncio.Queue[int | None] = asyncio.Queue()
        async with self._raftkit.lock:
            token = self._raftkit.open_read(answers)
            await self._raftkit.method("begin_read")(token)
        try:
            return await asyncio.wait_for(answers.get(), self.read_seconds)
        except TimeoutError:
            self._raftkit.reads.pop(token, None)
            return None

    async def _raftkit_change_members(self, voters: Sequence[int], learners: Sequence[int]) -> Any:
        async with self._raftkit.lock:
            _, leads = self._raftkit.method("state")()
            return leads and await self._raftkit.method("begin_change")(voters, learners)

    async def _raftkit_get_members(self) -> Any:
        async with self._raftkit.lock:
            return self._raftkit.method("current_members")()

    async def _raftkit_transfer_leadership(self, to: int) -> None:
        async with self._raftkit.lock:
            _, leads = self._raftkit.method("state")()
            if leads:
                await self._raftkit.method("begin_transfer")(to)

    # -- inside ----------------------------------------------------------------

    @staticmethod
    def _raftkit_handler(kind: str) -> Any:
        async def receive(self: AsyncAdapter, message: Message) -> Message:
            return await self._raftkit.receive(kind, message)

        receive.__doc__ = f"Take a message {kind}."
        return receive


def _after_open(kill: Callable[[Any], Any]) -> Callable[[Any], Any]:
    """Delay a subclass's ``kill`` until ``open`` has ended: it ends the tasks that ``open`` makes."""

    @wraps(kill)
    def kill_if_open(self: AsyncAdapter) -> Any:
        return kill(self) if self._raftkit.is_open else AdapterBase.kill(self)

    return kill_if_open


class _Driver(Driver):
    """Runs an adapter in an event loop."""

    def __init__(self, adapter: AsyncAdapter, *arguments: Any) -> None:
        super().__init__(adapter, *arguments)
        self.lock = asyncio.Lock()
        self.is_open = False
        self._turns = {peer: asyncio.Lock() for peer in self.others}
        self.committed = asyncio.Queue()
        self._tasks: set[asyncio.Task[None]] = set()

    def run(self) -> None:
        """Open the node, and begin to tick and to apply."""
        self._spawn(
            self._run_ticks(), "ticks"
        )  # the first task: it opens the node before any other gets the lock
        self._spawn(self._run_applies(), "applies")

    async def receive(self, kind: str, message: Message) -> Message:
        """Give a message to the node, and return its reply."""
        await self._await_earlier(message)
        if self.replies is not None and kind in self.replies:
            return await self._await_reply(kind, message, Request(self.replies[kind], asyncio.Event()))
        async with self.lock:
            if self.replies is not None:  # this kind has no reply
                await self._take(message)
                return {}
            await self._take(message, Request(None))
            return self._end_request(message["sender"], kind)

    async def call(self, to: int, kind: str, message: Message, timeout: float | None) -> Message | None:
        """Send a request, and wait for its reply."""
        request = self._labelled(to, kind, message)
        answers: asyncio.Queue[Message | None] = asyncio.Queue()

        async def run() -> None:
            answer = await self.peers[to].call_async(kind, request)
            if answer and "stamp" in answer:
                await self._await_earlier(answer)
            answers.put_nowait(self._result_of_call(to, answer))

        self._spawn(run(), f"{kind} to S{to}")
        try:
            return await asyncio.wait_for(answers.get(), timeout)
        except TimeoutError:
            return None

    async def _await_earlier(self, message: Message) -> None:
        for pause in self._pauses_before(message):
            await asyncio.sleep(pause)

    async def _await_reply(self, kind: str, message: Message, request: Request) -> Message:
        async with self._turns[message["sender"]]:
            async with self.lock:
                was_taken = await self._take(message, request)
            for _ in range(WAITS):
                if was_taken and request.reply is None:
                    with suppress(TimeoutError):
                        await asyncio.wait_for(request.answered.wait(), self.adapter.reply_seconds / WAITS)
            async with self.lock:
                return self._end_request(message["sender"], kind)

    async def _take(self, message: Message, request: Request | None = None) -> bool:
        """Give a message to the node, unless it comes too late."""
        arguments = self._admit(message, request)
        if arguments is not None:
            await self.method("step")(*arguments)
        return arguments is not None

    def _begin_call(self, to: int, kind: str, message: Message) -> None:
        self._spawn(self._run_call(to, kind, message), f"{kind} to S{to}")

    def _spawn(self, work: Coroutine[Any, Any, None], name: str) -> None:
        task = asyncio.create_task(work, name=name)
        self._tasks.add(task)  # asyncio keeps only weak references
        task.add_done_callback(self._tasks.discard)

    async def _run_call(self, to: int, kind: str, message: Message) -> None:
        answer = await self.peers[to].call_async(kind, message)
        if answer and "stamp" in answer:
            await self._await_earlier(answer)
            async with self.lock:
                await self._take(answer)

    async def _run_ticks(self) -> None:
        async with self.lock:
            await self.method("open")()
            self.compacted, self.is_open = self.applied.read(), True
        if self.is_dead and asyncio.iscoroutine(ending := self.method("kill")()):
            await ending
        while not self.is_dead:
            async with self.lock:
                await self.method("tick")()
            await asyncio.sleep(self.adapter.tick_seconds)

    async def _run_applies(self) -> None:
        while (message := await self.committed.get()) is not None and not self.is_dead:
            await self.apply_ch.put_async(message)
