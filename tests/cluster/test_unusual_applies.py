"""What a service does with messages that come early, twice, or without a command."""

from contextlib import nullcontext

import pytest
from fake_world import encode

from raftkit.cluster.raft_group import RaftGroup, ServiceOptions, _snapshot_bytes
from raftkit.cluster.raft_group._observed import ObservedGroup
from raftkit.course.testers import TESTER_2018, TESTER_2021, TESTER_2022, TESTER_2025
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND, BeyondCourse
from raftkit.trace import Applied, Restored, SnapshotApplied
from raftkit.worlds.messages import ApplyMessage, ApplySeen, LateApply


def use_services(lab, group=RaftGroup, **options):
    """Replace the lab's services, and return the list that gets the kinds of their remarks."""
    kinds = []
    lab.group = group(lab.cluster, range(3), ServiceOptions(**options))
    lab.group.on_warning = lambda warning: kinds.append(warning.kind)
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
    ("group", "message", "behaviour_warnings"),
    [(RaftGroup, ApplyMessage, ["OldCommandApplied"]), (ObservedGroup, ApplySeen, [])],
)
def test_an_old_edition_may_apply_its_placeholder_at_index_0(lab, group, message, behaviour_warnings):
    made = use_services(lab, group, tester=TESTER_2021)
    lab.run(lambda: hand_over(lab, message(0, 1, 0, encode(None)), message(0, 1, 1, encode("a"))))
    assert (indexes(lab, Applied), made) == ([1], behaviour_warnings)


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


def test_a_server_that_runs_apart_may_skip_an_index_that_another_server_soon_applies(lab):
    behaviour_warnings = use_services(lab, tester=TESTER_2021, sees_late_applies=False)
    lab.run(lambda: skip_index_1_after_a_restart(lab, 500 * MS))
    assert (lab.group.logs.applied[0], behaviour_warnings) == ({1: "a", 2: "b"}, ["LogNotAppliedAgain"])


def test_a_skipped_index_that_no_server_applies_in_time_is_a_gap(lab):
    behaviour_warnings = use_services(lab, tester=TESTER_2021, sees_late_applies=False)
    with pytest.raises(RunFailed):
        lab.run(lambda: skip_index_1_after_a_restart(lab, 2 * SECOND))
    assert (lab.group.logs.gap, behaviour_warnings) == ((0, 1), [])


def command(index, value="a", incarnation=1):
    return ApplyMessage(0, incarnation, index, encode(value))


def snapshot(index, claimed=None, more=b""):
    data = _snapshot_bytes.encode_log(index, [None, *"a" * index]) + more
    return ApplyMessage(0, 1, claimed or index, snapshot=data)


def outcome(lab, *messages, **options):
    """Return the kinds of the remarks, or else that of the failure, and whether the course would miss that."""
    behaviour_warnings = use_services(lab, **options)
    try:
        lab.run(lambda: hand_over(lab, *messages))
    except RunFailed as error:
        return error.failure.kind, error.failure.beyond_course is BeyondCourse.CHECK
    return behaviour_warnings


AGAIN = [command(1), command(1)]
BACK = [command(1), command(2), snapshot(1), command(2)]
LONGER = [command(1), snapshot(1, more=b"own")]
EMPTY = [ApplyMessage(0, 1, 0, snapshot=b"")]
NO_OP = [command(1, None), command(2)]


