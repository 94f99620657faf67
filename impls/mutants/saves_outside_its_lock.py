"""What is to be saved is copied under the lock, and written after it: an older copy may replace a newer one.

Written by somebody whose disk is slow, and who has heard that nobody should wait for it with a lock in hand. Each message is answered
after its own copy was written, and what another thread writes then may lack what was answered for.
"""
# breaks: safety | Raft §5.1, Figure 2: persistent state is updated before a server answers
# caught: lab 3 TestSnapshotAllCrash2D | oracles 3 TestSnapshotAllCrash2D | storm - | chaos 4 TestBadDisksChaos

from collections.abc import Callable
from typing import Any

import msgspec
from reference import AppendEntriesArgs, AppendEntriesReply, RequestVoteArgs, RequestVoteReply
from reference import Raft as Reference


class Raft(Reference):
    def _save(self, snapshot: bytes | None = None) -> None:
        if snapshot is not None:
            super()._save(snapshot)

    def _write(self) -> None:
        with self._lock:
            log = self.log
            state = (self.current_term, self.voted_for, log.base_index, log.base_term, log.encoded)
            data = msgspec.msgpack.encode(state)
        self._persister.save_raft_state(data)

    def _run_call(self, peer: int, method: str, args: Any, on_reply: Callable[[int, Any, Any], None]) -> None:
        self._write()
        super()._run_call(peer, method, args, on_reply)

    def request_vote(self, args: RequestVoteArgs) -> RequestVoteReply:
        reply = super().request_vote(args)
        self._write()
        return reply

    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        reply = super().append_entries(args)
        self._write()
        return reply
