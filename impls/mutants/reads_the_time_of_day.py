"""Election timeouts are counted by the time of day, which somebody sets now and then.

Written by somebody who has never needed another clock.
"""
# breaks: liveness | Raft §5.6: clocks that jump must not stop elections
# caught: lab - | oracles - | storm - | chaos 1 TestTimeOfDayChaos
# expect: TestTimeOfDay2N seed 1 failed: failed to reach agreement

import random
import time

import reference
from reference import Raft as Reference


class Raft(Reference):
    def _postpone_election(self) -> None:
        self._stands_at = time.time() + random.uniform(*reference.ELECTION_TIMEOUT_SECONDS)
        self._election_at = time.monotonic() + 0.05

    def _stand_for_election(self) -> None:
        if time.time() < self._stands_at:
            self._election_at = time.monotonic() + 0.05
        else:
            super()._stand_for_election()
