"""A failed call raises, as in most RPC frameworks, and a candidate collects these errors with ``asyncio.gather``.

Sound: each vote counts as soon as it arrives. Only the errors wait for the slowest call, which may take seconds.
"""

import asyncio
from typing import Any

from reference_asyncio import CANDIDATE, HEARTBEAT_SECONDS, RequestVoteArgs
from reference_asyncio import Raft as Reference

from raftkit.contract import log


class Raft(Reference):
    def __init__(self, *arguments: Any) -> None:
        self._rounds: set[asyncio.Task[None]] = set()  # unlike duties, they outlast the candidacy
        super().__init__(*arguments)

    async def _ask_for_votes(self) -> None:
        args = RequestVoteArgs(self.current_term, self._me, self.log.last_index, self.log.last_term)
        while (left := self._election_at - self._now()) > 0:
            task = asyncio.create_task(self._ask_all(args))
            self._rounds.add(task)
            task.add_done_callback(self._rounds.discard)
            await asyncio.sleep(min(left, HEARTBEAT_SECONDS))
        self._stand_for_election()

    async def _ask_all(self, args: RequestVoteArgs) -> None:
        calls = [self._ask_for_vote(peer, args) for peer in self._others if peer not in self._answered]
        for outcome in await asyncio.gather(*calls, return_exceptions=True):
            if isinstance(outcome, ConnectionError):
                log.vote(str(outcome))
            elif outcome is not None:
                raise outcome

    async def _ask_for_vote(self, peer: int, args: RequestVoteArgs) -> None:
        reply = await self._peers[peer].call_async("request_vote", args)
        if reply is None:
            raise ConnectionError(f"server {peer} does not answer")
        self._observe_term(reply.term)
        if self.role == CANDIDATE and self.current_term == args.term:
            self._answered.add(peer)
            if reply.vote_granted:
                self._count_vote(peer)

    async def kill(self) -> None:
        for task in self._rounds:
            task.cancel()
        await super().kill()
