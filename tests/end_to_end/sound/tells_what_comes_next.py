"""Every answer tells which entry the follower wants next: behind all that it knows to be the leader's, if it accepts.

That is what it has accepted in this term, and what is committed: of that it takes nothing again (as in etcd).
"""

from dataclasses import dataclass

from reference import AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference


@dataclass(slots=True)
class Reply:
    term: int
    success: bool
    next_index: int


class Raft(Reference):
    _agreed = (0, 0)  # a term, and the last index that its leader is known to have too

    def append_entries(self, args: AppendEntriesArgs) -> Reply:  # type: ignore[override]
        with self._lock:
            if args.term >= self.current_term and args.prev_log_index < self.commit_index:
                self._follow(args.term)
                return self._accept(args.term, self.commit_index)
        reply = super().append_entries(args)
        with self._lock:
            if reply.success and self.current_term == args.term:
                return self._accept(args.term, args.prev_log_index + len(args.entries))
            return Reply(reply.term, False, reply.conflict_index)

    def _accept(self, term: int, index: int) -> Reply:
        self._agreed = max(self._agreed, (term, index))
        return Reply(term, True, self._agreed[1] + 1)

    def _on_appended(self, peer: int, args: AppendEntriesArgs, reply: Reply | None) -> None:  # type: ignore[override]
        if reply is not None and reply.success:
            self.next_index[peer] = min(self.next_index[peer], reply.next_index)
            self._note_match(peer, reply.next_index - 1)
        else:
            refusal = reply and AppendEntriesReply(reply.term, False, reply.next_index)
            super()._on_appended(peer, args, refusal)
