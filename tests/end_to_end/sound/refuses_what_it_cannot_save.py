"""A follower whose disk fails takes its changes back, and refuses the message."""

from reference import AppendEntriesArgs, AppendEntriesReply, Entry
from reference import Raft as Reference


class Raft(Reference):
    def _observe_term(self, term: int) -> None:
        before = self.current_term, self.voted_for, self.role
        try:
            super()._observe_term(term)
        except OSError:
            self.current_term, self.voted_for, self.role = before
            raise

    def _store(self, prev: int, entries: list[Entry]) -> None:
        before = self.log
        self.log = type(before)(before.base_index, before.base_term, before.entries)
        try:
            super()._store(prev, entries)
        except OSError:
            self.log = before
            raise

    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        try:
            return super().append_entries(args)
        except OSError:
            return AppendEntriesReply(args.term, False, args.prev_log_index + 1)
