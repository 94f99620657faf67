"""What the user asked a batch to do, as a file beside its journal.

::

    .raftkit/runs/20260301T101500Z-1000-4711/stress.json      the BatchSpec
    .raftkit/runs/20260301T101500Z-1000-4711/journal.jsonl    one line for each run that has ended
"""

from contextlib import suppress
from functools import cached_property
from pathlib import Path

import msgspec

from raftkit.contract import service_title, title_of
from raftkit.errors import RaftkitError
from raftkit.model import Clock, Limits, RunMode
from raftkit.runner.repeating.one_version import SessionVersion, VersionGuard, suite_digests
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.batch.plan.seeds import Seeds, with_pinned
from raftkit.sessions.chaos import ChaosOptions
from raftkit.sessions.saved.history import STRESS_FILE
from raftkit.stored.batch import BATCH_FORMAT, upgrade_batch
from raftkit.stored.format_number import NewerFormat
from raftkit.support.files import AtomicFile
from raftkit.support.run_names import current_folder


class BatchError(RaftkitError):
    """A batch cannot begin or continue; the text says what to do."""


class PlannedTest(msgspec.Struct, frozen=True, kw_only=True):
    """One test.

    Attributes:
        name: Its unique name in this batch.
        id: Its name in its suite.
        command: Its name for ``raftkit test``; empty where each seed draws its own suite.
        suite: Absolute path; empty where each seed draws its own, and for a Go package's own test.
        suite_digest: The SHA-256 of that file when the batch began.
        part: ``2A`` .. ``2D``, or what the suite says.
        title: The lab's title.
        cost: Processor time relative to an ordinary test.
        chaos: The options for drawing a suite from each seed; None if the test has a suite.
        has_clerks: Whether it tests a key/value service.
        lab: In a grading, the folder of the Go package whose own test it is.
        pinned_seeds: The seeds with which it runs before those of the batch.
    """

    name: str
    id: str
    command: str
    suite: str
    suite_digest: str = ""
    part: str
    title: str
    servers: int
    cost: float
    chaos: ChaosOptions | None = None
    has_clerks: bool = False
    lab: str = ""
    pinned_seeds: tuple[int, ...] = ()


class BatchSpec(msgspec.Struct, frozen=True, kw_only=True, dict=True):
    """The options of a batch: all that is needed to resume it.

    Attributes:
        versions: The implementations; a batch has one.
        keep: ``few`` traces of each kind of failure, of all ``failing`` runs, or of ``all`` runs.
        in_turn: Whether one test runs with all its seeds before the next.
        is_gotest: Whether the tests are a Go package's own. They have no suites, and the implementation is a folder.
        is_perf: Whether ``raftkit perf`` measures the runs. Its samples are not in the journal.
        selection: The arguments that choose these tests, for the command that repeats a failure by the total limit.
            It is None for ``chaos``, ``bisect`` and ``perf``.
        started_in: The folder from which the user has named the suites and the implementation.
        own_seeds: For ``--last-failed``, those of the ``seeds`` with which each test runs.
    """

    format: int = BATCH_FORMAT
    versions: tuple[Implementation, ...]
    tests: tuple[PlannedTest, ...]
    seeds: Seeds
    limits: Limits
    keep: str = "few"
    in_turn: bool = False
    mode: RunMode = msgspec.field(default_factory=RunMode)
    is_gotest: bool = False
    is_perf: bool = False
    selection: tuple[str, ...] | None = None
    started_in: str = msgspec.field(default_factory=current_folder)
    own_seeds: dict[str, list[int]] = {}

    @property
    def has_total_limit(self) -> bool:
        """Whether the times of each seed are summed."""
        return self.is_gotest or self.selection is not None

    @property
    def titles(self) -> list[str]:
        """The implementations as verdicts name them: raftkit's own code must not pass for the user's."""
        names = [  # a batch can be resumed from another folder
            each.spec if each.named == "." and not Path(each.spec).is_relative_to(Path.cwd()) else each.named
            for each in self.versions
        ]
        if all(test.has_clerks for test in self.tests):
            with suppress(RaftkitError):  # the files may be gone
                return list(map(service_title, names))
        return list(map(title_of, names))

    @property
    def command(self) -> str:
        """The command that has begun it."""
        if len(self.versions) > 1:
            return "bisect"
        if self.is_perf:
            return "perf"
        return "gotest" if self.is_gotest else "chaos" if self.is_chaos else "stress"

    @property
    def can_be_resumed(self) -> bool:
        """Whether its command has ``--resume``."""
        return self.command not in ("bisect", "perf")

    @property
    def seeds_text(self) -> str:
        """The runs of each test, by their seeds where these mean something."""
        size = self.seeds.size
        if self.mode.clock is Clock.REAL:
            return "once" if size == 1 else f"{size or 'any number of'} times"
        if self.is_like_go_test:
            return f"seed {self.seeds}"
        pinned_seeds = {seed for _, seed in self.pinned_runs}
        return with_pinned(f"seeds {self.seeds}", len(pinned_seeds))

    @cached_property
    def pinned_runs(self) -> frozenset[tuple[str, int]]:
        """The name of the test and the seed of each run with a pinned seed."""
        return frozenset((test.name, seed) for test in self.tests for seed in test.pinned_seeds)

    @property
    def is_like_go_test(self) -> bool:
        """Whether a Go package's own tests run once. Each run is then reported, and not only counted."""
        return self.is_gotest and self.seeds.size == 1

    @property
    def is_chaos(self) -> bool:
        """Whether seeds draw their suites."""
        return any(test.chaos is not None for test in self.tests)

    def guard(self) -> VersionGuard:
        """Return a guard for the version that the batch tests."""
        return VersionGuard(SessionVersion.of(self.versions, suite_digests(self.tests)))

    def test(self, name: str) -> PlannedTest:
        """Return the test with this name."""
        return next(test for test in self.tests if test.name == name)

    def has_run(self, test: str, seed: int) -> bool:
        """Whether a test runs with one of the batch's seeds."""
        return test not in self.own_seeds or seed in self.own_seeds[test]

    def save(self, folder: Path) -> None:
        """Write the spec into a batch's folder.

        Raises:
            OSError: It cannot be written.
        """
        AtomicFile(folder / STRESS_FILE).write_value(msgspec.to_builtins(self))


def load_spec(folder: Path) -> BatchSpec:
    """Read the spec from a batch's folder.

    Raises:
        BatchError: That is not a batch's folder, or it is damaged.
    """
    try:
        stored = msgspec.json.decode((folder / STRESS_FILE).read_bytes())
        return msgspec.convert(upgrade_batch(stored), BatchSpec)
    except OSError:
        raise BatchError(f"{folder} has no results of gotest, stress or chaos") from None
    except NewerFormat as error:
        raise BatchError(f"{folder / STRESS_FILE} cannot be read: {error}") from None
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise BatchError(f"{folder / STRESS_FILE} is damaged: {error}") from None
