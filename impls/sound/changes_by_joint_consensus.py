"""Changes any number of voters at once, through a configuration that needs a majority of both sets (thesis §4.3).

Two joint configurations that follow the same one overlap in its voters. So a new leader needs no commit in its own
term before a change.
"""

from collections.abc import Collection

from complete import LEADER, Members
from complete import Raft as Complete


class Raft(Complete):
    changes = "joint"

    def _may_begin_change(self) -> bool:
        return not self._is_change_open() and not self._members().old_voters

    def _is_allowed(self, wanted: Members) -> bool:
        return bool(wanted.voters)

    def _begin_change(self, wanted: Members) -> None:
        super()._begin_change(Members(wanted.voters, wanted.learners, self._members().voters))

    def _is_majority(self, servers: Collection[int]) -> bool:
        old = self._members().old_voters
        return super()._is_majority(servers) and (not old or 2 * len(set(old) & set(servers)) > len(old))

    def _may_stand(self) -> bool:
        configurations = self.log.members_since(self.commit_index)
        return any(self._me in (*members.voters, *members.old_voters) for members in configurations)

    def _after_commit(self) -> None:
        super()._after_commit()
        members = self._members()
        if self.role == LEADER and members.old_voters and not self._is_change_open():
            super()._begin_change(Members(members.voters, members.learners))
