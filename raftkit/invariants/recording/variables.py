"""The variables of Figure 2, and their values at one moment."""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum

from raftkit.invariants.recording.log import Log

FOLLOWER, CANDIDATE, LEADER, OTHER_ROLE = "follower", "candidate", "leader", "other"
NOBODY = -1


class Field(StrEnum):
    """The variables that are recorded. Each value is the attribute of :class:`State`."""

    TERM = "term"
    VOTE = "vote"
    ROLE = "role"
    LOG = "log"
    BASE = "base"
    BASE_TERM = "base_term"
    COMMIT = "commit"
    APPLIED = "applied"
    NEXT = "next"
    MATCH = "match"


OF_THE_LOG = (Field.LOG, Field.BASE, Field.BASE_TERM)


@dataclass(frozen=True, slots=True)
class State:
    """A server's variables at one moment; None for one that was not found."""

    term: int | None = None
    vote: int | None = None
    role: str | None = None
    log: Log | None = None
    commit: int | None = None
    applied: int | None = None
    next: Mapping[int, int] | None = None
    match: Mapping[int, int] | None = None


def role_named(value: object) -> str | None:
    """Return the role that a value or a constant is named after, if any."""
    name = value.lower() if type(value) is str else ""
    if "cand" in name:
        return OTHER_ROLE if "pre" in name else CANDIDATE
    return LEADER if "lead" in name else FOLLOWER if "follow" in name else None
