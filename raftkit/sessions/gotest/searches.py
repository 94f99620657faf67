"""What ``raftkit gotest`` explains while its runs go on: the first failure of each kind, and a near miss."""

from functools import partial

from raftkit.model import Result
from raftkit.sessions.batch.background_search import BackgroundSearch
from raftkit.sessions.batch.failure_search import FailureSearch
from raftkit.sessions.batch.plan.second_runs import FailureToExplain
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.record.result_writer import record_cause
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.tally.slowest_agreement import ExplainedMiss
from raftkit.sessions.batch.workers.worker_processes import WorkerProcesses
from raftkit.sessions.gotest.explaining import failure_to_explain
from raftkit.sessions.gotest.lab_worker import LabWorker, LabWorkerClient


class GoFailureSearch(FailureSearch[LabWorkerClient, Result]):
    """Gives a failure its tapped run."""

    def __init__(
        self, progress: RunProgress, processes: WorkerProcesses[LabWorker], *, is_above_raft: bool
    ) -> None:
        super().__init__(progress, partial(LabWorkerClient, processes))
        self._is_above_raft = is_above_raft

    def _cost_of(self, entry: Entry) -> FailureToExplain[Entry] | None:
        if entry.result is None or not entry.lacks_cause:
            return None
        return failure_to_explain(entry, entry.result, None, is_above_raft=self._is_above_raft)

    def _search(self, worker: LabWorkerClient, entry: Entry) -> Result:
        assert entry.result is not None
        return worker.explain(entry.result, self._folder_of(entry), self._progress.spec.mode)

    def _take(self, entry: Entry, found: Result) -> None:
        if self._folder_of(entry).is_dir():  # failures with lower seeds may have taken its place meanwhile
            progress = self._progress
            progress.explained.append(record_cause(progress.folder, progress.spec, entry, found))


class NearMissSearch(BackgroundSearch[LabWorkerClient, ExplainedMiss | None]):
    """Explains the first near miss at once. If a slower one has come by the end, that takes its place."""

    def __init__(self, progress: RunProgress, processes: WorkerProcesses[LabWorker]) -> None:
        super().__init__(progress, partial(LabWorkerClient, processes))
        self._chosen: Entry | None = None

    def add(self, entry: Entry, printed: str = "") -> None:
        if self._chosen is None:
            self._choose_slowest()

    def wait(self) -> None:
        self._choose_slowest()
        super().wait()

    def _choose_slowest(self) -> None:
        slowest = self._progress.near_miss_to_explain
        if slowest is not None and slowest is not self._chosen:
            self._chosen = slowest
            self._begin(slowest)

    def _search(self, worker: LabWorkerClient, entry: Entry) -> ExplainedMiss | None:
        return worker.explain_near_miss(entry)

    def _take(self, entry: Entry, found: ExplainedMiss | None) -> None:
        self._progress.explained_miss = found
