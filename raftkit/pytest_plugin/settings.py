"""The settings of a run: the one value that tells the controller and every worker what to do.

``raftkit test`` makes it in ``session_options.py``, and plain pytest in ``options.py``. ``handover.py`` delivers it.
"""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.model import STORM, Limits, RunMode, comes_last
from raftkit.support.option_values import SEED_BOUND

if TYPE_CHECKING:
    from raftkit.runner.request import RunRequest

STORM_SEEDS = 4
"""With how many seeds storms run after the lab's tests, where no more are named."""
RAFT_STORM_SEEDS = 2
"""The same for the part ``storm`` in a default run, where the aimed storms find more for their time."""


class FieldChecks(StrEnum):
    """Which of the runs that have passed are made again, to check the servers' fields."""

    NONE = "none"
    SAMPLE = "sample"
    ALL = "all"


@dataclass(frozen=True, slots=True, kw_only=True)
class Settings:
    """What the user has asked for, parsed and checked.

    Attributes:
        implementation: As the user named it, or would have.
        title: The same, for a run's first and last line.
        spec: The same, absolute.
        seeds: As given; empty when one is to be drawn.
        own_seeds: For ``--last-failed``, the seeds of each test, by ``/path/suite.yaml::TestX``.
        limits: For each test, and for the run.
        trace_dir: Where every trace is kept, or None.
        json: Where results are written, or None.
        junit: The file of ``--junit``. pytest's own report would lack what is decided after a test, or without one.
        storms_last: Whether storms and scenarios wait until all other tests have passed. Storms then have more seeds.
        examines_later: Whether the workers leave it to the command to look for the lines of failures.
        field_checks: The command makes these checks after pytest has ended, so plain pytest has none.
    """

    implementation: str
    title: str
    spec: str
    seeds: list[int] = field(default_factory=list)
    own_seeds: dict[str, list[int]] = field(default_factory=dict)
    limits: Limits = field(default_factory=Limits)
    trace_dir: Path | None = None
    json: Path | None = None
    junit: Path | None = None
    live_logs: bool = False
    mode: RunMode = field(default_factory=RunMode)
    check_determinism: bool = False
    storms_last: bool = False
    examines_later: bool = False
    field_checks: FieldChecks = FieldChecks.NONE

    def waits(self, part: str, test: str) -> bool:
        """Whether a test waits until all others have passed."""
        return self.storms_last and comes_last(part, test)

    def request(self, suite: str, test: str, seed: int, trace_file: str) -> RunRequest:
        """Return what a runner child needs to run a test."""
        from raftkit.runner.purpose import ForVerdict
        from raftkit.runner.request import RunRequest  # a run of pytest without suites needs none

        return RunRequest(
            suite=os.path.abspath(suite),
            test=test,
            implementation=self.spec,
            seed=seed,
            limits=self.limits,
            trace_file=trace_file,
            purpose=ForVerdict(live_logs=self.live_logs),
            mode=self.mode,
            asks_go_test=True,
        )


def storm_seeds(seeds: list[int], part: str = "") -> list[int]:
    """Return the seeds of the storms that come last, in a run that has these seeds."""
    count = RAFT_STORM_SEEDS if part == STORM else STORM_SEEDS
    if len(seeds) >= count:
        return seeds
    return [(seeds[0] + step) % SEED_BOUND for step in range(count)]
