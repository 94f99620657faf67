"""The log is a list, and its first entry has index 0; the service's numbers are one higher."""

from dataclasses import replace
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

_INDEXES = ("last_log_index", "prev_log_index", "leader_commit", "last_included_index", "conflict_index")


def _moved(message: Any, by: int) -> Any:
    return replace(
        message, **{name: getattr(message, name) + by for name in _INDEXES if hasattr(message, name)}
    )


class Raft(Reference):
    def _call(self, peer: int, method: str, args: Any, on_reply: Any) -> None:
        def on_moved(peer: int, _: Any, reply: Any) -> None:
            on_reply(peer, args, None if reply is None else _moved(reply, 1))

        super()._call(peer, method, _moved(args, -1), on_moved)

    def request_vote(self, args: RequestVoteArgs) -> RequestVoteReply:
        return super().request_vote(_moved(args, 1))

    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        return _moved(super().append_entries(_moved(args, 1)), -1)

    def install_snapshot(self, args: InstallSnapshotArgs) -> InstallSnapshotReply:
        return super().install_snapshot(_moved(args, 1))
