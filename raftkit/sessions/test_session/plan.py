"""The settings of a session, and its plan: all of its runs, in the order in which results are judged and shown.

A run is known by its *position*, which is its index in ``SessionPlan.runs``. The controller and all workers have the
same plan, so a position means the same run in every process.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Self

from raftkit.model import STORM, Limits, Result, RunMode, Verdict, comes_last, is_storm
from raftkit.sessions.batch.plan.seeds import with_pinned
from raftkit.sessions.saved.test_names import folder_names, run_names
from raftkit.suite import Test, load_suite
from raftkit.support.option_values import SEED_BOUND, seeds_phrase

if TYPE_CHECKING:
    from raftkit.runner.request import RunRequest

STORM_SEEDS = 4
"""The least number of seeds for a storm that runs after the lab's tests."""
RAFT_STORM_SEEDS = 2
"""The least number for the part ``storm``. It is lower because the aimed storms find more bugs in the same time."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SessionRun:
    """One test with one seed. It has plain values only, because it is sent to other processes.

    Attributes:
        suite: The absolute path of the test's file.
        suite_digest: The SHA-256 of that file when the test was read.
        test: The test's id, such as "TestFigure82C".
        name: The run's name in pytest and in JUnit: the test's id, or "TestFigure82C[7]" if there are several seeds
            or the seed is pinned.
        is_pinned: Whether the run is made because the test's field ``seeds`` has its seed.
        clerks: The number of clients of a key/value service; 0 for a test of Raft alone.
        cost: The CPU time relative to an ordinary test.
        waits: Whether the run starts only after all runs that do not wait have passed.
    """

    suite: str
    suite_digest: str = ""
    test: str
    seed: int
    name: str
    is_pinned: bool = False
    part: str
    title: str
    servers: int
    line: int
    clerks: int
    cost: float
    waits: bool

    @classmethod
    def of(
        cls,
        test: Test,
        *,
        suite: str,
        seed: int,
        has_seed_in_name: bool,
        storms_last: bool,
        is_pinned: bool = False,
    ) -> Self:
        """Return the run of a test. With ``storms_last``, storms and named scenarios wait for the other tests."""
        return cls(
            suite=suite,
            suite_digest=test.suite_digest,
            test=test.id,
            seed=seed,
            name=f"{test.id}[{seed}]" if has_seed_in_name else test.id,
            is_pinned=is_pinned,
            part=test.part,
            title=test.title,
            servers=test.servers,
            line=test.line,
            clerks=test.clerks,
            cost=test.cost,
            waits=storms_last and comes_last(test.part, test.id),
        )

    def empty_result(self, verdict: Verdict, reason: str) -> Result:
        """Return a result for this run, for the cases in which no runner child has given one."""
        return Result(
            id=self.test,
            part=self.part,
            title=self.title,
            servers=self.servers,
            seed=self.seed,
            verdict=verdict,
            reason=reason,
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class SessionPlan:
    """The runs of a session, and the names that depend on all of them together.

    Attributes:
        seeds: The seeds that the reports name. Storms may have more, and tests may have pinned seeds.
        folders: For each run, the name of its folder within the session's, such as "TestFigure82C-7". They all differ.
        test_names: The arguments of ``raftkit test`` that select all of these tests, such as ["2A", "TestCount2B"].
    """

    seeds: list[int]
    runs: list[SessionRun] = field(default_factory=list)
    folders: list[str] = field(default_factory=list)
    test_names: list[str] = field(default_factory=list)

    @classmethod
    def of(cls, runs: Sequence[SessionRun], seeds: list[int]) -> Self:
        """Return the plan that has these runs, in this order."""
        tests = [(run.suite, run.test) for run in runs]
        test_folders = folder_names(tests)
        suites = {run.suite for run in runs}
        suite_sizes = {suite: len(load_suite(suite).tests) for suite in suites}
        return cls(
            seeds=seeds,
            runs=list(runs),
            folders=[f"{test_folders[run.suite, run.test]}-{run.seed}" for run in runs],
            test_names=run_names(tests, suite_sizes),
        )

    @property
    def pinned_seeds(self) -> list[int]:
        """The seeds that run only because tests have pinned them."""
        pinned = {run.seed for run in self.runs if run.is_pinned}
        return sorted(pinned.difference(self.seeds))

    @property
    def seeds_phrase(self) -> str:
        """The seeds for the first and the last line, such as "seed 7 and 2 pinned"."""
        return with_pinned(seeds_phrase(self.seeds), len(self.pinned_seeds))

    def runs_by_part(self) -> Counter[str]:
        """Count the runs of each part."""
        return Counter(run.part for run in self.runs)


def runs_of_test(
    test: Test,
    *,
    suite: str,
    seeds: Sequence[int],
    pinned: Sequence[int],
    has_seed_in_name: bool,
    storms_last: bool,
) -> list[SessionRun]:
    """Return a test's runs with its ``pinned`` seeds and with the session's. A seed that is in both runs once.

    A pinned run always has its seed in its name. So it has the same name in every session, and pytest can select it.
    """
    runs = []
    for seed in dict.fromkeys([*pinned, *seeds]):
        is_pinned = seed in pinned
        run = SessionRun.of(
            test,
            suite=suite,
            seed=seed,
            has_seed_in_name=has_seed_in_name or is_pinned,
            storms_last=storms_last,
            is_pinned=is_pinned,
        )
        runs.append(run)
    return runs


def seeds_of_test(test: Test, session_seeds: list[int], *, storms_last: bool) -> list[int]:
    """Return the seeds of a test: those of the session, or more for a storm that runs after the lab's tests."""
    if storms_last and is_storm(test.part, test.id):
        return storm_seeds(session_seeds, test.part)
    return session_seeds


