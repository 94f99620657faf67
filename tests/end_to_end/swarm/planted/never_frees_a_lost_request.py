"""A leader has at most 128 requests under way to a follower, and only a reply frees a place."""

from collections import Counter
from dataclasses import replace

from reference import Raft as Reference


class Raft(Reference):
    def __init__(self, *given):
        self._under_way = Counter()
        super().__init__(*given)

    def _call(self, peer, method, args, on_reply):
        if method == "append_entries":
            if self._under_way[peer, args.term] >= 128:
                args, on_reply = replace(args, entries=[]), lambda *_: None
            else:
                self._under_way[peer, args.term] += 1
        super()._call(peer, method, args, on_reply)

    def _on_appended(self, peer, args, reply):
        self._under_way[peer, args.term] -= reply is not None
        super()._on_appended(peer, args, reply)
