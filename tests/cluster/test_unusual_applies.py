"""What a service does with messages that come early, twice, or without a command."""

import pytest
from fake_world import encode

from raftkit.cluster.raft_group import RaftGroup, ServiceOptions
from raftkit.cluster.raft_group._observed import ObservedGroup
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND
from raftkit.trace import Applied, Restored, SnapshotApplied
from raftkit.worlds import ApplyMessage, ApplySeen


def use_services(lab, group=RaftGroup, **options):
    """Replace the lab's services, and return the list that gets the kinds of their remarks."""
    kinds = []
    lab.group = group(lab.cluster, range(3), ServiceOptions(**options))
    lab.group.on_remark = lambda remark: kinds.append(remark.kind)
    return kinds


def hand_over(lab, *messages):
    lab.world.on_apply("a")
    for message in messages:
        lab.world.say(message)
    lab.cluster.sleep(MS)


def indexes(lab, kind):
    return [event.index for event in lab.events if type(event) is kind]


@pytest.mark.parametrize(("snapshot", "traced"), [(None, []), (b"its own", [5])], ids=["empty", "snapshot"])
def test_in_a_test_without_snapshots_only_commands_advance_the_service(lab, snapshot, traced):
    other, command = ApplyMessage(0, 1, 5, snapshot=snapshot), ApplyMessage(0, 1, 1, encode("a"))
    lab.run(lambda: hand_over(lab, other, command))
    assert (lab.world.taken, lab.group.logs.applied[0]) == ([0, 0], {1: "a"})
    assert indexes(lab, SnapshotApplied) == traced


@pytest.mark.parametrize(
    ("group", "message", "remarks"),
    [(RaftGroup, ApplyMessage, ["OldCommandApplied"]), (ObservedGroup, ApplySeen, [])],
)
def test_an_old_edition_may_apply_its_placeholder_at_index_0(lab, group, message, remarks):
    made = use_services(lab, group, loose_applies=True)
    lab.run(lambda: hand_over(lab, message(0, 1, 0, encode(None)), message(0, 1, 1, encode("a"))))
    assert (indexes(lab, Applied), made) == ([1], remarks)


def test_a_saved_snapshot_that_no_service_has_made_restores_nothing(lab):
    use_services(lab, ObservedGroup, snapshots=True)

    def steps():
        lab.cluster.crash(0)
        lab.cluster.insert_disk(0, b"state", b"only a header")
        lab.cluster.restart(0)
        hand_over(lab, ApplySeen(0, 2, 1, encode("a")))

    lab.run(steps)
    assert (indexes(lab, Restored), indexes(lab, Applied)) == ([], [1])


def test_a_snapshot_waits_until_the_constructor_has_returned(lab):
    use_services(lab, snapshots=True, every=2)

    def steps():
        lab.world.slow_constructors = True
        lab.cluster.spawn(lab.cluster.restart, 0, name="restart")
        lab.cluster.sleep(MS)
        lab.world.apply(0, 1, "a")
        lab.cluster.sleep(10 * MS)
        during = list(lab.world.servers[0].snapshots)
        lab.world.finish_constructors()
        lab.cluster.sleep(10 * MS)
        return during, lab.world.servers[0].snapshots

    assert lab.run(steps) == ([], [1])


def skip_index_1_after_a_restart(lab, other_applies_after_ns):
    lab.cluster.restart(0)
    lab.world.apply(0, 2, "b")
    lab.cluster.sleep(other_applies_after_ns)
    lab.world.apply(1, 1, "a")
    lab.cluster.sleep(SECOND)


def test_an_old_edition_may_skip_an_index_that_another_server_soon_applies(lab):
    remarks = use_services(lab, loose_applies=True)
    lab.run(lambda: skip_index_1_after_a_restart(lab, 500 * MS))
    assert (lab.group.logs.applied[0], remarks) == ({1: "a", 2: "b"}, ["LogNotAppliedAgain"])


def test_a_skipped_index_that_no_server_applies_in_time_is_a_gap(lab):
    remarks = use_services(lab, loose_applies=True)
    with pytest.raises(RunFailed):
        lab.run(lambda: skip_index_1_after_a_restart(lab, 2 * SECOND))
    assert (lab.group.logs.gap, remarks) == ((0, 1), [])
