"""A leader never resets its match indexes. It notes the term of each, and counts only those of its own term."""

from collections.abc import Sequence

from reference import LEADER, AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference

from raftkit.contract import ApplyChannel, Peer, Persister


class Raft(Reference):
    def __init__(self, peers: Sequence[Peer], me: int, persister: Persister, apply_ch: ApplyChannel) -> None:
        super().__init__(peers, me, persister, apply_ch)
        self.match_index = [0] * len(peers)
        self._noted_in = [0] * len(peers)

    def _known(self, peer: int) -> int:
        return self.match_index[peer] if self._noted_in[peer] == self.current_term else 0

    def _count_vote(self, voter: int) -> None:
        self._votes.add(voter)
        if 2 * len(self._votes) > len(self._peers):
            self.role = LEADER
            self.next_index = [self.log.last_index + 1] * len(self._peers)
            self._is_busy = [False] * len(self._peers)
            self._ticker_wakes.notify()

    def _on_appended(self, peer: int, args: AppendEntriesArgs, reply: AppendEntriesReply | None) -> None:
        if reply is None or reply.success:
            super()._on_appended(peer, args, reply)
        elif args.prev_log_index > self._known(peer):
            self._send_from(peer, reply.conflict_index)

    def _note_match(self, peer: int, index: int) -> None:
        self.match_index[peer] = max(self._known(peer), index)
        self._noted_in[peer] = self.current_term
        self._advance_commit_index()
        self._send_from(peer, self.next_index[peer])

    def _send_from(self, peer: int, index: int) -> None:
        self._is_busy[peer] = False
        self.next_index[peer] = max(min(self.next_index[peer], index), self._known(peer) + 1)
        if self.next_index[peer] <= self.log.last_index:
            self._send_entries(peer)

    def _advance_commit_index(self) -> None:
        have = sorted([self.log.last_index, *(self._known(peer) for peer in self._others)])
        index = have[(len(have) - 1) // 2]
        if index > self.commit_index and self.log.term_at(index) == self.current_term:
            self._commit(index)
