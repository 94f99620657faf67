"""The machines of a test, and which servers are a majority."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass


def machine_name(machine: int, servers: int) -> str:
    """``S2`` for a server, ``C0`` for a clerk; the machines of clerks follow those of the servers."""
    return f"S{machine}" if machine < servers else f"C{machine - servers}"


@dataclass(frozen=True, slots=True)
class Quorum:
    """The members of a Raft group, and which of them are a majority (Raft §5.2). No other code computes a majority."""

    members: tuple[int, ...]

    @classmethod
    def of_size(cls, size: int) -> "Quorum":
        """Return the quorum of the servers 0 to ``size - 1``."""
        return cls(tuple(range(size)))

    @property
    def size(self) -> int:
        return len(self.members)

    @property
    def majority(self) -> int:
        """The size of the smallest majority."""
        return len(self.members) // 2 + 1

    @property
    def tolerated(self) -> int:
        """How many members may fail while the others are still a majority."""
        return self.size - self.majority

    def is_majority(self, servers: Iterable[int]) -> bool:
        """Whether the servers include more than half of the members."""
        return len(set(servers).intersection(self.members)) >= self.majority


@dataclass(frozen=True, slots=True)
class Configuration:
    """The members of a group at one place in its log (thesis §4). Each tuple is sorted.

    Attributes:
        learners: Members that get the log, and count for no majority.
        old_voters: The voters before a joint change; a majority then needs one of each set.
    """

    voters: tuple[int, ...]
    learners: tuple[int, ...] = ()
    old_voters: tuple[int, ...] = ()

    @classmethod
    def of(
        cls, voters: Iterable[int], learners: Iterable[int] = (), old_voters: Iterable[int] = ()
    ) -> "Configuration":
        """Return the usual form. An old voter that is to become a learner is none yet."""
        old = set(old_voters)
        return cls(tuple(sorted(set(voters))), tuple(sorted(set(learners) - old)), tuple(sorted(old)))

    @property
    def servers(self) -> tuple[int, ...]:
        return tuple(sorted({*self.voters, *self.learners, *self.old_voters}))

    @property
    def voter_sets(self) -> tuple[tuple[int, ...], ...]:
        return (self.voters, self.old_voters) if self.old_voters else (self.voters,)

    def is_majority(self, servers: Collection[int]) -> bool:
        """Whether the servers include a majority of each set of voters."""
        return all(Quorum(voters).is_majority(servers) for voters in self.voter_sets)

    def __str__(self) -> str:
        roles = (("voters", self.voters), ("old voters", self.old_voters), ("learners", self.learners))
        return ", ".join(f"{role} {' '.join(map(str, each))}" for role, each in roles if each) or "no members"
