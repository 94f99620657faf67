"""A server stands for election although committed changes wait for its service."""

from applies_changes_after_its_service import Raft as Sound


class Raft(Sound):
    def _has_unapplied_changes(self):
        return False
