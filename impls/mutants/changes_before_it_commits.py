"""A new leader changes the voters before it has committed an entry of its term: the bug of 2015.

Written by somebody who follows the dissertation, and has not read its errata.
"""
# breaks: safety | thesis §4.1, corrected in 2015: first commit an entry of your own term
# caught: library 1 TestChangeInNewTermMembers

from complete import Raft as Complete


class Raft(Complete):
    def _may_begin_change(self) -> bool:
        return not self._is_change_open()
