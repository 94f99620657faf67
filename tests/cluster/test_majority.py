"""A majority that hears each other goes on: what counts, and what is told of one that does not."""

import pytest

from raftkit.errors import RunFailed
from raftkit.model import SECOND

BRIDGE = {0: [0, 1], 1: [0, 1, 2, 3], 2: [1, 2, 3], 3: [1, 2, 3], 4: [4]}
"""Server 0 led; server 1 hears it, and the two others that are a majority with it."""


def check(lab, leader: int | None, appliers: tuple[int, ...] = ()) -> float:
    """Check it, while one server leads and some apply what it accepts: how many seconds it took."""

    def on_start(server, command):
        for each in appliers:
            lab.world.apply(each, lab.world.servers[server].last_index, command)

    def steps():
        if leader is not None:
            lab.lead(leader, term=4)
        lab.world.on_start = on_start
        began_ns = lab.cluster.now_ns
        lab.group.check_majority([1, 2, 3], BRIDGE, 7, 10 * SECOND)
        return (lab.cluster.now_ns - began_ns) / SECOND

    return lab.run(steps)


def test_a_majority_that_commits_is_left_alone(make_lab):
    """Whoever leads it."""
    assert check(make_lab(5), leader=2, appliers=(1, 2, 3)) < 0.1


def test_an_old_leader_that_hears_no_majority_is_none(make_lab):
    """The failure names it, whom it hears, and since when the others have had none that counts."""
    with pytest.raises(RunFailed) as caught:
        check(make_lab(5), leader=0, appliers=(0, 1))
    failure = caught.value.failure
    assert failure.kind == "MajorityStandsStill"
    assert (
        failure.summary
        == "servers 1, 2 and 3 are a majority and reach each other, but have no leader for 10.000s"
    )
    lacked, told = failure.observed.split("\n")
    assert lacked.startswith("servers 1, 2 and 3 have had no leader that reaches a majority since t=0.")
    assert told.startswith("server 0 has been the leader of term 4 since t=0.")
    assert told.endswith("or earlier, reaches only server 1, and cannot commit index 5")


def test_a_leader_that_commits_nothing_is_no_progress(make_lab):
    """Also where it is the right one."""
    with pytest.raises(RunFailed, match="commit nothing"):
        check(make_lab(5), leader=2, appliers=(2, 3))


def test_nobody_leads_at_all(make_lab):
    """Then there is nobody to name but those who wait."""
    with pytest.raises(RunFailed, match="have no leader") as caught:
        check(make_lab(5), leader=None)
    assert "\n" not in caught.value.failure.observed


def elect(lab, *, rounds: int):
    """A candidate that is cut off from most spoils the elections of the majority, each second, so many times."""

    def steps():
        def spoil():
            for term in range(1, rounds + 1):
                lab.cluster.sleep(SECOND)
                lab.world.servers[1].term = term
            lab.lead(2, term=rounds + 1)

        lab.world.on_start = lambda server, command: [
            lab.world.apply(each, lab.world.servers[server].last_index, command) for each in (1, 2, 3)
        ]
        lab.cluster.spawn(spoil, name="spoiler")
        lab.group.check_majority([1, 2, 3], BRIDGE, 7, 10 * SECOND)

    return lab.run(steps)


def test_elections_may_take_longer_than_standing_still(make_lab):
    """Raft has no rule against candidates that one of the majority still hears."""
    elect(make_lab(5), rounds=30)


def test_elections_without_end_are_no_progress(make_lab):
    """Chance ends those that are only spoiled."""
    with pytest.raises(RunFailed, match="have no leader") as caught:
        elect(make_lab(5), rounds=90)
    assert "within 60.000s" in caught.value.failure.expected
