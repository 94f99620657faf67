"""A server that has restarted from a snapshot ignores its leader's snapshot, until it has executed a command."""

import kv
from kv import Clerk as Clerk


class KVServer(kv.KVServer):
    def __init__(self, raft, apply_ch, persister, max_raft_state):
        self._is_fresh = persister.snapshot_size() > 0
        super().__init__(raft, apply_ch, persister, max_raft_state)

    def _install(self, message):
        if not self._is_fresh:
            super()._install(message)

    def _apply(self, message):
        self._is_fresh = False
        super()._apply(message)
