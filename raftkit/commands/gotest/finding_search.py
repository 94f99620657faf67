"""Stores and explains the findings of a hunt on this machine, while the hunt goes on."""

from concurrent.futures import Future
from contextlib import closing
from functools import partial

import msgspec

from raftkit.commands.gotest.explaining import LONG_SECONDS, Explainer
from raftkit.commands.gotest.traceable import tracing_seconds
from raftkit.commands.gotest.worker import GoTestWorker
from raftkit.report.defects import defect_key
from raftkit.report.terminal import open_screen
from raftkit.runs.batch.findings import FindingRun
from raftkit.runs.batch.pool import LocalPool
from raftkit.runs.batch.progress import RunProgress
from raftkit.runs.batch.reporters import BatchReporter
from raftkit.runs.batch.result_writer import complete_folder, result_of
from raftkit.runs.batch.task import BatchTask
from raftkit.support.paths import RESULT_FILE

MOST_EXPLAINED = 6
"""A lab with more kinds of finding has enough to fix. ``raftkit why`` explains the others."""


class FindingSearch(BatchReporter):
    """Takes one finding at a time, in a thread of its own."""

    def __init__(self, explainer: Explainer, progress: RunProgress) -> None:
        self._explainer, self._progress = explainer, progress
        self._pool = LocalPool(
            1, partial(GoTestWorker, explainer.package, explainer.program, defers_causes=True)
        )
        self._searches: dict[str, Future[None]] = {}  # by folder
        self._ended: set[str] = set()
        self._shown: set[tuple[str, ...]] = set()
        self.close = self._pool.close

    def show(self, progress: RunProgress) -> None:
        """Begin with the new kinds of finding, and hand those that have their cause to the view."""
        for number, run in enumerate(progress.findings.first_runs):
            if run.entry.folder not in self._searches:
                self._searches[run.entry.folder] = self._pool.submit(
                    self._search, run, explains=number < MOST_EXPLAINED
                )
        ended = {folder for folder, search in self._searches.items() if search.done()}
        if ended == self._ended:
            return
        self._ended = ended
        for finding in progress.list_findings():
            if finding.record.folder in ended and (key := defect_key(finding.record)) not in self._shown:
                self._shown.add(key)
                progress.findings.news.append(finding)

    def finish(self, progress: RunProgress) -> None:
        """End a search that Ctrl-C has left behind, so that all reports see the same folders."""
        self.close()

    def wait(self) -> None:
        """Wait for all searches, and raise what one has raised."""
        if not self._searches:
            return
        with closing(open_screen()) as screen:
            screen.live(lambda: "running the findings again, to find their causes")
            for search in self._searches.values():
                search.result()

    def _search(self, run: FindingRun, *, explains: bool) -> None:
        spec, folder, worker = (
            run.spec,
            (self._progress.folder / run.entry.folder).absolute(),
            self._pool.worker,
        )
        if (folder / RESULT_FILE).exists():  # from before --resume
            return
        task = BatchTask(
            implementation=spec.versions[0].spec,
            test=spec.test(run.entry.test),
            seed=run.entry.seed,
            limits=spec.limits,
            mode=spec.mode,
            folder=str(folder),
        )
        result = result_of(worker.make(task))
        if not result.verdict.is_failure:
            self._progress.warn(f"the finding in {result.id} did not repeat with its seed, {result.seed}")
            return
        entry = msgspec.structs.replace(run.entry, result=result)
        complete_folder(folder, spec, entry, result)  # after Ctrl-C, `raftkit why` goes on from here
        if entry.lacks_cause and explains and tracing_seconds(result) <= LONG_SECONDS:
            complete_folder(
                folder, spec, run.entry, self._explainer.explain(result, folder, worker.should_stop)
            )
