"""Replies say how a follower's log ends, and the same end is the same log (Raft §5.3, Log Matching).

A leader that has that very entry knows what the follower has, also by a refusal or by an answer to a heartbeat.
"""

from dataclasses import dataclass

from reference import AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference


@dataclass(slots=True)
class Reply(AppendEntriesReply):
    last_log_index: int = 0
    last_log_term: int = 0


class Raft(Reference):
    def append_entries(self, args: AppendEntriesArgs) -> Reply:
        reply = super().append_entries(args)
        with self._lock:
            last, term = self.log.last_index, self.log.term_at(self.log.last_index)
            is_current = self.current_term == reply.term  # else it speaks of another term's log
            end = (last, term) if is_current else (0, 0)
            return Reply(reply.term, reply.success, reply.conflict_index, *end)

    def _on_appended(self, peer: int, args: AppendEntriesArgs, reply: AppendEntriesReply | None) -> None:
        if isinstance(reply, Reply) and reply.term == self.current_term:
            index = reply.last_log_index
            if (
                self.log.base_index < index <= self.log.last_index
                and self.log.term_at(index) == reply.last_log_term
            ):
                self.match_index[peer] = max(index, self.match_index[peer])
                self._advance_commit_index()
        super()._on_appended(peer, args, reply)
