"""Who is asked to append where all is committed takes nothing, and answers with its commit index (as in etcd).

An acknowledgement says how far the logs match, which may be less than the message brought.
"""

from dataclasses import dataclass

from reference import AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference


@dataclass(slots=True)
class Reply(AppendEntriesReply):
    match_index: int = 0


class Raft(Reference):
    def append_entries(self, args: AppendEntriesArgs) -> Reply:
        with self._lock:
            if args.term >= self.current_term and args.prev_log_index < self.commit_index:
                self._follow(args.term)
                return Reply(self.current_term, success=True, match_index=self.commit_index)
        reply = super().append_entries(args)
        return Reply(reply.term, reply.success, reply.conflict_index, args.prev_log_index + len(args.entries))

    def _on_appended(self, peer: int, args: AppendEntriesArgs, reply: AppendEntriesReply | None) -> None:
        if isinstance(reply, Reply) and reply.success:
            self.match_index[peer] = max(reply.match_index, self.match_index[peer])
            self._advance_commit_index()
            self._send_from(peer, reply.match_index + 1)
        else:
            super()._on_appended(peer, args, reply)
