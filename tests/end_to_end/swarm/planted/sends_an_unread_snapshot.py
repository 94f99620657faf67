"""A leader that cannot read its snapshot sends no bytes instead."""

from complete import InstallSnapshotArgs
from complete import Raft as Complete


class Raft(Complete):
    def _send_snapshot(self, peer):
        try:
            super()._send_snapshot(peer)
        except OSError:
            index, term, commands, members = self.log.base_at(self.log.base_index)
            args = InstallSnapshotArgs(
                self.current_term, self._me, index, term, commands, members._asdict(), b""
            )
            self._call(peer, "install_snapshot", args, self._on_installed)
