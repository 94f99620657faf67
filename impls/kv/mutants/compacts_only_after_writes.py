"""A server looks at the size of the log only after a write.

A Get changes nothing, but it is an entry of the log like any other.
"""
# breaks: resources | Raft §7: the log does not grow without bound

import kv
from kv import Clerk as Clerk

from raftkit.contract import ApplyMsg


class KVServer(kv.KVServer):
    def _apply(self, message: ApplyMsg) -> None:
        self.state.index = message.command_index
        self._answer(message.command, self._execute(message.command))
        if message.command.kind != kv.GET:
            self._compact()
