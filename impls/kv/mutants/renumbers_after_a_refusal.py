"""A clerk takes a refusal to mean that its request had no effect, and asks again with a new number.

A leader that is deposed refuses too, but the next leader may commit its entry.
"""
# breaks: safety | Raft §8: a request takes effect once

import time

import kv
from kv import KVServer as KVServer


class Clerk(kv.Clerk):
    def _call(self, kind: str, key: str, value: str = "") -> str:
        self._number += 1
        while True:
            request = kv.Request(self._id, self._number, kind, key, value)
            reply = self._servers[self._leader].call("submit", request)
            if reply is not None:
                if reply.is_done:
                    return reply.value
                self._number += 1
            self._leader = (self._leader + 1) % len(self._servers)
            time.sleep(0.02)
