"""InstallSnapshot also carries the entries behind the snapshot, and the follower stores both in one step."""

from dataclasses import dataclass
from typing import Any

from reference import Entry, InstallSnapshotReply
from reference import Raft as Reference


@dataclass(slots=True)
class SnapshotAndEntries:
    term: int
    leader_id: int
    last_included_index: int
    last_included_term: int
    data: bytes
    entries: list[Entry]


class Raft(Reference):
    def _call(self, peer: int, method: str, args: Any, on_reply: Any) -> None:
        if method == "install_snapshot":
            index = args.last_included_index
            entries = self.log.between(index + 1, self.log.last_index)
            args = SnapshotAndEntries(args.term, self._me, index, args.last_included_term, args.data, entries)
        super()._call(peer, method, args, on_reply)

    def install_snapshot(self, args: SnapshotAndEntries) -> InstallSnapshotReply:  # type: ignore[override]
        with self._lock:
            if args.term >= self.current_term:
                self._follow(args.term)
                if args.last_included_index > self.commit_index:
                    self._install(args.last_included_index, args.last_included_term, args.data)
                    self._store(args.last_included_index, args.entries)
            return InstallSnapshotReply(self.current_term)
