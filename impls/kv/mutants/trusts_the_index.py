"""A handler reports success when its index is applied, whichever request is there.

``start`` names the index that a command will have, but only if it is ever committed.
"""
# breaks: safety | Raft §8: a reply follows the execution of this request

import threading
from typing import Any

import kv
from kv import Clerk as Clerk

from raftkit.contract import ApplyMsg


class KVServer(kv.KVServer):
    def __init__(self, *arguments: Any) -> None:
        self._applied = threading.Condition()
        super().__init__(*arguments)

    def submit(self, request: kv.Request) -> kv.Reply:
        index, _, is_leader = self._raft.start(request)
        with self._applied:
            is_done = is_leader and self._applied.wait_for(lambda: self.state.index >= index, 2)
            return kv.Reply(is_done, self.state.values.get(request.key, ""))

    def _apply(self, message: ApplyMsg) -> None:
        with self._applied:
            super()._apply(message)
            self._applied.notify_all()