def storm_seeds(session_seeds: list[int], part: str = "") -> list[int]:
    """Return enough seeds for a storm, beginning with the session's first."""
    count = RAFT_STORM_SEEDS if part == STORM else STORM_SEEDS
    if len(session_seeds) >= count:
        return session_seeds
    return [(session_seeds[0] + step) % SEED_BOUND for step in range(count)]


def result_order_key(session_seeds: list[int]) -> Callable[[SessionRun], tuple[int, int]]:
    """Return the key for a stable sort of runs that are given test by test.

    All tests run with the first seed, then all with the second, as if the lab's tester were started once for each.
    Pinned seeds come before these. The runs that wait come last, and stay test by test.
    """
    seed_indexes = {seed: index for index, seed in enumerate(session_seeds)}

    def key(run: SessionRun) -> tuple[int, int]:
        if run.waits:
            return len(session_seeds), 0
        return seed_indexes.get(run.seed, -1), run.seed

    return key


# The settings of a session: the one value that tells the controller and every worker how to run tests.
#
# ``raftkit test`` makes it in ``commands/test/options.py``, and plain pytest in ``pytest_plugin/option_values.py``.


@dataclass(frozen=True, slots=True, kw_only=True)
class Settings:
    """The user's options, parsed and checked.

    Attributes:
        implementation: The value for ``--impl`` in repeat commands, such as "raft.py".
        title: The implementation's name in pytest's header and last line.
        spec: The absolute path that the runner child loads, such as "/home/ada/lab/raft.py".
        folder: The session's folder, such as "/home/ada/lab/.raftkit/runs/20260301T101500Z-7-4711".
        limits: The limits of each run, and the total limit.
        trace_dir: The folder that keeps the trace of every run, or None to keep only those of failures.
        json: The file for the JSON report, or None.
        live_logs: Whether the implementation's log lines are printed while it runs.
        instruments_later: Whether workers skip the instrumented rerun that finds a failure's line. ``raftkit test``
            then makes it after pytest has ended, once for all failures that look alike.
    """

    implementation: str
    title: str
    spec: str
    folder: Path
    limits: Limits = field(default_factory=Limits)
    trace_dir: Path | None = None
    json: Path | None = None
    live_logs: bool = False
    mode: RunMode = field(default_factory=RunMode)
    check_determinism: bool = False
    instruments_later: bool = False

    def request(self, suite: str, test: str, seed: int, trace_file: str) -> RunRequest:
        """Return the request with which a runner child runs a test. ``suite`` is an absolute path."""
        # Under pytest-xdist, projects without suites load this module too, and these imports are slow.
        from raftkit.runner.request import ForVerdict, RunRequest

        return RunRequest(
            suite=suite,
            test=test,
            implementation=self.spec,
            seed=seed,
            limits=self.limits,
            trace_file=trace_file,
            purpose=ForVerdict(live_logs=self.live_logs),
            mode=self.mode,
            asks_go_test=True,
        )
