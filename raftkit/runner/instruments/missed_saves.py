"""Asks a copy of a server before a missed save fails a test. ``judging/missed_saves.py`` has the rule."""

from functools import partial

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group import RaftGroup
from raftkit.model.promise import PromiseKind
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.judging.missed_saves import with_witness
from raftkit.runner.side_runs.restarted_copy import Disk
from raftkit.runner.side_runs.saved_disks import LastDisks
from raftkit.runner.simulated_run import SimulatedRun


class MissedSaves(Instrument):
    """Raises ``SaveExcused``, so that the test is made again. One instance serves all tries of a run.

    Attributes:
        excused: As in ``Record``.
    """

    def __init__(self) -> None:
        self.excused: dict[PromiseKind, bool] = {}
        self._kept_disks: dict[tuple[int, int], Disk] = {}  # by server, and line of this try's trace

    def listen(self, group: RaftGroup, record: Record) -> None:
        self._kept_disks.clear()
        record.excused = self.excused
        record.keep_disk = partial(self._keep_disk, group.cluster)

    def _keep_disk(self, cluster: Cluster, server: int) -> int:
        self._kept_disks[server, cluster.trace.lines] = cluster.saved(server)
        return cluster.trace.lines

    def review(self, run: SimulatedRun, judgement: Judgement) -> Judgement:
        if judgement.failure is None:
            return judgement
        disks = LastDisks(run, self._kept_disks)
        failure = with_witness(judgement.failure, run.oracle_runner.record, disks, run.cluster.trace.lines)
        return Judgement(judgement.verdict, failure)
