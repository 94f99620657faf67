"""What is written while tests run, so that a kill loses nothing: the JSON reports, and the folders of failures."""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from raftkit.report.reported_result import ReportedResult
from raftkit.runner.repeating.recipe import Recipe
from raftkit.runs.after_verdict import DRAWING, failed_work
from raftkit.runs.past.failure_folder import write_failure_folder
from raftkit.runs.past.history import RUN_FILE
from raftkit.runs.past.store import RunWriter
from raftkit.support.files import AtomicFile
from raftkit.support.machine_faults import fault_of
from raftkit.support.paths import RESULT_FILE, relative_path

LONG_BYTES = 1 << 18
"""A report of more than this, some hundreds of results, is not written after each test."""
WRITING_SHARE = 10.0
"""Writing a long one is followed by a pause of ten times what it took."""


class ResultFiles:
    """Writes what is known; what cannot be written becomes a warning, and the run goes on."""

    def __init__(self, folder: Path, json: Path | None) -> None:
        """Open the run's folder, and try the user's file.

        Raises:
            OSError: The user's file cannot be written.
        """
        self._folder = RunWriter(folder)
        self._next_write = 0.0
        self._files: list[AtomicFile] = []
        self.warnings: list[str] = []
        if json is not None:
            self._files.append(asked_for := AtomicFile(json))
            try:
                asked_for.check()
            except OSError as error:
                if not fault_of(error):  # a full disk is no wrong option: the first write reports it
                    raise
        try:
            self._folder.open()
        except OSError as error:
            self.warnings.append(
                f"the folder for this run cannot be made: {relative_path(str(folder))}: {error.strerror}"
            )
        else:
            self._files.append(AtomicFile(folder / RUN_FILE))

    def write(self, report: Callable[[], bytes]) -> None:
        """Write everything down that is known.

        In a run of many thousands a write takes milliseconds; then it is not done after each test, and
        a kill may lose the last moments of the run.
        """
        began = time.monotonic()
        if began < self._next_write:
            return
        data = report()
        for file in self._files:
            if not file.is_special:
                self._try(file.path, partial(file.write, data))
        cost = time.monotonic() - began
        self._next_write = began + WRITING_SHARE * cost if len(data) > LONG_BYTES else 0.0

    def leave(self, record: ReportedResult, recipe: Recipe) -> None:
        """Put what repeats a test that did not pass beside its trace."""
        folder = self._folder.path / record.folder
        self._try(folder / RESULT_FILE, partial(write_failure_folder, folder, record, recipe))

    def draw(self, record: ReportedResult) -> None:
        """Put the picture of a failure into its folder. Ctrl-C must end the whole run, so it passes through."""
        from raftkit.runs.batch.record.run_folder import (
            write_timeline,  # a run that passes needs nothing of batches
        )

        try:
            write_timeline(self._folder.path / record.folder)
        except Exception as error:
            self.warnings.append(failed_work(DRAWING, error))

    def _try(self, path: Path, write: Callable[[], None]) -> None:
        try:
            write()
        except OSError as error:
            warning = f"results could not be written to {relative_path(str(path))}: {error.strerror}"
            if warning not in self.warnings:
                self.warnings.append(warning)
