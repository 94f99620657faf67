"""A correct Raft: a change is in force when the service has taken all commands before it."""

from complete import COMMAND, LEADER, ApplyMsg
from complete import Raft as Complete


class Raft(Complete):
    in_force = "applied"

    def _members(self):
        return self.log.members_at(max(self.last_applied, self.log.base_index))

    def _is_change_open(self):
        return self.log.configurations[-1][0] > max(self.last_applied, self.log.base_index)

    def _has_unapplied_changes(self):
        return self.log.members_at(self.commit_index) != self._members() or any(
            self.last_applied < index <= self.commit_index for index, _ in self.log.configurations[1:]
        )

    def _may_stand(self):
        return self._me in self._members().voters

    def _on_timeout(self):
        # A leader appends a change only when the one before it is committed.
        if (last_but_one := self.log.configurations[-2:][0][0]) > self.commit_index:
            self._commit(last_but_one)
        if self.role != LEADER and self._has_unapplied_changes():
            self._postpone_election()
        else:
            super()._on_timeout()

    def _takes_entries(self):
        return super()._takes_entries() and self._me in self.log.members_at(self.log.last_index).voters

    def transfer_leadership(self, to):
        pass

    def _messages_to_apply(self):
        if self._snapshot_to_apply:
            return super()._messages_to_apply()
        index = self.last_applied = self.last_applied + 1
        (entry,) = self.log.between(index, index)
        if entry.kind == COMMAND:
            return [ApplyMsg(True, entry.command, self.log.commands_at(index))]
        if self.role == LEADER:
            self._postpone_election()
            self._readers_wake.notify_all()
            self._after_commit()
        if self.role == LEADER:
            self._advance_commit_index()
        return []
