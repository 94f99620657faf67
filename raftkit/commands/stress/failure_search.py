"""Reruns, instrumented, the first failure of each kind while ``stress`` or ``chaos`` goes on."""

from raftkit.runner.child.client import RunnerClient
from raftkit.runner.explaining.rerun_limits import RERUN_SECONDS, expected_seconds
from raftkit.sessions.batch.failure_search import FailureSearch
from raftkit.sessions.batch.plan.second_runs import FailureToExplain
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.instrumented_rerun import find_uninstrumented


class SuiteFailureSearch(FailureSearch[RunnerClient, bool]):
    """Gives a failure its instrumented run, which stores what it finds in the failure's folder."""

    def _cost_of(self, entry: Entry) -> FailureToExplain[Entry]:
        return FailureToExplain(run=entry, symptom=None, seconds=expected_seconds(entry.cpu_seconds))

    def _search(self, worker: RunnerClient, entry: Entry) -> bool:
        failure = find_uninstrumented(SavedRun(self._progress.folder, entry.folder))
        if failure is None:
            return False
        cost = self._cost_of(entry)
        failure.make(worker, RERUN_SECONDS if cost.is_quick else cost.most_seconds)
        return True

    def _take(self, entry: Entry, found: bool) -> None:
        if found and self._folder_of(entry).is_dir():
            self._progress.explained.append(entry)