@pytest.mark.parametrize(
    ("tester", "snapshots", "messages", "by_default", "as_course"),
    [
        (TESTER_2022, False, AGAIN, ("AppliedOutOfOrder", True), ["OldCommandApplied"]),
        (TESTER_2022, True, AGAIN, ("AppliedOutOfOrder", False), ("AppliedOutOfOrder", False)),
        (TESTER_2021, True, AGAIN, ["OldCommandApplied"], ["OldCommandApplied"]),
        (TESTER_2022, True, BACK, ("SnapshotWentBack", True), ["OldSnapshotApplied"]),
        (TESTER_2022, True, [*BACK[:3], command(3)], ("SnapshotWentBack", True), ("AppliedOutOfOrder", False)),
        (TESTER_2022, True, LONGER, ("SnapshotCorrupt", True), ["ChangedSnapshotApplied"]),
        (TESTER_2021, True, LONGER, ("SnapshotCorrupt", True), ["ChangedSnapshotApplied"]),
        (TESTER_2022, True, [command(1), snapshot(1, 2)], ("SnapshotMismatch", False), ("SnapshotMismatch", False)),
        (TESTER_2022, True, EMPTY, ("SnapshotCorrupt", False), ("SnapshotCorrupt", False)),
        (TESTER_2022, False, NO_OP, ["OwnCommandApplied"], ["OwnCommandApplied"]),
        (TESTER_2018, False, [command(1, 0), command(2)], ["OwnCommandApplied"], ["OwnCommandApplied"]),
        (TESTER_2018, False, NO_OP, ("UnknownCommand", False), ("UnknownCommand", False)),
        (TESTER_2022, True, [command(1), snapshot(1), command(2)], [], []),
    ],
)  # fmt: skip
def test_only_what_the_editions_tester_misses_is_allowed(
    tester, snapshots, messages, by_default, as_course, make_lab
):
    options = {"tester": tester, "snapshots": snapshots}
    assert outcome(make_lab(), *messages, **options) == by_default
    assert outcome(make_lab(), *messages, **options, is_as_course=True) == as_course


def test_a_first_command_that_has_lost_its_contents_is_no_no_op(lab):
    use_services(lab, tester=TESTER_2022)
    lab.group.logs.accepted_indexes.add(1)
    with pytest.raises(RunFailed) as raised:
        lab.run(lambda: hand_over(lab, command(1, None)))
    assert raised.value.failure.kind == "UnknownCommand"


@pytest.mark.parametrize(("tester", "is_missed"), [(TESTER_2022, True), (TESTER_2025, False)])
def test_only_the_tester_of_2025_forgets_at_a_restart_what_was_applied(tester, is_missed, lab):
    behaviour_warnings = use_services(lab, tester=tester, is_as_course=True)

    def steps():
        hand_over(lab, command(1))
        lab.cluster.restart(0)
        hand_over(lab, command(2, incarnation=2))

    if is_missed:
        lab.run(steps)
    else:
        with pytest.raises(RunFailed):
            lab.run(steps)
    assert behaviour_warnings == ["LogNotAppliedAgain"] * is_missed


@pytest.mark.parametrize("is_late", [False, True])
@pytest.mark.parametrize("options", [{"tester": TESTER_2022, "is_as_course": True}, {"tester": TESTER_2021}])
def test_a_server_may_skip_only_what_it_has_applied_before_or_after_its_crash(is_late, options, lab):
    use_services(lab, **options)

    def steps():
        hand_over(lab, ApplyMessage(1, 1, 1, encode("a")))
        lab.cluster.restart(0)
        hand_over(lab, *[LateApply(0, 1, 1)] * is_late, command(2, incarnation=2))
        lab.cluster.sleep(2 * SECOND)

    with nullcontext() if is_late else pytest.raises(RunFailed):
        lab.run(steps)
    assert (2 in lab.group.logs.applied[0]) == is_late


@pytest.mark.parametrize(("tester", "restored"), [(TESTER_2022, [1]), (TESTER_2025, [])])
def test_in_2025_the_service_finds_what_the_constructor_has_left_of_a_snapshot(tester, restored, lab):
    use_services(lab, tester=tester, snapshots=True)

    def steps():
        hand_over(lab, command(1))
        lab.world.save(0, b"state", snapshot(1).snapshot)
        lab.cluster.sleep(MS)
        lab.world.slow_constructors = True
        lab.cluster.spawn(lab.cluster.restart, 0, name="restart")
        lab.cluster.sleep(MS)
        lab.world.save(0, b"state", b"")
        lab.cluster.sleep(MS)
        lab.world.finish_constructors()
        lab.cluster.sleep(MS)

    lab.run(steps)
    assert indexes(lab, Restored) == restored
