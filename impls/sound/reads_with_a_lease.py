"""Reads with a lease (thesis §6.4.1): for a while after a majority has answered a heartbeat, the leader allows reads
without a round. When the lease is over, it uses a round again.

Sound while no clock drifts by more than ``lease_drift``: each of these followers ignores candidates for the shortest
election timeout after it got the heartbeat, and the lease ends before that.
"""

import time
from collections.abc import Callable
from typing import Any

from complete import ELECTION_TIMEOUT_SECONDS, LEADER
from complete import Raft as Complete


class Raft(Complete):
    lease_drift = 0.1

    def _restore(self) -> None:
        super()._restore()
        self._started_at = time.monotonic()

    def _ignores_candidates(self) -> bool:
        """A server may have answered a heartbeat just before its restart."""
        return (
            super()._ignores_candidates() or time.monotonic() < self._started_at + ELECTION_TIMEOUT_SECONDS[0]
        )

    def _become_leader(self) -> None:
        self._granted_at: dict[int, float] = {}  # when the latest request was sent that the peer has answered
        self._has_transferred = False
        super()._become_leader()

    def _call(self, peer: int, method: str, args: Any, on_reply: Callable[[int, Any, Any], None]) -> None:
        sent_at = self._now()

        def on_answer(peer: int, args: Any, reply: Any) -> None:
            if reply is not None and self.role == LEADER:
                self._extend_lease(peer, sent_at)
            on_reply(peer, args, reply)

        super()._call(peer, method, args, on_answer)

    def _extend_lease(self, peer: int, sent_at: float) -> None:
        self._granted_at[peer] = max(sent_at, self._granted_at.get(peer, sent_at))

    def _begin_transfer(self, to: int) -> None:
        """TimeoutNow may arrive at any time, also after the transfer has been given up. So the lease never returns."""
        self._has_transferred = True
        super()._begin_transfer(to)

    def _confirm_leadership(self) -> bool:
        return (self._may_use_lease() and self._has_lease()) or super()._confirm_leadership()

    def _may_use_lease(self) -> bool:
        return not self._has_transferred

    def _has_lease(self) -> bool:
        since = self._now() - self._lease_seconds()
        return self._is_majority({self._me, *(peer for peer, at in self._granted_at.items() if at > since)})

    def _lease_seconds(self) -> float:
        """Our clock may be slow while a follower's is fast."""
        return ELECTION_TIMEOUT_SECONDS[0] * (1 - self.lease_drift) / (1 + self.lease_drift)

    def _now(self) -> float:
        return time.monotonic()
