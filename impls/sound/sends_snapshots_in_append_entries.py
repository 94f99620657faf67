"""There is no InstallSnapshot. AppendEntries carries the snapshot, and the entries behind it.

In such a request, ``prev_log_index`` and ``prev_log_term`` mean nothing, and are 0.
"""

from dataclasses import dataclass

from reference import AppendEntriesArgs, AppendEntriesReply, InstallSnapshotArgs
from reference import Raft as Reference


@dataclass(slots=True)
class Request(AppendEntriesArgs):
    snapshot: bytes = b""
    snapshot_index: int = 0
    snapshot_term: int = 0

    def entries_alone(self) -> AppendEntriesArgs:
        prev = (
            (self.snapshot_index, self.snapshot_term)
            if self.snapshot
            else (self.prev_log_index, self.prev_log_term)
        )
        return AppendEntriesArgs(self.term, self.leader_id, *prev, self.entries, self.leader_commit)


class Raft(Reference):
    def _send_entries(self, peer: int) -> None:
        self._is_busy[peer] = True
        base, last = self.log.base_index, self.log.last_index
        prev = max(self.next_index[peer] - 1, base)
        request = Request(
            self.current_term, self._me, 0, 0, self.log.between(prev + 1, last), self.commit_index
        )
        if self.next_index[peer] <= base:
            request.snapshot = self._persister.read_snapshot()
            request.snapshot_index, request.snapshot_term = base, self.log.base_term
        else:
            request.prev_log_index, request.prev_log_term = prev, self.log.term_at(prev)
        self.next_index[peer] = last + 1
        self._call(peer, "append_entries", request, self._on_reply)

    def _on_reply(self, peer: int, request: Request, reply: AppendEntriesReply | None) -> None:
        if reply is None and request.snapshot:
            self._send_from(peer, request.snapshot_index)
        else:
            self._on_appended(peer, request.entries_alone(), reply)

    def append_entries(self, args: Request) -> AppendEntriesReply:  # type: ignore[override]
        if args.snapshot:
            self.install_snapshot(
                InstallSnapshotArgs(
                    args.term, args.leader_id, args.snapshot_index, args.snapshot_term, args.snapshot
                )
            )
        return super().append_entries(args.entries_alone())
