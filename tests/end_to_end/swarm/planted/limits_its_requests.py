"""Sound: a request has a limit on its bytes, but always room for one entry. A follower gets one at each heartbeat."""

import msgspec
from reference import Raft as Reference


class Raft(Reference):
    most_bytes = 8192

    def _pack(self, entries):
        sizes = [len(msgspec.msgpack.encode(entry)) for entry in entries]
        return [entry for n, entry in enumerate(entries, 1) if n == 1 or sum(sizes[:n]) <= self.most_bytes]

    def _call(self, peer, method, args, on_reply):
        if method == "append_entries":
            args.entries = self._pack(args.entries)
            self.next_index[peer] = args.prev_log_index + len(args.entries) + 1
        super()._call(peer, method, args, on_reply)

    def _send_from(self, peer, index):
        self.next_index[peer] = max(min(self.next_index[peer], index), self.match_index[peer] + 1)
