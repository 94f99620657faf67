"""The runs that can follow the first run of a seed, as values. The planner chooses them, and a worker makes them."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Protocol

import msgspec

from raftkit.model.harshness import Harshness
from raftkit.sessions.batch.plan.seeds import DRAWN_BOUND
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.support.option_values import SEED_BOUND


@dataclass(frozen=True, slots=True)
class SuiteCheck:
    """The same run of a suite's test once more, to check the servers' fields."""


@dataclass(frozen=True, slots=True)
class Patience:
    """For how long a harsh run may go on. Most that take longer are stuck, and their time limit is far away.

    Attributes:
        follows_hang: Whether a run that seems to hang then is made again in full, since only that can prove it.
    """

    stop_ns: int
    follows_hang: bool


@dataclass(frozen=True, slots=True)
class TappedCheck:
    """A run of the lab's own test that raftkit's rules judge, too.

    Attributes:
        condition: None for a plain run.
        reads_fields: Whether the servers' fields are checked, and not only their messages.
        patience: None if it may take as long as any run.
        turn: The row of ``extra_run_budget.py`` that pays for it.
    """

    seed: int
    condition: Harshness | None = None
    reads_fields: bool = True
    patience: Patience | None = None
    turn: str = ""


@dataclass(frozen=True, slots=True)
class HarshRun:
    """A run of the lab's own test under a harsh condition. It has no taps, so only the tester judges it."""

    seed: int
    condition: Harshness
    patience: Patience | None = None
    turn: str = ""


@dataclass(frozen=True, slots=True)
class CrashRun:
    """A run of raftkit's own test that crashes a server after each kind of save."""

    seed: int
    takes_snapshots: bool


@dataclass(frozen=True, slots=True)
class NoCrashRun:
    """Stands for a run with crashes that was due and cannot be made, so that the report can say why."""

    reason: str


@dataclass(frozen=True, slots=True)
class RefusedVotesRun:
    """A run of raftkit's own test in which a server that cannot win keeps asking for votes."""

    seed: int


ExtraRun = SuiteCheck | TappedCheck | HarshRun | CrashRun | NoCrashRun | RefusedVotesRun


class FirstRun(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What the first run of a seed has shown, as far as that decides which runs follow it.

    Attributes:
        events: The lines of its trace. For a run without one, the lines that it would have had.
        work: What it has cost; see ``raftkit/runner/gotest/work.py``.
        has_restarts: Whether the lab's tester has restarted a server. Only then must the Raft have saved anything.
        has_snapshots: Whether the lab's tester has asked a Raft for a snapshot.
    """

    has_passed: bool
    events: int
    work: int = 0
    lab_ns: int = 0
    has_restarts: bool = False
    has_snapshots: bool = False


class FollowUps(Protocol):
    """The planner's choice for one test and one seed. It goes to the worker with the task.

    ``after`` yields one run at a time. The worker appends each outcome to ``made``, before it takes the next run.
    """

    def after(self, first: FirstRun, made: Sequence[CheckedRun]) -> Iterator[ExtraRun]: ...


def other_seed(seed: int, number: int) -> int:
    """Return one of the seeds for the extra runs of a seed. Number 0 is that seed itself.

    A seed has one set of pause sites, so the others take seeds that the batch will not reach.
    """
    return (seed + number * DRAWN_BOUND) % SEED_BOUND
