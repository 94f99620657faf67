"""A leader leaves out an entry for which its request has no room, and goes on with the smaller ones behind it."""

import msgspec
from limits_its_requests import Raft as Limited


class Raft(Limited):
    def _pack(self, entries):
        packed = entries[:1]
        for entry in entries[1:]:
            if len(msgspec.msgpack.encode([*packed, entry])) <= self.most_bytes:
                packed.append(entry)
        return packed
