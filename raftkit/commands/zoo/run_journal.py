"""The zoo's journal: one line of JSON for each run, written when the run ends, and read by ``--resume``."""

import hashlib
from functools import cache
from pathlib import Path

import msgspec

import raftkit
from raftkit.commands.zoo.mutants import Mutant
from raftkit.model import SECOND, Verdict
from raftkit.sessions.batch.record.journal import Journal, read_journal
from raftkit.suite import suites_dir

RECORD_FILE = "zoo.jsonl"


class MutantTestRun(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One run of one test on one mutant.

    Attributes:
        mutant_digest: The mutant's digest, so that runs of an edited mutant are not reused.
        judge_digest: The digest of raftkit and its suites, so that verdicts of another version are not
            reused.
        kind: What broke, ``VotedTwice``; empty when nothing did.
        summary: What broke, in a sentence; untrusted.
    """

    mutant: str
    column: str
    mutant_digest: str
    judge_digest: str
    seed: int
    test: str
    verdict: Verdict
    kind: str = ""
    summary: str = ""
    cpu_seconds: float = 0.0
    lab_ns: int = 0

    @property
    def convicts(self) -> bool:
        """Whether the mutant broke something."""
        return self.verdict.is_failure

    @property
    def lab_seconds(self) -> float:
        return self.lab_ns / SECOND


Place = tuple[str, str, str, str, int, str]


@cache
def judge_digest() -> str:
    """SHA-256 of raftkit's own files and of the suites that come with it."""
    digest = hashlib.sha256()
    for folder, files in ((Path(raftkit.__file__).parent, "*.py"), (suites_dir(), "*.yaml")):
        for path in sorted(folder.rglob(files)):
            digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class RunJournal:
    """The finished runs, on disk and in memory; several threads may add runs."""

    def __init__(self, folder: Path, *, goes_on: bool) -> None:
        """Open the journal; with ``goes_on``, keep the runs of an earlier session.

        Raises:
            OSError: It cannot be written.
        """
        folder.mkdir(parents=True, exist_ok=True)
        path = folder / RECORD_FILE
        if not goes_on:
            path.unlink(missing_ok=True)
        self._runs = {_place(run): run for run in read_journal(path, MutantTestRun)}
        self._journal = Journal(path)

    @property
    def size(self) -> int:
        """How many runs are known."""
        return len(self._runs)

    @property
    def cpu_seconds(self) -> float:
        """Processor time of all runs that are known."""
        return sum(run.cpu_seconds for run in list(self._runs.values()))

    def find(self, mutant: Mutant, column: str, seed: int, test: str) -> MutantTestRun | None:
        """Return a finished run of the same version of the mutant by the same version of raftkit."""
        return self._runs.get((mutant.name, column, mutant.digest, judge_digest(), seed, test))

    def note(self, run: MutantTestRun) -> None:
        """Append a run.

        Raises:
            OSError: It cannot be written.
        """
        self._journal.append(run)
        self._runs[_place(run)] = run

    def close(self) -> None:
        """Close the file."""
        self._journal.close()


def _place(run: MutantTestRun) -> Place:
    return run.mutant, run.column, run.mutant_digest, run.judge_digest, run.seed, run.test
