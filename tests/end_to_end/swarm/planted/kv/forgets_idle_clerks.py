"""The table of repeated requests forgets a clerk five seconds after its last write."""

import time

import kv
from kv import Clerk as Clerk


class KVServer(kv.KVServer):
    def __init__(self, *args):
        self._written_at = {}
        super().__init__(*args)

    def _is_repeated(self, request):
        now = time.monotonic()
        if now - self._written_at.get(request.clerk, now) <= 5 and super()._is_repeated(request):
            return True
        self._written_at[request.clerk] = now
        return False
