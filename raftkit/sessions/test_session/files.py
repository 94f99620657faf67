"""The files that are written while tests run, so that they survive a kill: drafts of the report, and failures."""

import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from raftkit.report.reported_result import ReportedResult
from raftkit.runner.repeating.recipe import Recipe
from raftkit.sessions.after_verdict import DRAWING, failed_work
from raftkit.sessions.saved.failure_folder import write_failure_folder
from raftkit.sessions.saved.history import RUN_FILE
from raftkit.sessions.saved.store import make_run_folder
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import OutputFile
from raftkit.support.output_kinds import JSON_REPORT
from raftkit.support.paths import RESULT_FILE, relative_path

LONG_BYTES = 1 << 18
"""A longer report, which has some hundreds of results, is not written after each of them."""
PAUSE_FACTOR = 10.0
"""After a long report, no draft is written for so many times as long as that one took."""


class ResultFiles:
    """Writes into the session's folder. A file that cannot be written becomes a warning, and the session goes on."""

    def __init__(self, folder: Path, json_path: Path | None) -> None:
        """Create the session's folder."""
        self._folder = folder
        self._next_draft_time = 0.0
        self._draft_files: list[AtomicFile] = []
        self.warnings: list[str] = []

        if json_path is not None:
            json_file = OutputFile(json_path, JSON_REPORT)
            # A pipe can take a report only once, so it gets no drafts.
            if not json_file.is_stream:
                self._draft_files.append(json_file)
        try:
            make_run_folder(folder)
        except OSError as error:
            self.warnings.append(
                f"the run folder cannot be created: {relative_path(str(folder))}: {error.strerror}"
            )
        else:
            self._draft_files.append(AtomicFile(folder / RUN_FILE))

    def write_draft(self, make_report: Callable[[], bytes], *, may_skip: bool = True) -> None:
        """Write the report as it stands.

        A session of many thousand runs would spend its time on this. So a long report is written only now and then, and
        a kill may lose the last few results.
        """
        start_time = time.monotonic()
        if may_skip and start_time < self._next_draft_time:
            return
        report = make_report()
        for file in self._draft_files:
            self._write_or_warn(file.path, partial(file.write, report))

        self._next_draft_time = 0.0
        if len(report) > LONG_BYTES:
            seconds = time.monotonic() - start_time
            self._next_draft_time = start_time + PAUSE_FACTOR * seconds

    def write_failure(self, record: ReportedResult, recipe: Recipe) -> None:
        """Write the result and the recipe of a run that did not pass, beside its trace."""
        folder = self._folder / record.folder
        self._write_or_warn(folder / RESULT_FILE, partial(write_failure_folder, folder, record, recipe))

    def draw_timeline(self, record: ReportedResult) -> None:
        """Write the timeline of a failure into its folder. Ctrl-C must end the whole session, so it is not caught."""
        from raftkit.sessions.batch.record.run_folder import write_timeline  # only failures need it

        try:
            write_timeline(self._folder / record.folder)
        except Exception as error:
            self.warnings.append(failed_work(DRAWING, error))

    def _write_or_warn(self, path: Path, write: Callable[[], None]) -> None:
        try:
            write()
        except OSError as error:
            warning = f"results could not be written to {relative_path(str(path))}: {error.strerror}"
            if warning not in self.warnings:
                self.warnings.append(warning)
