"""Searches for causes while a batch goes on, so that Ctrl-C leaves a full report.

Of the failures, the first of each kind is explained.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable
from concurrent.futures import Future, wait
from contextlib import closing
from pathlib import Path
from typing import Generic, TypeVar

from raftkit.report.screen.terminal import open_screen
from raftkit.runner.child.client import RunCancelled
from raftkit.sessions.after_verdict import SEARCH_FOR_CAUSES, failed_work
from raftkit.sessions.batch.plan.second_runs import MOST_KINDS_AT_ONCE, RERUNNING, FailureToExplain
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


class FailureSearch(BackgroundSearch[W, Found]):
    """A command says what a search costs, and makes it. When the batch has ended, it explains whatever is left.

    "First" is meant in the planner's order. So a failure waits for the runs that began before it, and the same one is
    explained and shown whichever worker ends first.
    """

    def __init__(self, progress: RunProgress, make_worker: Callable[[Callable[[], bool]], W]) -> None:
        super().__init__(progress, make_worker)
        self._waiting: dict[tuple[str, ...], Entry] = {}
        """The earliest failure of each kind that has not had its search."""
        self._searched_kinds: set[tuple[str, ...]] = set()
        self._has_long_search = False

    @abstractmethod
    def _cost_of(self, entry: Entry) -> FailureToExplain[Entry] | None:
        """Return what it takes to explain a failure; None if a second run can add nothing."""

    def add(self, entry: Entry, printed: str = "") -> None:
        if entry.broke is None or not (entry.has_failed and entry.folder):
            return
        kind = entry.broke.key
        if self._needs_search(kind):
            self._waiting[kind] = min(self._waiting.get(kind, entry), entry, key=self._progress.turn_of)

    def show(self, progress: RunProgress) -> None:
        for kind, entry in sorted(self._waiting.items(), key=lambda item: progress.turn_of(item[1])):
            if progress.planner.is_done_up_to(entry.test, entry.seed):
                del self._waiting[kind]
                self._choose(kind, entry)
        super().show(progress)

    def close(self) -> None:
        self._waiting.clear()
        super().close()

    def _choose(self, kind: tuple[str, ...], entry: Entry) -> None:
        if not (self._needs_search(kind) and self._folder_of(entry).is_dir()):
            return
        cost = self._cost_of(entry)
        if cost is not None and not cost.is_quick:
            # As at the end of a batch, only one kind gets a long search. A later failure may be quicker.
            if self._has_long_search or cost.seconds >= cost.most_seconds:
                return
            self._has_long_search = True
        self._searched_kinds.add(kind)
        if cost is not None:
            self._begin(entry)

    def _needs_search(self, kind: tuple[str, ...]) -> bool:
        return kind not in self._searched_kinds and len(self._searched_kinds) < MOST_KINDS_AT_ONCE

    def _folder_of(self, entry: Entry) -> Path:
        return (self._progress.folder / entry.folder).absolute()
