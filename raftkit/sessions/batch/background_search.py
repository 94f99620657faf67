"""Searches for causes while a batch goes on, so that Ctrl-C leaves a full report."""

from abc import ABC, abstractmethod
from collections.abc import Callable
from concurrent.futures import Future, wait
from contextlib import closing
from typing import Generic, TypeVar

from raftkit.report.screen.terminal import open_screen
from raftkit.runner.child.client import RunCancelled
from raftkit.sessions.after_verdict import SEARCH_FOR_CAUSES, failed_work
from raftkit.sessions.batch.plan.second_runs import RERUNNING
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.reporters import BatchReporter
from raftkit.sessions.batch.workers.pool import LocalPool, W
from raftkit.support.slow_work import EXPLAINING, slow_work

Found = TypeVar("Found")


class BackgroundSearch(BatchReporter, ABC, Generic[W, Found]):
    """Searches one run at a time, in a thread of its own. The run's verdict is in the journal before that."""

    def __init__(self, progress: RunProgress, make_worker: Callable[[Callable[[], bool]], W]) -> None:
        self._progress = progress
        self._pool = LocalPool(1, make_worker)
        self._searches: list[tuple[Entry, Future[Found]]] = []

    @abstractmethod
    def _search(self, worker: W, entry: Entry) -> Found:
        """Do the work, in the other thread."""

    @abstractmethod
    def _take(self, entry: Entry, found: Found) -> None:
        """Store or report what was found, in the batch's own thread."""

    def _begin(self, entry: Entry) -> None:
        def search() -> Found:
            with slow_work(EXPLAINING):
                return self._search(self._pool.worker, entry)

        self._searches.append((entry, self._pool.submit(search)))

    def show(self, progress: RunProgress) -> None:
        while self._searches and self._searches[0][1].done():
            entry, search = self._searches.pop(0)
            if search.cancelled():
                continue
            try:
                self._take(entry, search.result())
            except RunCancelled:
                pass
            except Exception as error:
                progress.warn(failed_work(SEARCH_FOR_CAUSES, error))

    def wait(self) -> None:
        """Let the searches that have begun come to their end, and end the thread."""
        if self._searches:
            with closing(open_screen()) as screen:
                screen.live(lambda: RERUNNING)
                wait([search for _, search in self._searches])
        self.finish(self._progress)

    def finish(self, progress: RunProgress) -> None:
        self.close()
        self.show(progress)

    def close(self) -> None:
        """End all searches at once."""
        self._pool.close()
