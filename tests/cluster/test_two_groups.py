"""Two Raft groups share one cluster and one network; each has its own terms, log, majority and oracles."""

from collections.abc import Callable

import pytest
from fake_world import FakeWorld, encode

from raftkit.cluster import Cluster, ClusterOptions, Simulation
from raftkit.cluster.raft_group import RaftGroup
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND, Quorum, RunMode
from raftkit.runner.judging.oracle_runner import OracleRunner
from raftkit.suite import load_suite
from raftkit.trace import Trace
from raftkit.worlds.messages import RpcReply, RpcRequest

SUITE = """
part: groups
title: Two groups
tests:
  TestTwoGroups:
    title: two groups
    servers: 6
    must_happen: [leader_elected]
    steps:
      - sleep: 1s
"""


class TwoGroups:
    """Servers 0 to 2 are the first group, and servers 3 to 5 the second."""

    def __init__(self, test) -> None:
        self.world = FakeWorld()
        trace = Trace()
        self.cluster = Cluster(Simulation(self.world, "seed"), "seed", trace, ClusterOptions(servers=6))
        self.first, self.second = RaftGroup(self.cluster, (0, 1, 2)), RaftGroup(self.cluster, (3, 4, 5))
        self.oracles = [
            OracleRunner(test, trace, RunMode(), group.quorum) for group in (self.first, self.second)
        ]
        self._calls = 0

    def run(self, steps: Callable[[], None]) -> None:
        def main() -> None:
            self.cluster.boot()
            steps()

        try:
            self.cluster.simulation.run(main, limit_ns=60 * SECOND)
        finally:
            self.cluster.simulation.close()
        for oracle_runner in self.oracles:
            oracle_runner.at_end()

    def elect(self, candidate: int, voter: int) -> None:
        """The candidate gets a vote for term 1 over the network, and then says that it leads."""
        self._calls += 1
        args = {"term": 1, "candidate_id": candidate, "last_log_index": 0, "last_log_term": 0}
        self.world.say(
            RpcRequest(self._calls, candidate, 1, voter, "request_vote", encode(args), encode(args))
        )
        self.cluster.sleep(10 * MS)
        reply = encode({"term": 1, "vote_granted": True})
        self.world.say(RpcReply(self.world.requests[-1].call, voter, 1, reply, reply))
        self.cluster.sleep(10 * MS)
        self.world.servers[candidate].leads = True


@pytest.fixture
def groups(tmp_path) -> TwoGroups:
    (tmp_path / "groups.yaml").write_text(SUITE)
    return TwoGroups(load_suite(str(tmp_path / "groups.yaml")).tests[0])


def test_each_group_may_have_a_leader_of_term_1(groups):
    """Two votes are a majority of the group, though not of the cluster."""

    def steps():
        groups.elect(0, voter=1)
        assert groups.first.check_one_leader() == 0
        assert [each.facts.missing for each in groups.oracles] == [[], ["leader_elected"]]
        groups.elect(4, voter=5)
        assert groups.second.check_one_leader() == 4
        assert groups.first.check_one_leader() == 0

    groups.run(steps)
    assert [each.facts.missing for each in groups.oracles] == [[], []]


@pytest.mark.parametrize(("name", "leaders"), [("first", (0, 2)), ("second", (3, 5))])
def test_two_leaders_of_term_1_in_one_group_fail(groups, name, leaders):
    """Only ``get_state`` is called, so the failure comes from the group's oracle."""

    def steps():
        for server in leaders:
            groups.world.servers[server].leads = True
            getattr(groups, name).get_state(server)

    with pytest.raises(RunFailed) as raised:
        groups.run(steps)
    assert raised.value.failure.kind == "ElectionSafetyViolated"


def test_each_group_has_its_own_log(groups):
    def apply_in_group(leader, command):
        for server in (groups.first if leader < 3 else groups.second).quorum.members:
            groups.world.apply(server, 1, command)

    def steps():
        groups.world.on_start = apply_in_group
        groups.elect(0, voter=1)
        groups.elect(4, voter=5)
        groups.first.agree("a", 3, retry=False)
        groups.second.agree("b", 3, retry=False)

    groups.run(steps)
    assert (groups.first.committed(1), groups.second.committed(1)) == ((3, "a"), (3, "b"))


@pytest.mark.parametrize(
    ("members", "servers", "is_majority"),
    [
        pytest.param((3, 4, 5), (3, 5), True, id="two-of-three"),
        pytest.param((3, 4, 5), (0, 1, 3), False, id="other-servers-do-not-count"),
        pytest.param((3, 4, 5), (3, 3), False, id="a-server-counts-once"),
        pytest.param((0, 1, 2, 3), (0, 1), False, id="half"),
        pytest.param((0,), (0,), True, id="alone"),
    ],
)
def test_a_majority_is_more_than_half_of_the_members(members, servers, is_majority):
    assert Quorum(members).is_majority(servers) is is_majority
