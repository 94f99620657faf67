"""The parts whose tests raftkit selects or orders by name."""

from enum import StrEnum

STORM = "storm"
"""The part whose tests are short storms: it comes after the lab's parts, and has a total limit of its own."""
SWARM = "swarm"
"""The part whose storms have dimensions that the seed draws. The names of such storms in other parts begin with
``SWARM_TEST``, or with ``AIMED_TEST`` if their faults wait for rare events."""
SWARM_TEST, AIMED_TEST = "TestSwarm", "TestAimed"
KV = "kv"
"""The part whose tests are for a key/value service."""
KV_STORM = "StormKV"
"""The ending of the names of its storms."""
CHAOS = "chaos"
"""The part of the named scenarios, and of drawn ones."""
READS, MEMBERS = "reads", "members"
"""The parts that test what a Raft offers beyond the lab; a test needs these by the same names."""
DISK = "disk"
"""The part that tests a Raft's own files."""
SAVES = "saves"
"""The part that crashes a server after each kind of save."""


def comes_last(part: str, test: str) -> bool:
    """Whether a default run makes a test wait until those of the lab have passed."""
    return (
        part in (SWARM, CHAOS, READS, MEMBERS, DISK, SAVES)
        or is_storm(part, test)
        or test.startswith((SWARM_TEST, AIMED_TEST))
    )


def is_storm(part: str, test: str) -> bool:
    """Whether a test is a short storm, which a default run repeats with several seeds."""
    return part == STORM or (part == KV and test.endswith(KV_STORM))


class Profile(StrEnum):
    """For whom the tests of the lab are."""

    LAB = "lab"
    LIBRARY = "library"
