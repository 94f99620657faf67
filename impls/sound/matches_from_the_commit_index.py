"""A new leader sets each match index to its commit index, and not to 0. That can commit nothing new."""

from collections.abc import Sequence

from reference import LEADER, AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference

from raftkit.contract import ApplyChannel, Peer, Persister


class Raft(Reference):
    def __init__(self, peers: Sequence[Peer], me: int, persister: Persister, apply_ch: ApplyChannel) -> None:
        super().__init__(peers, me, persister, apply_ch)
        self.match_index = [0] * len(peers)

    def _count_vote(self, voter: int) -> None:
        self._votes.add(voter)
        if 2 * len(self._votes) > len(self._peers):
            self.role = LEADER
            self.next_index = [self.log.last_index + 1] * len(self._peers)
            for peer in range(len(self._peers)):
                self.match_index[peer] = self.commit_index
            self._is_busy = [False] * len(self._peers)
            self._ticker_wakes.notify()

    def _on_appended(self, peer: int, args: AppendEntriesArgs, reply: AppendEntriesReply | None) -> None:
        if reply is None or reply.success:
            super()._on_appended(peer, args, reply)
        else:
            self._send_from(peer, reply.conflict_index)

    def _send_from(self, peer: int, index: int) -> None:
        """A follower may have less than its match index says, so that index does not limit the next one."""
        self._is_busy[peer] = False
        self.next_index[peer] = max(min(self.next_index[peer], index), 1)
        if self.next_index[peer] <= self.log.last_index:
            self._send_entries(peer)
