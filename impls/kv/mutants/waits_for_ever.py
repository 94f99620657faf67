"""A handler waits for its entry without a time limit.

If the leader is deposed and its entry is overwritten, the handler and its clerk wait for ever.
"""
# breaks: liveness | Raft §8: a client tries again with another server

import kv
from kv import Clerk as Clerk


class KVServer(kv.KVServer):
    def submit(self, request: kv.Request) -> kv.Reply:
        with self._lock:
            waiter = self._waiters[request] = kv.Waiter()
        if self._raft.start(request)[2]:
            waiter.is_answered.wait()
        return waiter.reply
