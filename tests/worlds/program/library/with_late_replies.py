"""The library beside this file, if it sent its messages only at its next tick."""

from typing import ClassVar

from raft import Raft as Prompt


class Raft(Prompt):
    replies: ClassVar = {"request_vote": "vote", "append_entries": "appended", "install_snapshot": "appended"}

    def step(self, sender, kind, message):
        unsent, self.node.messages = self.node.messages, []
        self.node.step(sender, kind, message)
        unsent, self.node.messages = unsent + self.node.messages, []
        self.pass_on()
        self.node.messages = unsent
