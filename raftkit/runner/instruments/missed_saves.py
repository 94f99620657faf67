"""Asks a copy of a server before a missed save fails a test. ``judging/missed_saves.py`` has the rule."""

from raftkit.cluster.raft_group import RaftGroup
from raftkit.model.promise import PromiseKind
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.judging.missed_saves import with_witness
from raftkit.runner.side_runs.saved_disks import LastDisks
from raftkit.runner.simulated_run import SimulatedRun


class MissedSaves(Instrument):
    """Raises ``SaveExcused``, so that the test is made again. One instance serves all tries of a run.

    Attributes:
        excused: As in ``Record``.
    """

    def __init__(self) -> None:
        self.excused: dict[PromiseKind, bool] = {}

    def listen(self, group: RaftGroup, record: Record) -> None:
        record.excused = self.excused

    def review(self, run: SimulatedRun, judgement: Judgement) -> Judgement:
        if judgement.failure is None:
            return judgement
        record, last_line = run.oracle_runner.record, run.cluster.trace.lines
        return Judgement(
            judgement.verdict, with_witness(judgement.failure, record, LastDisks(run), last_line)
        )
