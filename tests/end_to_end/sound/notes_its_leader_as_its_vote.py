"""Who hears from a term's leader notes it as its vote in that term, as many students do.

That leader is elected: a vote that it is granted when its request comes late elects nobody, and nobody else gets one.
"""

from reference import AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference


class Raft(Reference):
    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        with self._lock:
            self._observe_term(args.term)
            if args.term == self.current_term and self.voted_for != args.leader_id:
                self.voted_for = args.leader_id
                self._save()
        return super().append_entries(args)
