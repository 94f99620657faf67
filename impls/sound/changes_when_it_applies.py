"""Uses a configuration only once it is committed, as etcd's raft does.

That is safe if no server lags by two configurations. A leader appends a change only after the previous one is
committed. So the last but one in a log is committed, also for a server that has lost its commit index in a restart.
"""

from complete import LEADER, Members
from complete import Raft as Complete


class Raft(Complete):
    in_force = "applied"

    def _members(self) -> Members:
        last_but_one, _ = self.log.configurations[-2:][0]
        return self.log.members_at(max(self.commit_index, last_but_one))

    def _may_begin_change(self) -> bool:
        """The old voters commit a change, so they refuse an earlier leader's: no commit in our term is needed."""
        return not self._is_change_open()

    def _may_stand(self) -> bool:
        return self._me in self._members().voters

    def _takes_entries(self) -> bool:
        """A leader that leaves must not get ahead: the others may need its vote before they know of the commit."""
        return super()._takes_entries() and self._me in self.log.members_at(self.log.last_index).voters

    def _commit(self, index: int) -> None:
        before = self._members()
        super()._commit(index)
        if self._members() != before:
            self._postpone_election()  # a new voter needs time to answer before the quorum is checked

    def _after_commit(self) -> None:
        """A commit may have removed a voter. Then fewer servers are a majority, and they may have later entries."""
        super()._after_commit()
        if self.role == LEADER:
            self._advance_commit_index()
