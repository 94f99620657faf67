"""One mutant in one column: run after run, seed by seed, until one convicts."""

import os
from collections.abc import Iterator
from dataclasses import dataclass, replace

from raftkit.commands.zoo.columns import Column
from raftkit.commands.zoo.matrix import Cell, cell
from raftkit.commands.zoo.mutants import Mutant
from raftkit.commands.zoo.run_journal import MutantTestRun, RunJournal, judge_digest
from raftkit.model import Limits, Verdict
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.repeating.one_version import SessionVersion, VersionGuard, suite_digests
from raftkit.runner.repeating.tested_source import implementation
from raftkit.runner.request import RunRequest
from raftkit.suite import Test
from raftkit.support.paths import impls_dir


@dataclass(frozen=True, slots=True, kw_only=True)
class MutantRun:
    """The runs of one mutant in one column. Their order depends only on the files, not on the worker.

    Attributes:
        seeds: The highest seed; seeds begin at 1.
    """

    mutant: Mutant
    column: Column
    seeds: int
    limits: Limits

    @property
    def implementation(self) -> str:
        """The absolute path of the code that runs."""
        return str(
            impls_dir() / self.column.control if self.mutant.is_control else self.mutant.path.absolute()
        )

    def run(self, child: RunnerClient, journal: RunJournal) -> Cell:
        """Run until a test convicts or all have run; runs that are in the journal are not repeated.

        Raises:
            ContractError: The mutant cannot be plugged in.
            RunCancelled: The run was cancelled.
            OSError: The journal cannot be written.
        """
        runs: list[MutantTestRun] = []
        is_loaded = False
        for seed, test in self.plan():
            run = self._known(journal, seed, test.id)
            if run is None:
                if not is_loaded:  # otherwise a mutant that cannot be loaded would count as caught
                    child.check(self.implementation)
                    is_loaded = True
                run = self.judge(child, seed, test)
                journal.note(run)
            runs.append(run)
            if run.convicts:
                break
        return cell(runs)

    def _known(self, journal: RunJournal, seed: int, test: str) -> MutantTestRun | None:
        """Return the journal's record of this run, or of the same run in a stricter column if that passed."""
        if run := journal.find(self.mutant, self.column.name, seed, test):
            return run
        run = journal.find(self.mutant, self.column.follows, seed, test)
        return run if run is not None and run.verdict is Verdict.PASSED else None

    def plan(self) -> Iterator[tuple[int, Test]]:
        """Yield seeds and tests: all tests of a seed before the next seed, the likeliest to convict first."""
        for seed in range(1, self.seeds + 1):
            for test in sorted(self.column.tests(seed), key=self._unlikelihood):
                yield seed, test

    def _unlikelihood(self, test: Test) -> tuple[bool, bool, float]:
        """Sort key: the test in the ``caught`` header, then tests in other headers, then the cheapest."""
        caught = self.mutant.caught.get(self.column.name)
        is_named = caught is not None and caught.test == test.id
        return not is_named, test.id not in self.mutant.suspects, test.cost

    def judge(self, child: RunnerClient, seed: int, test: Test) -> MutantTestRun:
        """Make one run.

        Raises:
            ContractError: The mutant cannot be plugged in.
            RunCancelled: The run was cancelled.
        """
        request = RunRequest(
            suite=os.path.abspath(test.suite),
            test=test.id,
            implementation=self.implementation,
            seed=seed,
            limits=self.limits,
            mode=self.column.mode,
        )
        result = child.run(request, RunInfo(part=test.part, title=test.title, servers=test.servers))
        failure = result.failure
        return MutantTestRun(
            mutant=self.mutant.name,
            column=self.column.name,
            mutant_digest=self.mutant.digest,
            judge_digest=judge_digest(),
            seed=result.seed,
            test=test.id,
            verdict=result.verdict,
            kind=failure.kind if failure else "",
            summary=failure.summary if failure else result.reason,
            cpu_seconds=result.cpu_seconds,
            lab_ns=result.lab_ns,
        )


def guard_of(mutant_runs: list[MutantRun]) -> VersionGuard:
    """Return a guard for the implementations and the suites of these runs."""
    specs = dict.fromkeys(run.implementation for run in mutant_runs)
    sources = [implementation("", spec) for spec in specs]
    columns = {run.column.name: run.column for run in mutant_runs}
    tests = [test for column in columns.values() for test in replace(column, draws=False).tests(seed=1)]
    return VersionGuard(SessionVersion.of(sources, suite_digests(tests)))
