"""The runs that can follow the first run of a seed, as values. The planner chooses them, and a worker makes them."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Protocol

from raftkit.model.harshness import Harshness
from raftkit.runs.batch.plan.seeds import DRAWN_BOUND
from raftkit.support.option_values import SEED_BOUND


@dataclass(frozen=True, slots=True)
class FieldCheck:
    """The same run of a suite's test once more, to check the servers' fields."""


@dataclass(frozen=True, slots=True)
class TappedCheck:
    """A run of the lab's own test that raftkit's rules judge, too.

    Attributes:
        condition: None for a plain run.
        reads_fields: Whether the servers' fields are checked, and not only their messages.
    """

    seed: int
    condition: Harshness | None = None
    reads_fields: bool = True


@dataclass(frozen=True, slots=True)
class HarshRun:
    """A run of the lab's own test under a harsh condition. It has no taps, so only the tester judges it."""

    seed: int
    condition: Harshness


@dataclass(frozen=True, slots=True)
class CrashRun:
    """A run of raftkit's own test that crashes a server after each kind of save."""

    seed: int
    takes_snapshots: bool


@dataclass(frozen=True, slots=True)
class NoCrashRun:
    """Stands for a run with crashes that was due and cannot be made, so that the report can say why."""

    reason: str


FurtherRun = FieldCheck | TappedCheck | HarshRun | CrashRun | NoCrashRun


@dataclass(frozen=True, slots=True, kw_only=True)
class FirstRun:
    """What the first run of a seed has shown, as far as that decides which runs follow it.

    Attributes:
        events: The lines of its trace. For a run without one, the lines that it would have had.
        has_restarts: Whether the lab's tester has restarted a server. Only then must the Raft have saved anything.
        has_snapshots: Whether the lab's tester has asked a Raft for a snapshot.
    """

    has_passed: bool
    events: int
    has_restarts: bool = False
    has_snapshots: bool = False


class FollowUps(Protocol):
    """The planner's choice for one test and one seed. It goes to the worker with the task."""

    def after(self, first: FirstRun) -> Iterator[FurtherRun]: ...


def other_seed(seed: int, number: int) -> int:
    """Return the seed of one of several harsh runs that follow a seed. The first, number 0, has that seed itself.

    A seed has one set of slow places, so the others take seeds that the batch will not reach.
    """
    return (seed + number * DRAWN_BOUND) % SEED_BOUND
