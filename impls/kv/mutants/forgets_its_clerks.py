"""A snapshot has the keys and values, but not the table of clerks.

After a restart, the server executes a repeated request again.
"""
# breaks: safety | Raft §8: a request takes effect once

import kv
import msgspec
from kv import Clerk as Clerk


class KVServer(kv.KVServer):
    def _snapshot(self) -> bytes:
        return msgspec.msgpack.encode(kv.State(self.state.index, self.state.values))
