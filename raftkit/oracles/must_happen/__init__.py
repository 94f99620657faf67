"""What must have happened for a pass to count: facts that a test asks for, and that its faults had an effect."""

from raftkit.oracles.must_happen._required_events import (
    FACTS,
    RequiredEvents,
    describe_fact,
    explain_fact,
)
from raftkit.oracles.must_happen._run_state import FaultEffects
from raftkit.oracles.must_happen._sound_designs import FetchingFollowers, SnapshotRoute

__all__ = [
    "FACTS",
    "FaultEffects",
    "FetchingFollowers",
    "RequiredEvents",
    "SnapshotRoute",
    "describe_fact",
    "explain_fact",
]
