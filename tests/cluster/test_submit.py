"""The client of the step ``submit``: it adds no time, follows the leader, and judges nothing."""

from raftkit.model import MS, SECOND
from raftkit.trace import RpcAnswered, Started


def later(lab, after_ns, action):
    def wait_and_act():
        lab.cluster.sleep(after_ns)
        action()

    lab.cluster.spawn(wait_and_act, name="later")


def submit(lab, servers=1):
    began_ns = lab.cluster.now_ns
    lab.group.submit(7, servers, 5 * SECOND)
    return (lab.cluster.now_ns - began_ns) / MS


def acceptors(lab):
    return [event.server for event in lab.events if isinstance(event, Started) and event.accepted]


def test_it_ends_at_the_apply_of_the_leader_and_of_enough_servers(make_lab):
    for servers, expected_ms in ((1, 13), (3, 777)):
        lab = make_lab()

        def steps(lab=lab, servers=servers):
            lab.lead(1)
            for server, after_ms in ((0, 7), (1, 13), (2, 777)):
                later(lab, after_ms * MS, lambda server=server: lab.world.apply(server, 1, 7))
            return submit(lab, servers)

        assert lab.run(steps) == expected_ms
        assert (acceptors(lab), lab.cluster.warnings) == ([1], [])


def test_a_vote_ends_the_search_for_a_leader(lab):
    def elect():
        lab.lead(2)
        lab.trace.emit(RpcAnswered(lab.cluster.now_ns, 1, 2, 0, "request_vote"))

    def steps():
        lab.world.on_start = lambda leader, command: lab.world.apply(leader, 1, command)
        later(lab, 133 * MS, elect)
        return submit(lab)

    assert lab.run(steps) == 134


def test_it_sends_the_command_again_to_a_later_leader(lab):
    def replace_leader():
        lab.world.servers[2].leads, lab.world.servers[2].term = True, 2  # the old one has not heard of that
        lab.world.on_start = lambda leader, command: lab.world.apply(leader, 1, command)

    def steps():
        lab.lead(0)
        later(lab, 410 * MS, replace_leader)
        return submit(lab)

    assert lab.run(steps) == 425
    assert acceptors(lab) == [0, 2]


def test_it_gives_up_with_a_warning(make_lab):
    for has_leader in (False, True):
        lab = make_lab()

        def steps(lab=lab, has_leader=has_leader):
            if has_leader:
                lab.lead(0)
            return submit(lab)

        assert 5_000 <= lab.run(steps) < 5_030
        assert (len(acceptors(lab)), len(lab.cluster.warnings)) == (has_leader, 1)
