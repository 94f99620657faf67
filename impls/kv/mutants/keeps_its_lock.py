"""The applier leaves early for a duplicate, and forgets to release the lock.

That branch runs only after a reply was lost.
"""
# breaks: liveness | Raft §5.3: a server applies every committed entry

import kv
from kv import Clerk as Clerk

from raftkit.contract import ApplyMsg


class KVServer(kv.KVServer):
    def _apply(self, message: ApplyMsg) -> None:
        self._lock.acquire()
        if message.command.kind != kv.GET and self._is_repeated(message.command):
            return
        self._lock.release()
        super()._apply(message)
