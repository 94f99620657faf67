"""Writes down what came of runs: what is worth keeping in a folder, and then a line in the journal."""

import contextlib
from pathlib import Path

from raftkit.batch.failure_signature import failure_signature
from raftkit.batch.journal import JOURNAL_FILE, Entry, Journal
from raftkit.batch.run_folder import case_folder, remove_run_folder, write_run_folder
from raftkit.batch.spec import BatchSpec
from raftkit.model import Verdict
from raftkit.runner.recipe import recipe
from raftkit.stress.chaos_suites import repeat_run, suite_of
from raftkit.stress.executors import CompletedRun


def is_kept(verdict: Verdict, salt: int, keep: str) -> bool:
    """Whether a run leaves a folder, at least until its group has enough. Of neighbours only the rate matters."""
    return not salt and (keep == "all" or not verdict.is_fine)


class ResultWriter:
    """The writing end of a stress run's folder."""

    def __init__(self, folder: Path, asked: BatchSpec) -> None:
        """Open the journal.

        Raises:
            OSError: It cannot be written.
        """
        self._folder = folder
        self._asked = asked
        self._journal = Journal(folder / JOURNAL_FILE)

    def close(self) -> None:
        """Close the journal."""
        self._journal.close()

    def folder(self, version: int, test: int, seed: int, salt: int) -> Path:
        """Where a run's trace belongs, if it is to have one."""
        return self._folder / case_folder(self._asked.tests[test].name, seed, salt, version)

    def note(self, made: CompletedRun, folder: Path | None) -> None:
        """Note a run whose trace is in ``folder``, if anywhere.

        Raises:
            OSError: The journal cannot be written.
        """
        kept = folder is not None and self._settle(folder, made)
        self._journal.append(self._entry(made, folder.name if folder is not None and kept else ""))

    def _settle(self, folder: Path, made: CompletedRun) -> bool:
        """Keep what is worth it; say whether that was so."""
        asked = self._asked
        if not is_kept(made.result.verdict, made.salt, asked.keep):
            remove_run_folder(folder)
            return False
        with contextlib.suppress(OSError):  # a full disk: the journal will say so, if it has no room either
            test, version, seed = asked.tests[made.test], asked.versions[made.version], made.result.seed
            run = recipe(version, suite_of(test, seed, folder), seed, asked.limits, asked.mode)
            write_run_folder(folder, made.result, run, repeat_run(asked, test, version, seed))
        return True

    def _entry(self, made: CompletedRun, folder: str) -> Entry:
        result = made.result
        return Entry(
            version=made.version,
            test=self._asked.tests[made.test].name,
            seed=result.seed,
            salt=made.salt,
            verdict=result.verdict,
            lab_ns=result.lab_ns,
            wall_seconds=round(result.wall_seconds, 6),
            cpu_seconds=round(result.cpu_seconds, 6),
            memory_mb=made.memory_mb,
            broke=failure_signature(result, self._asked.versions[made.version].spec),
            folder=folder,
            not_judged=result.not_judged,
            remarks=result.remarks,
        )
