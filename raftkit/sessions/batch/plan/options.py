"""The options of a batch, parsed. ``raftkit/cli/run_options.py`` and ``many_runs.py`` declare them."""

from dataclasses import dataclass, field
from pathlib import Path

from raftkit.course.name_filter import NameFilter
from raftkit.model import USUAL_MODE, Limits, Profile, RunMode
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.workers.cores_and_signals import cores


@dataclass(frozen=True, slots=True, kw_only=True)
class StopCondition:
    """When a batch ends before all its seeds are done.

    Attributes:
        seconds: This long after the first run has ended; None for never.
        failure: At the first failure.
    """

    seconds: float | None = None
    failure: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class BatchOptions:
    """What the user has asked for.

    Attributes:
        names: The command's arguments: tests, or with ``resume`` the batch.
        fits: Which of the named tests run.
        filter_options: The options that give ``fits``.
        adds_extras: Whether the tests of the Raft's optional parts follow, as they do if the user names no tests.
        seed: The seed of each test's first run.
        given: The long names of the options that were typed, or come from the project's settings.
    """

    names: list[str] = field(default_factory=list)
    implementation: str | None = None
    fits: NameFilter | None = None
    filter_options: tuple[str, ...] = ()
    profile: Profile = Profile.LAB
    adds_extras: bool = False
    seed: int | None = None
    seeds: tuple[int, ...] = ()
    runs: int | None = None
    loop: bool = False
    until: StopCondition = StopCondition()
    resume: bool = False
    last_failed: bool = False
    in_turn: bool = False
    jobs: int | None = None
    dask: str = ""
    mode: RunMode = USUAL_MODE
    limits: Limits = field(default_factory=Limits)
    output: Path | None = None
    keep: str = ""
    json: Path | None = None
    junit: Path | None = None
    verbose: bool = False
    quiet: bool = False
    page: bool = False
    given: tuple[str, ...] = ()

    @property
    def local_jobs(self) -> int:
        """How many failures or findings this machine explains at a time."""
        return min(self.jobs or cores(), cores())

    def new_seeds(self, usual_runs: int) -> Seeds:
        """Return the seeds of a new batch. There are ``usual_runs`` of them if no option says when it ends."""
        if self.seeds:
            return Seeds(listed=self.seeds)
        is_endless = self.loop or self.until != StopCondition()
        count = self.runs or (None if is_endless else usual_runs)
        return Seeds.drawn(count) if self.seed is None else Seeds(first=self.seed, count=count)
