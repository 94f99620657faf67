"""The checks of progress, when elections go on, a leader refuses commands, or a server does not answer."""

import pytest

from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND

COMMAND, WITHIN_NS = 7, 5 * SECOND


def lead(lab, leader, term, appliers=(0, 1, 2)):
    """Let a server lead. When it accepts a command, the appliers catch up with its log."""

    def on_start(server, command):
        for each in appliers:
            for index in range(lab.group.last_applied(each), lab.world.servers[server].last_index):
                lab.world.apply(each, index + 1, command)

    lab.lead(leader, term)
    lab.world.servers[leader].last_index = lab.group.logs.highest_applied
    lab.world.on_start = on_start


def check_liveness(lab, meanwhile):
    def steps():
        lab.cluster.spawn(meanwhile, name="meanwhile")
        lab.group.check_liveness(COMMAND, WITHIN_NS)

    lab.run(steps)


def elect_after(lab, seconds):
    for _ in range(seconds):
        lab.cluster.sleep(SECOND)
        lab.world.servers[1].term += 1
    lead(lab, 1, seconds + 1)


def test_elections_that_go_on_get_the_same_time_again(lab):
    check_liveness(lab, lambda: elect_after(lab, 9))
    assert (lab.cluster.now_ns // SECOND, lab.group.committed(1)) == (9, (3, COMMAND))


def test_elections_get_more_time_only_once(lab):
    with pytest.raises(RunFailed) as caught:
        check_liveness(lab, lambda: elect_after(lab, 11))
    assert (caught.value.failure.kind, lab.cluster.now_ns // SECOND) == ("NoLeader", 10)


def test_a_new_leader_gets_a_command_before_a_server_is_blamed_for_lagging(lab):
    def change_leader():
        lead(lab, 0, 1, appliers=(0, 1))
        lab.cluster.sleep(SECOND)
        lead(lab, 1, 2)

    check_liveness(lab, change_leader)
    assert lab.group.logs.applied[2] == {1: COMMAND, 2: COMMAND}


def test_a_server_that_is_still_starting_may_become_the_leader(lab):
    def start_slowly():
        lab.world.slow_constructors = True
        lab.cluster.spawn(lab.cluster.restart, 2, name="restart")
        lab.cluster.sleep(200 * MS)
        lab.world.finish_constructors()
        lead(lab, 2, 2)

    check_liveness(lab, start_slowly)
    assert lab.group.committed(1) == (3, COMMAND)


def test_a_leader_that_refuses_every_command_is_blamed_for_no_index(lab, monkeypatch):
    monkeypatch.setattr(lab.group, "start", lambda server, command: (-1, 1, False))
    with pytest.raises(RunFailed, match="no leader accepts a command") as caught:
        check_liveness(lab, lambda: lab.lead(0))
    assert (caught.value.failure.kind, caught.value.failure.index) == ("NothingCommits", None)


def test_the_leader_of_a_majority_is_soon_asked_again_after_a_refusal(lab, monkeypatch):
    refusals, start = [(-1, 1, False)], lab.group.start
    monkeypatch.setattr(lab.group, "start", lambda *args: refusals.pop() if refusals else start(*args))

    def steps():
        lead(lab, 0, 1, appliers=(0, 1))
        lab.group.check_majority([0, 1], {0: [0, 1], 1: [0, 1], 2: [2]}, COMMAND, WITHIN_NS)

    lab.run(steps)
    assert (refusals, lab.group.committed(1)) == ([], (2, COMMAND))
    assert lab.cluster.now_ns < SECOND
