"""A thread that sends a snapshot reads it from the disk when it begins, and the index that goes with it was noted before.

Written by somebody who does not want to read from the disk under the lock. If there is a newer snapshot by then, a follower takes it
for the older one, and applies again what it contains.
"""
# breaks: safety | Raft §7, Figure 13: last_included_index belongs to the data
# caught: lab 8 TestSnapshotBasic2D | oracles 8 TestSnapshotBasic2D | storm 7 TestSnapshotCrashStorm | chaos 1 TestEntriesBelowSnapshotChaos

from collections.abc import Callable
from typing import Any

from reference import Raft as Reference


class Raft(Reference):
    def _run_call(self, peer: int, method: str, args: Any, on_reply: Callable[[int, Any, Any], None]) -> None:
        if method == "install_snapshot":
            args.data = self._persister.read_snapshot()
        super()._run_call(peer, method, args, on_reply)
