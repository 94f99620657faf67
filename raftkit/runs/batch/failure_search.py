"""Explains the first failure of each kind as soon as it is in the journal."""

from abc import abstractmethod
from collections.abc import Callable
from pathlib import Path

from raftkit.runs.batch.background_search import BackgroundSearch, Found
from raftkit.runs.batch.plan.second_runs import MOST_KINDS_AT_ONCE, FailureToExplain
from raftkit.runs.batch.record.journal import Entry
from raftkit.runs.batch.tally.progress import RunProgress
from raftkit.runs.batch.workers.pool import W


class FailureSearch(BackgroundSearch[W, Found]):
    """A command says what a search costs, and makes it. When the batch has ended, it explains whatever is left."""

    def __init__(self, progress: RunProgress, make_worker: Callable[[Callable[[], bool]], W]) -> None:
        super().__init__(progress, make_worker)
        self._searched: dict[tuple[str, ...], Entry] = {}  # by kind
        self._has_long_search = False

    @abstractmethod
    def _cost_of(self, entry: Entry) -> FailureToExplain[Entry] | None:
        """Return what it takes to explain a failure; None if a second run can add nothing."""

    def add(self, entry: Entry, printed: str = "") -> None:
        if entry.broke is None or not self._needs_search(entry.broke.key):
            return
        if not (entry.has_failed and entry.folder and self._folder_of(entry).is_dir()):
            return
        cost = self._cost_of(entry)
        if cost is not None and not cost.is_quick:
            # As at the end of a batch, only one kind gets a long search. A later failure may be quicker.
            if self._has_long_search or cost.seconds >= cost.most_seconds:
                return
            self._has_long_search = True
        self._searched[entry.broke.key] = entry
        if cost is not None:
            self._begin(entry)

    def _needs_search(self, kind: tuple[str, ...]) -> bool:
        searched = self._searched.get(kind)
        if searched is None:
            return len(self._searched) < MOST_KINDS_AT_ONCE
        # Of each kind, only the folders with the lowest seeds are kept, and those may have ended later.
        return not self._folder_of(searched).is_dir()

    def _folder_of(self, entry: Entry) -> Path:
        return (self._progress.folder / entry.folder).absolute()
