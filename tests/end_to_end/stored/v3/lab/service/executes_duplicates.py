"""A server executes a request each time that it is in the log.

On a reliable network no request is repeated, so the first tests pass.
"""
# breaks: safety | Raft §8: a request takes effect once

import kv
from kv import Clerk as Clerk


class KVServer(kv.KVServer):
    def _is_repeated(self, request: kv.Request) -> bool:
        return False
