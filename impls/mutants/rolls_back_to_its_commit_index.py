"""A follower that finds a conflict drops all behind its commit index, also what it has acknowledged.

Written by somebody who takes what is not known to be committed for worthless. It may be committed, and this server has not heard of it.
"""
# breaks: safety | Raft §5.3, Figure 2: AppendEntries, rules 2 and 3
# caught: lab 1 TestUnreliableChurn2C | oracles 1 TestUnreliableChurn2C | storm 1 TestCrashStorm | chaos 1 TestPartialPartitionChaos

from reference import AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference


class Raft(Reference):
    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        reply = super().append_entries(args)
        with self._lock:
            is_conflict = args.prev_log_index <= self.log.last_index and args.term == self.current_term
            if not reply.success and is_conflict and self.log.last_index > self.commit_index:
                self.log.truncate(self.commit_index + 1)
                self._save()
                reply.conflict_index = self.commit_index + 1
        return reply
