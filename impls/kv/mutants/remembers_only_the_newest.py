"""Only a clerk's newest request counts as a duplicate.

A clerk repeats only its newest request. But the network may deliver an old copy after that.
"""
# breaks: safety | Raft §8: a request takes effect once

import kv
from kv import Clerk as Clerk


class KVServer(kv.KVServer):
    def _is_repeated(self, request: kv.Request) -> bool:
        return request.number == self.state.last_numbers.get(request.clerk)
