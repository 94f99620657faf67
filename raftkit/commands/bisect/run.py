"""Runs two versions with the same seeds, then the neighbours of what failed with the old one."""

from collections.abc import Iterator
from dataclasses import dataclass

from raftkit.commands.bisect.compare import Comparison, KindComparison, VersionChange
from raftkit.model import Blame
from raftkit.report.ending import RunVerdict
from raftkit.sessions.batch.loop import BatchLoop
from raftkit.sessions.batch.plan.planner import Chunk, PlannedRun
from raftkit.sessions.batch.record.journal import JOURNAL_FILE, Entry, read_journal
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.saved.text import blame_in

MOST_SEEDS = 20
"""Failing seeds of a test whose neighbours are tried."""


@dataclass(frozen=True, slots=True)
class Bisect:
    """Two versions, as people named them, and the progress of their runs."""

    progress: RunProgress
    labels: tuple[str, str]
    neighbours: int

    def run(self, loop: BatchLoop) -> None:
        """Run all seeds, and then the neighbours of those that failed with the old version."""
        loop.run()
        progress = self.progress
        if self.neighbours and progress.planner.is_complete and not progress.was_interrupted:
            chunks = list(self._neighbourhoods())
            if chunks:
                progress.planner.extra = sum(map(len, chunks))
                loop.run(chunks)

    def _neighbourhoods(self) -> Iterator[Chunk]:
        """A chunk for each failing seed and version: its neighbours."""
        salts = range(1, self.neighbours + 1)
        compared = self.compared()
        for place, test in enumerate(self.progress.spec.tests):
            result = compared.tests[test.name]
            for _, seed in sorted([*result.fixed, *result.still])[:MOST_SEEDS]:
                for which in (0, 1):
                    yield [PlannedRun(which, place, seed, salt) for salt in salts]

    def compared(self) -> Comparison:
        """Compare, from the journal."""
        found = Comparison(test.name for test in self.progress.spec.tests)
        for entry in read_journal(self.progress.folder / JOURNAL_FILE, Entry):
            found.add(entry)
        return found

    def blame(self, kind: KindComparison) -> Blame | None:
        """Raft or the service, as found for the first failure of this kind; None in a test of a Raft."""
        return blame_in(self.progress.folder / kind.folder) if kind.folder else None

    @property
    def verdict(self) -> RunVerdict:
        """*Failed* when something broke that held before: a seed that failed nowhere, or a rate that rose."""
        if self.progress.was_interrupted:
            return RunVerdict.INTERRUPTED
        found = self.compared()
        if any(test.compared.change is VersionChange.WORSE for test in (*found.tests.values(), found.all)):
            return RunVerdict.FAILED
        if any(test.broke and not (test.fixed or test.still) for test in found.tests.values()):
            return RunVerdict.FAILED
        return (
            RunVerdict.INCONCLUSIVE if found.all.open or self.progress.ending.troubles else RunVerdict.PASSED
        )
