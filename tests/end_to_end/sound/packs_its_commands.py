"""A command travels and is saved as text: what it was is known again when it is applied."""

import json
from typing import Any

from reference import Raft as Reference

from raftkit.contract import ApplyMsg


class Raft(Reference):
    def start(self, command: Any) -> tuple[int, int, bool]:
        return super().start(json.dumps(command))

    def _messages_to_apply(self) -> list[ApplyMsg]:
        messages = super()._messages_to_apply()
        for message in messages:
            if message.command_valid:
                message.command = json.loads(message.command)
        return messages
