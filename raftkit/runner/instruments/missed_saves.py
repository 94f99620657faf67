"""Asks a clone of a server before a missed save fails a test. ``judging/missed_saves.py`` has the rule."""

from collections.abc import Sequence
from functools import partial
from typing import Any

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group import RaftGroup
from raftkit.model.evidence import PromiseKind
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.judging.missed_saves import with_witness
from raftkit.runner.side_runs.restarted_clone import Disk
from raftkit.runner.side_runs.saved_disks import ask_for_votes
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.trace.clones import Numbers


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
        self._run = run
        failure = with_witness(judgement.failure, run.oracle_runner.record, self, run.cluster.trace.lines)
        return Judgement(judgement.verdict, failure)

    def ask(self, server: int, line: int, method: str, requests: Sequence[Numbers]) -> list[Any]:
        """Return the replies of a clone that starts from a server's disk."""
        # Most oracles end the run before its server saves again. The others have asked to keep a disk.
        disk = self._kept_disks.get((server, line)) or self._run.cluster.saved(server)
        return ask_for_votes(self._run, server, disk, requests)
