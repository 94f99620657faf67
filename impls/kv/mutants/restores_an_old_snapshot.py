"""A server installs a leader's snapshot in the background, without a look at what it has applied meanwhile.

Decoding takes long, so it seems better not to hold up the applier. The snapshot then replaces newer state.
"""
# breaks: safety | Raft §7: a snapshot only moves the state machine forward

import threading

import kv
from kv import Clerk as Clerk

from raftkit.contract import ApplyMsg


class KVServer(kv.KVServer):
    def _install(self, message: ApplyMsg) -> None:
        threading.Timer(0.1, self._restore, [message.snapshot]).start()  # the time stands for the decoding
