"""Short runs that are written down event by event, and their causes."""

from typing import Any

from oracles.history import History

from raftkit.explain.failure import from_trace
from raftkit.model import MS, Explanation, Failure
from raftkit.trace import Persisted, ServerCreated, SnapshotTaken, StateRead


class Story(History):
    """A history in which all servers have started, and time can pass."""

    def __init__(self, servers: int = 3) -> None:
        super().__init__(servers)
        self._waited_ns = 0
        for server in range(servers):
            self.add(ServerCreated(self.now, server, 1, 0, 0))

    @property
    def now(self) -> int:
        return super().now + self._waited_ns

    def wait(self, ms: int) -> "Story":
        self._waited_ns += ms * MS
        return self

    def in_term(self, server: int, term: int) -> "Story":
        self.add(StateRead(self.now, server, term, False))
        return self

    def ask(
        self, source: int, target: int, term: int, last: tuple[int, int] = (0, 0), **reply: Any
    ) -> "Story":
        """A request for a vote, with the index and the term of the last entry; it is lost if it has no reply."""
        call = self.send(source, target, "request_vote", term=term, candidate_id=source, last_log_index=last[0], last_log_term=last[1])  # fmt: skip
        if reply:
            self.answer(self.reply(self.deliver(call), **{"term": term, **reply}))
        return self

    def refuse(self, source: int, target: int, term: int, prev: tuple[int, int], **reply: Any) -> "Story":
        """A heartbeat that is refused."""
        call = self.deliver(self.send_append(source, target, term, prev, ()))
        self.answer(self.reply(call, **{"term": term, "success": False, **reply}))
        return self

    def saves(self, server: int, size: int, snapshot: int | None = None) -> "Story":
        self.add(Persisted(self.now, server, size, snapshot))
        return self

    def compacts(self, server: int, index: int, size: int = 5) -> "Story":
        self.add(SnapshotTaken(self.now, server, index, size))
        return self

    def explained(self, kind: str, **fields: Any) -> Failure:
        return from_trace(Failure(kind=kind, summary="", **fields), self.events)

    def cause(self, kind: str, **fields: Any) -> Explanation:
        explanation = self.explained(kind, **fields).explanation
        assert explanation is not None
        return explanation


def replicated(servers: int = 3) -> Story:
    """S0 leads term 1, and S1 has acknowledged its entries 1 and 2."""
    story = Story(servers)
    story.start(0, 11, 1, 1).start(0, 12, 2, 1).append(0, 1, 1, (0, 0), [(1, 11), (1, 12)])
    return story
