"""What followers had when this server last led still counts when it leads again.

Written by somebody who fills ``match_index`` once, in the constructor. Since then another leader may have replaced these entries.
"""
# breaks: safety | Raft §5.3, Figure 2: match_index begins at 0 after each election
# caught: lab 5 TestFigure8Unreliable2C | oracles 5 TestFigure8Unreliable2C | storm 3 TestMinorityStorm | chaos 1 TestLateAcknowledgementsChaos

from reference import LEADER
from reference import Raft as Reference


class Raft(Reference):
    def _count_vote(self, voter: int) -> None:
        before = self.match_index
        super()._count_vote(voter)
        if self.role == LEADER and before:
            self.match_index = before
