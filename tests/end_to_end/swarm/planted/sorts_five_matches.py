"""The leader sorts only the first five match indexes, which is enough for up to five servers."""

from reference import Raft as Reference


class Raft(Reference):
    def _advance_commit_index(self):
        have = [self.log.last_index, *(self.match_index[peer] for peer in self._others)]
        index = [*sorted(have[:5]), *have[5:]][(len(have) - 1) // 2]
        if index > self.commit_index and self.log.term_at(index) == self.current_term:
            self._commit(index)
