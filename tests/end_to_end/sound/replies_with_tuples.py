"""Handlers return what Python returns most easily: a tuple."""

from typing import Any

from reference import (
    AppendEntriesArgs,
    AppendEntriesReply,
    InstallSnapshotArgs,
    InstallSnapshotReply,
    RequestVoteArgs,
    RequestVoteReply,
)
from reference import Raft as Reference

_REPLIES = {
    "request_vote": RequestVoteReply,
    "append_entries": AppendEntriesReply,
    "install_snapshot": InstallSnapshotReply,
}


class Raft(Reference):
    def _run_call(self, peer: int, method: str, args: Any, on_reply: Any) -> None:
        def unpacked(peer: int, args: Any, reply: Any) -> None:
            on_reply(peer, args, reply)

        reply = self._peers[peer].call(method, args)
        reply = None if reply is None else _REPLIES[method](*reply)
        with self._lock:
            if reply is not None:
                self._observe_term(reply.term)
            if self.current_term == args.term and not self._is_dead:
                on_reply(peer, args, reply)

    def request_vote(self, args: RequestVoteArgs) -> Any:
        reply = super().request_vote(args)
        return reply.term, reply.vote_granted

    def append_entries(self, args: AppendEntriesArgs) -> Any:
        reply = super().append_entries(args)
        return reply.term, reply.success, reply.conflict_index

    def install_snapshot(self, args: InstallSnapshotArgs) -> Any:
        return (super().install_snapshot(args).term,)
