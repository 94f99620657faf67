"""An acknowledgement says how far the follower's log matches, and a refusal that it does not; there is no ``success``."""

from dataclasses import dataclass
from typing import Any

from reference import AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference


@dataclass(slots=True)
class Matched:
    term: int
    match_index: int  # below 0: from -match_index on, the follower needs the leader's entries


class Raft(Reference):
    def append_entries(self, args: AppendEntriesArgs) -> Any:
        reply = super().append_entries(args)
        match = args.prev_log_index + len(args.entries) if reply.success else -reply.conflict_index
        return Matched(reply.term, match)

    def _on_appended(self, peer: int, args: AppendEntriesArgs, reply: Any) -> None:
        if reply is not None:
            reply = AppendEntriesReply(reply.term, reply.match_index >= 0, -reply.match_index)
        super()._on_appended(peer, args, reply)
