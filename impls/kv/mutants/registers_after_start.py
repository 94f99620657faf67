"""A handler registers its waiter after ``start``, and waits while its term lasts.

A commit takes a round trip, which seems long enough. If the handler is held up, the result comes first.
"""
# breaks: liveness | Raft §8: a leader answers a request that it has executed

import kv
from kv import Clerk as Clerk


class KVServer(kv.KVServer):
    def submit(self, request: kv.Request) -> kv.Reply:
        _, term, is_leader = self._raft.start(request)
        if not is_leader:
            return kv.Reply(is_done=False)
        with self._lock:
            waiter = self._waiters[request] = kv.Waiter()
        while not waiter.is_answered.wait(0.1) and self._raft.get_state() == (term, True):
            pass
        return waiter.reply
