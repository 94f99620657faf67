"""The pytest plugin of a stress run: a round's file is collected, its chunks are the items.

Results do not travel on pytest's reports: they are in the journal before a report is made.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from raftkit.batch.run_folder import remove_run_folder
from raftkit.batch.spec import ROUND_FILE, Chunk, Round, read_round
from raftkit.errors import ContractError
from raftkit.past_runs.history import TRACE_FILE
from raftkit.runner.child.client import RunCancelled
from raftkit.stress.executors import SuiteRunner
from raftkit.stress.result_writer import ResultWriter
from raftkit.stress.xdist_executor import StopFiles

# -- What a pytest worker does with a chunk: run after run on its bench, each noted as it ends


class WorkerLoop:
    """One worker's way through the work."""

    def __init__(self, work: Round) -> None:
        folder = Path(work.folder)
        self._signs = StopFiles(folder)
        self._parent = os.getppid()
        self._notes = ResultWriter(folder, work.asked)
        self._bench = SuiteRunner(work.asked, self._is_aborted)

    def close(self) -> None:
        """End the child."""
        self._bench.close()
        self._notes.close()

    def run(self, chunk: Chunk) -> bool:
        """Run a chunk; return False when nothing more shall run.

        Raises:
            ContractError: The implementation cannot be plugged in.
            OSError: What came of a run cannot be written down.
        """
        for seed, salt in chunk.cases:
            if self._should_end():
                return False
            try:
                self._run(chunk.version, chunk.test, seed, salt)
            except RunCancelled:
                return not self._should_end()
        return True

    def _run(self, version: int, test: int, seed: int, salt: int) -> None:
        folder = self._notes.folder(version, test, seed, salt)
        folder.mkdir(exist_ok=True)
        try:
            made = self._bench.run(version, test, seed, salt, folder / TRACE_FILE)
        except BaseException:
            remove_run_folder(folder)
            raise
        self._notes.note(made, folder)

    def _should_end(self) -> bool:
        if self._is_orphan():
            self._bench.close()
            os._exit(1)  # nobody is left to report to
        return self._signs.say_stop

    def _is_aborted(self) -> bool:
        return self._is_orphan() or self._signs.say_abort

    def _is_orphan(self) -> bool:
        return os.getppid() != self._parent


_LANE = pytest.StashKey[WorkerLoop]()


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    """Collect a round."""
    return RoundFile.from_parent(parent, path=file_path) if file_path.name == ROUND_FILE else None


class RoundFile(pytest.File):
    """A round."""

    def collect(self) -> Iterator[ChunkItem]:
        """Yield its chunks."""
        work = read_round(self.path)
        for place, chunk in enumerate(work.chunks):
            yield ChunkItem.from_parent(self, name=str(place), work=work, chunk=chunk)


class ChunkItem(pytest.Item):
    """Some seeds of one test."""

    def __init__(self, *, work: Round, chunk: Chunk, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.work = work
        self.chunk = chunk

    def runtest(self) -> None:
        """Run them; when nothing more shall run, say so to the session."""
        try:
            if not lane(self.config, self.work).run(self.chunk):
                self.session.shouldstop = "the run ends"
        except ContractError:
            self.session.shouldstop = "the implementation cannot be loaded"
            raise
        except OSError:
            self.session.shouldstop = "results cannot be written"
            raise

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """What went wrong, in a sentence where it is one."""
        if isinstance(excinfo.value, ContractError | OSError):
            return str(excinfo.value)
        return super().repr_failure(excinfo, style)

    def reportinfo(self) -> tuple[Path, int | None, str]:
        """Where it is."""
        return self.path, None, self.name


def lane(config: pytest.Config, work: Round) -> WorkerLoop:
    """Return this worker's lane."""
    if _LANE not in config.stash:
        config.stash[_LANE] = made = WorkerLoop(work)
        config.add_cleanup(made.close)
    return config.stash[_LANE]
