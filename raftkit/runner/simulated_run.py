"""The parts of one run, from its set-up until its result."""

import msgspec

from raftkit.cluster import Cluster
from raftkit.cluster.clerks import Clerks
from raftkit.cluster.clients import Workload
from raftkit.cluster.faults import FaultInjector
from raftkit.cluster.raft_group import RaftGroup
from raftkit.contract import Edition
from raftkit.runner.judging.diagnose import Diagnosis
from raftkit.runner.judging.oracle_runner import OracleRunner
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.restart_check import Promises
from raftkit.suite import Test


class SimulatedRun(msgspec.Struct, frozen=True, kw_only=True):
    """A test that is ready to begin, or under way.

    Attributes:
        edition: The form of the lab that the implementation follows.
        group: The servers. Through their cluster, they lead to the network, the simulation and the trace.
        clerks: The clients of a key/value service; None in a test of Raft.
        promises: The votes and entries that servers have acknowledged, and so must have saved.
    """

    request: RunRequest
    test: Test
    edition: Edition
    group: RaftGroup

    # The steps act through these.
    faults: FaultInjector
    workload: Workload
    clerks: Clerks | None

    # These judge what happens.
    oracle_runner: OracleRunner
    promises: Promises
    diagnosis: Diagnosis

    @property
    def cluster(self) -> Cluster:
        return self.group.cluster

    @property
    def has_delays(self) -> bool:
        """Whether neither the request nor the test turns delays off."""
        return self.test.has_delays_in(self.request.mode)
