"""Stores and explains the findings of checked runs on this machine, while a batch goes on.

The run that is stored is a repeat with the same seed, and only that confirms a safety violation.

Each kind of mistake is shown by a run in which it comes early. Fields are recorded until a second after the violation,
or longer if that does not show the line. In ``gotest``, the trace ends there, too.
"""

import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import closing
from typing import Generic, TypeVar

import msgspec

from raftkit.model import Result, Verdict
from raftkit.report.defects import defect_key
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.request import ForFinding
from raftkit.sessions.batch.plan.second_runs import seconds_for_finding
from raftkit.sessions.batch.record.result_writer import complete_folder, result_of
from raftkit.sessions.batch.tally.findings import FindingRun, Findings
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.reporters import BatchReporter
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.sessions.batch.workers.task import BatchTask, TaskWorker
from raftkit.sessions.saved.text import failure_in
from raftkit.support.paths import RESULT_FILE

Worker = TypeVar("Worker", bound=TaskWorker[BatchTask])

PATIENCE_SECONDS = 20.0
"""A mistake that came late in its run is stored at once. Its explanation waits so long for a cheaper run.
This decides only when a finding is first shown, and not which run the last screen has."""


class FindingSearch(BatchReporter, Generic[Worker]):
    """Takes up to ``jobs`` findings at a time, in threads of its own.

    Args:
        explain: Adds the cause to the failed result of a task, unless that takes more than so many seconds.
    """

    def __init__(
        self,
        findings: Findings,
        jobs: int,
        make_worker: Callable[[Callable[[], bool]], Worker],
        explain: Callable[[Worker, BatchTask, Result, float], Result],
        warn: Callable[[str], None],
    ) -> None:
        self._findings, self._explain, self._warn = findings, explain, warn
        self._pool = LocalPool(jobs, make_worker)
        self._searches: dict[str, Future[None]] = {}  # by folder
        self._chosen: set[str] = set()
        self._batch_end = threading.Event()
        self._ended: set[str] = set()
        self._explained: list[FindingRun] = []
        self._shown: set[tuple[str, ...]] = set()

    def close(self) -> None:
        """End all searches at once."""
        self._chosen = set()
        self._batch_end.set()
        self._pool.close()

    def show(self, progress: RunProgress) -> None:
        """Begin with the new kinds of finding, and hand those that have their cause to the view."""
        self._begin_new()
        ended = {folder for folder, search in self._searches.items() if search.done()}
        if ended == self._ended:
            return
        self._ended = ended
        for finding in progress.list_findings():
            key = finding.label, *defect_key(finding.record)
            if finding.record.folder in ended and key not in self._shown:
                self._shown.add(key)
                progress.findings.news.append(finding)

    def finish(self, progress: RunProgress) -> None:
        """End a search that Ctrl-C has left behind, so that all reports see the same folders."""
        self.close()
        self._findings.fall_back_on(self._explained)

    def wait(self) -> None:
        """Wait for all searches, and raise what one has raised."""
        self._begin_new()
        self._batch_end.set()
        if not self._searches:
            return
        with closing(open_screen()) as screen:
            screen.live(lambda: "rerunning the tests with findings to find the causes")
            for search in self._searches.values():
                search.result()
        self._explained.clear()  # the chosen runs have had their search, so no other is needed

    def _begin_new(self) -> None:
        runs = self._findings.first_runs
        self._chosen = {run.entry.folder for run in runs}
        for number, run in enumerate(runs):
            if run.entry.folder not in self._searches:
                due = time.monotonic() + (PATIENCE_SECONDS if run.lateness else 0.0)
                self._searches[run.entry.folder] = self._pool.submit(
                    self._search, run, seconds_for_finding(number), due
                )

    def _search(self, run: FindingRun, seconds: float, due: float) -> None:
        if run.entry.folder not in self._chosen:  # a better run has come meanwhile
            return
        spec, worker = run.spec, self._pool.worker
        folder = (self._findings.folder / run.entry.folder).absolute()
        if (folder / RESULT_FILE).exists():  # from before --resume
            self._findings.note_repeat(run, failure_in(folder))
            return
        task = BatchTask(
            implementation=spec.versions[0].spec,
            test=spec.test(run.entry.test),
            seed=run.entry.seed,
            limits=spec.limits,
            mode=spec.mode,
            folder=str(folder),
            purpose=ForFinding(run.broke.moment_ns, run.broke.has_evidence),
        )
        result = result_of(worker.make(task))
        if result.verdict is not Verdict.ERROR:  # an error says nothing about the finding
            self._findings.note_repeat(run, result.failure)
        if not result.verdict.is_failure:
            self._warn(f"the finding in {result.id} did not repeat with its seed, {result.seed}")
            return
        entry = msgspec.structs.replace(run.entry, result=result)
        complete_folder(folder, spec, entry, result)  # after Ctrl-C, `raftkit why` goes on from here
        self._batch_end.wait(due - time.monotonic())
        is_wanted = entry.lacks_cause and run.entry.folder in self._chosen
        if is_wanted and (explained := self._explain(worker, task, result, seconds)) != result:
            complete_folder(folder, spec, run.entry, explained)
            self._explained.append(run)
