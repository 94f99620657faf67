"""The service is given each snapshot that is newer than the last one here, also when it has come further by entries.

Written by somebody who compares a leader's snapshot with the last one here, and not with the commit index.
"""
# breaks: safety | Raft §7: a snapshot never takes the service back
# caught: lab - | oracles - | storm 1 TestOldSnapshotStorm | chaos 4 TestCrashesAmongSnapshotsChaos

from reference import ApplyMsg, InstallSnapshotArgs, InstallSnapshotReply
from reference import Raft as Reference


class Raft(Reference):
    def install_snapshot(self, args: InstallSnapshotArgs) -> InstallSnapshotReply:
        reply = super().install_snapshot(args)
        with self._lock:
            index, term = args.last_included_index, args.last_included_term
            if args.term == self.current_term and self.log.base_index < index <= self.commit_index:
                self.log = self.log.compacted(index)
                self._save(args.data)
                self._snapshot_to_apply = ApplyMsg(False, None, 0, True, args.data, term, index)
                self._applier_wakes.notify()
        return reply
