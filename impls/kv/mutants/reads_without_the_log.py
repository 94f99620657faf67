"""A leader answers a Get from its own state.

A leader that is cut off does not know that it was replaced, and a new leader may not have applied everything yet.
"""
# breaks: safety | Raft §8: a read returns no stale data

import kv
from kv import Clerk as Clerk


class KVServer(kv.KVServer):
    def submit(self, request: kv.Request) -> kv.Reply:
        if request.kind == kv.GET:
            return kv.Reply(self._raft.get_state()[1], self.state.values.get(request.key, ""))
        return super().submit(request)
