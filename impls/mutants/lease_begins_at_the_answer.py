"""A lease begins when the answer arrives, and not when the heartbeat was sent.

Written by somebody who notes the time of the last contact with each follower. An answer may be seconds old.
"""
# breaks: safety | thesis §6.4.1, Figure 6.3: a lease begins when the heartbeats are sent
# caught: library 1 TestReadAfterLateAnswers

from with_lease import Raft as WithLease


class Raft(WithLease):
    def _extend_lease(self, peer: int, sent_at: float) -> None:
        super()._extend_lease(peer, self._now())
