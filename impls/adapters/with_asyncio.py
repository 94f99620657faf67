"""The library beside this file with a task of its own: it saves and sends a moment after each step."""

import asyncio
import pickle
from typing import ClassVar

from stand_in import Node

from raftkit.contract.adapter import Message
from raftkit.contract.async_adapter import AsyncAdapter


class Raft(AsyncAdapter):
    kinds = ("request_vote", "vote", "append_entries", "install_snapshot", "appended")
    transport_keeps_order = False
    replies: ClassVar = {"request_vote": "vote", "append_entries": "appended", "install_snapshot": "appended"}

    async def open(self) -> None:
        saved = self.persister.read_raft_state()
        state, self.applied = pickle.loads(saved) if saved else (None, 0)
        self.node = Node(self.me, self.others, state, (self.applied, self.persister.read_snapshot()))
        self.has_news = asyncio.Event()
        self.worker = asyncio.create_task(self._pass_on())

    async def tick(self) -> None:
        self.node.tick()
        self.has_news.set()

    async def step(self, sender: int, kind: str, message: Message) -> None:
        self.node.step(sender, kind, message)
        self.has_news.set()

    async def propose(self, command: object) -> int:
        self.node.propose(command)
        self.has_news.set()
        return self.node.snapshot[0] + len(self._commands())

    def state(self) -> tuple[int, bool]:
        return self.node.term, self.node.leads

    async def compact(self, applied: int, snapshot: bytes) -> None:
        if (count := applied - self.node.snapshot[0]) > 0:  # else a later snapshot has just arrived
            self.node.compact(self._commands()[count - 1], (applied, snapshot))
            self._save()

    def kill(self) -> None:
        super().kill()
        self.worker.cancel()

    async def _pass_on(self) -> None:
        while await self.has_news.wait():
            await asyncio.sleep(0.001)
            self.has_news.clear()
            self._save()
            while self.node.messages:
                self.send(*self.node.messages.pop(0))
            for entry in self.node.ready():
                if entry is None:
                    self.apply_snapshot(*self.node.snapshot, self.node.base_term)
                elif entry["command"] is not None:
                    self.apply(entry["command"])

    def _commands(self) -> list[int]:
        """Where the service's commands are in the log; the library's empty entries have no index in the lab."""
        entries = enumerate(self.node.log, self.node.base + 1)
        return [index for index, entry in entries if entry["command"] is not None]

    def _save(self) -> None:
        applied, snapshot = self.node.snapshot
        self.persister.save_state_and_snapshot(pickle.dumps((self.node.state, applied)), snapshot)
