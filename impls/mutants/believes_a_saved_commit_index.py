"""The leader's commit index is saved as it comes, and after a restart everything up to there is applied.

Written by somebody who wants a server to be ready at once. The leader has committed its own entries; the follower that was told of it
may have had others at these indexes.
"""
# breaks: safety | Raft §5.3, Figure 2: commit_index is volatile, and never beyond what the leader vouches for
# caught: lab - | oracles - | storm 14 TestCrashStorm | chaos 1 TestCrashBeforeRepairChaos

import msgspec
from reference import AppendEntriesArgs, AppendEntriesReply, Entry, Log
from reference import Raft as Reference

from raftkit.contract import ApplyChannel, Peer, Persister


class Raft(Reference):
    _leader_commit = 0

    def __init__(self, peers: list[Peer], me: int, persister: Persister, apply_ch: ApplyChannel) -> None:
        super().__init__(peers, me, persister, apply_ch)
        with self._lock:
            self._commit(max(self.commit_index, min(self._leader_commit, self.log.last_index)))

    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        with self._lock:
            if args.term >= self.current_term and args.leader_commit > self._leader_commit:
                self._leader_commit = args.leader_commit
                self._save()
        return super().append_entries(args)

    def _save(self, snapshot: bytes | None = None) -> None:
        log = self.log
        state = (
            self.current_term,
            self.voted_for,
            log.base_index,
            log.base_term,
            log.encoded,
            self._leader_commit,
        )
        data = msgspec.msgpack.encode(state)
        if snapshot is None:
            self._persister.save_raft_state(data)
        else:
            self._persister.save_state_and_snapshot(data, snapshot)

    def _restore(self) -> None:
        if state := self._persister.read_raft_state():
            saved = msgspec.msgpack.decode(state, type=tuple[int, int | None, int, int, list[Entry], int])
            self.current_term, self.voted_for, base_index, base_term, entries, self._leader_commit = saved
            self.log = Log(base_index, base_term, entries)
