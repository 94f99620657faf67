"""An entry that is larger than the limit of a request is never sent."""

import msgspec
from limits_its_requests import Raft as Limited


class Raft(Limited):
    most_bytes = 65536

    def _pack(self, entries):
        packed = super()._pack(entries)
        return packed if len(msgspec.msgpack.encode(packed)) <= self.most_bytes else []
