"""What a Raft offers beyond the lab, and what it may lack."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from enum import StrEnum

NO_SNAPSHOTS = "NoSnapshots"
"""The kind of a result that is not applicable because the implementation has no snapshots."""
NO_SAVING = "NoSaving"
"""The same for an implementation that declares that it saves nothing."""
NOT_OFFERED = "NotOffered"
"""The same for a Raft without an optional part that a test needs."""
OTHER_SIZE = "OtherSize"
"""The same for an app that cannot run with the test's number of servers."""
APP_UNDECODED = "bytes"
"""The method of an app's message whose format raftkit does not know."""
APP_PART_UNREAD = "(not read)"
"""In ``Result.app_variables``, a log and a commit index that a test of elections has done without."""
INFERRED = "inferred"
"""The variant of a result that is not applicable by what raftkit has concluded, and not by a declaration.

Each such failure needs ``variant=INFERRED``. Without it, a part passes although a guess has excused all of its tests.
"""
MISSING_PARTS = {NO_SAVING: "saving", NO_SNAPSHOTS: "snapshots", OTHER_SIZE: "other cluster sizes"}
"""The part of Raft that each of these kinds is about."""


class ChangeRule(StrEnum):
    """How a Raft goes from one set of voters to another."""

    SINGLE = "single"  # one voter at a time (dissertation §4.1)
    JOINT = "joint"  # through a configuration that needs a majority of both sets (§4.3)


class InForce(StrEnum):
    """When a server begins to use a configuration."""

    APPENDED = "appended"
    APPLIED = "applied"


@dataclass(frozen=True, slots=True, kw_only=True)
class OptionalParts:
    """What a Raft offers beyond the lab.

    Attributes:
        reads: Whether it has ``read_index``.
        lease_drift_ppm: If its reads use a lease: by how much any clock may be fast or slow, in microseconds a second.
        changes: How it changes members; None if it cannot.
        has_learners: Whether a member may be a learner, which gets the log and does not vote.
        transfers: Whether it has ``transfer_leadership``.
    """

    reads: bool = False
    lease_drift_ppm: int | None = None
    changes: ChangeRule | None = None
    in_force: InForce = InForce.APPENDED
    has_learners: bool = False
    transfers: bool = False

    def lacks(self, needs: Iterable[str]) -> str:
        """Describe the first of a test's ``needs`` that this Raft lacks; empty if it has them all."""
        return next((NEEDS[need][0] for need in needs if not NEEDS[need][1](self)), "")


NEEDS: dict[str, tuple[str, Callable[[OptionalParts], bool]]] = {
    "reads": ("the method read_index", lambda parts: parts.reads),
    "lease": ("a lease for reads", lambda parts: parts.lease_drift_ppm is not None),
    "transfer": ("the method transfer_leadership", lambda parts: parts.transfers),
    "members": ("the method change_members", lambda parts: parts.changes is not None),
    "learners": ("learners", lambda parts: parts.has_learners),
    "single": ("changes of one voter at a time", lambda parts: parts.changes is ChangeRule.SINGLE),
    "joint": ("changes by joint consensus", lambda parts: parts.changes is ChangeRule.JOINT),
}
"""What a test can need: its description, and whether a Raft has it."""
