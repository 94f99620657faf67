"""The tester's reads, transfers and changes of members, when a server is down, cut off or removed."""

import pytest
from fake_world import encode

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group._membership import Membership
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND, ChangeRule, Configuration, OptionalParts
from raftkit.trace import ChangeAsked, TransferAsked

ALL = Configuration.of([0, 1, 2])


def offer(lab, **methods):
    """Give the servers optional methods. Each is called with the number of its server."""
    lab.cluster.invoke = lambda server, method, *args: encode(methods[method](server))


def transfers(lab):
    return [(event.server, event.to) for event in lab.events if type(event) is TransferAsked]


def test_a_server_that_is_down_is_asked_for_no_transfer(lab):
    offer(lab, transfer_leadership=lambda server: None)

    def steps():
        lab.cluster.crash(0)
        lab.group.transfer_leadership(0, 2)
        lab.group.transfer_leadership(1, 2)
        lab.cluster.sleep(MS)

    lab.run(steps)
    assert transfers(lab) == [(1, 2)]


def test_a_server_that_is_down_begins_no_change(lab):
    membership = Membership(lab.group, ALL)

    def steps():
        lab.cluster.crash(0)
        return membership.ask(0, Configuration.of([0, 1]))

    assert lab.run(steps) is False
    assert membership.unfinished == {ALL}
    assert ChangeAsked not in map(type, lab.events)


@pytest.mark.parametrize(("cut_off", "asked"), [([1], {(0, 2)}), ([1, 2], set())])
def test_a_leader_that_refuses_its_removal_hands_over_only_to_a_connected_voter(
    lab, monkeypatch, cut_off, asked
):
    monkeypatch.setattr(Cluster, "parts", OptionalParts(changes=ChangeRule.SINGLE, transfers=True))
    offer(
        lab,
        get_members=lambda server: [ALL.voters, [], []],
        change_members=lambda server: False,
        transfer_leadership=lambda server: None,
    )

    def steps():
        lab.lead(0)
        for server in cut_off:
            lab.cluster.disconnect(server)
        Membership(lab.group, ALL).reach(Configuration.of([1, 2]), lambda: 7, SECOND)

    with pytest.raises(RunFailed) as caught:
        lab.run(steps)
    assert (caught.value.failure.kind, set(transfers(lab))) == ("ChangeNotFinished", asked)


@pytest.mark.parametrize(("known_to_removed", "is_refused"), [([0, 2], False), ([0, 1, 2], True)])
def test_a_disk_is_kept_if_a_removed_server_could_use_the_empty_servers_vote(
    lab, known_to_removed, is_refused
):
    offer(lab, get_members=lambda server: [known_to_removed, [], []])
    membership = Membership(lab.group, Configuration.of([0, 2]))
    membership.unfinished = {Configuration.of([0, 1])}
    assert bool(lab.run(lambda: membership.why_not_replaceable(1))) is is_refused


def test_the_check_of_reads_waits_for_an_earlier_read(lab):
    delays_ns = [500 * MS]

    def read_index(server):
        lab.cluster.sleep(delays_ns.pop() if delays_ns else MS)
        return 0

    def steps():
        lab.lead(0)
        slow = lab.group.reads.begin(0)
        lab.cluster.sleep(MS)
        lab.group.reads.check(SECOND, is_calm=True)
        return slow.has_ended, slow.index

    offer(lab, read_index=read_index)
    assert lab.run(steps) == (True, 0)


def test_a_follower_that_is_removed_during_a_read_need_not_serve_it(lab):
    membership = lab.group.membership = Membership(lab.group, ALL)
    asked = []

    def read_index(server):
        asked.append(server)
        if server != 2:
            return 0
        membership.read(0)
        return 9  # it never gets this entry

    def steps():
        lab.lead(0)
        lab.group.reads.check(SECOND, is_calm=True)

    offer(lab, read_index=read_index, get_members=lambda server: [[0, 1], [], []])
    lab.run(steps)
    assert asked == [0, 1, 2]
