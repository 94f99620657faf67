"""Which ends of a run prove that it was stuck, and which a correct lab can have, too."""

import pytest
from msgspec.structs import replace

from raftkit import trace as t
from raftkit.model import SECOND
from raftkit.runner.gotest.tracing.rule_check import find_stall, has_late_pause

SINCE, LATE = 10 * SECOND, 25 * SECOND
ARGS = {"Term": 2, "PrevLogIndex": 0, "PrevLogTerm": 0, "Entries": [], "LeaderCommit": 0}
LEADS = t.RpcSent(LATE, 1, 0, 1, "AppendEntries", 9, ARGS)
APPLIED = [t.Applied(0, server, 1, 1, "a") for server in range(3)]
CALLED = [t.OperationCalled(0, 0, 0, "get", "k", "", ""), t.Started(0, 0, "a", 1, 2, True, 0)]


def run_of(events, clerks=0, sizes=(3,)):
    servers, groups = sum(sizes), tuple((str(number), size) for number, size in enumerate(sizes))
    began = t.TestBegan(0, 1, "T", "2B", 1, servers, "reliable", "plain", clerks=clerks, groups=groups)
    return [
        began,
        *(t.Connected(0, each) for each in range(servers)),
        *events,
        t.TestEnded(30 * SECOND, "", ""),
    ]


@pytest.mark.parametrize(
    ("events", "is_stuck"),
    [
        pytest.param([], True, id="no-leader"),
        pytest.param([t.Disconnected(0, 0), t.Disconnected(0, 1)], False, id="no-majority"),
        pytest.param([t.NetworkChanged(0, True, False)], False, id="lossy"),
        pytest.param([*APPLIED, LEADS], False, id="all-done"),
        pytest.param([*APPLIED[:2], LEADS], True, id="one-behind"),
        pytest.param([*APPLIED[:2], t.Disconnected(0, 2), LEADS], False, id="cut-off"),
        pytest.param([*APPLIED[:2], t.Connected(LATE, 2), LEADS], False, id="just-back"),
        pytest.param([*APPLIED[1:], LEADS], False, id="leader-cannot-know"),
        pytest.param([t.Started(0, 0, "a", 1, 2, True), LEADS], True, id="own-term"),
        pytest.param([t.Started(0, 0, "a", 1, 1, True), LEADS], False, id="earlier-term"),
        pytest.param([t.Started(0, 0, "a", 1, 2, False), LEADS], False, id="refused"),
        pytest.param([t.Started(SINCE, 0, "a", 1, 2, True), LEADS], False, id="just-accepted"),
        pytest.param([*APPLIED[:2], t.ServerCrashed(0, 0, 1), LEADS], False, id="leader-has-forgotten"),
        pytest.param([*APPLIED[:2], t.ServerCrashed(0, 1, 1), LEADS], True, id="follower-has-crashed"),
        pytest.param([APPLIED[0], t.Applied(SINCE, 1, 1, 1, "a"), LEADS], False, id="still-applying"),
        pytest.param([replace(LEADS, at_ns=SINCE - 1)], True, id="silent-since"),
        pytest.param([replace(LEADS, at_ns=SINCE)], False, id="heard-just-in-time"),
        pytest.param([t.Disconnected(0, 0), LEADS], True, id="leader-is-cut-off"),
        pytest.param(
            [*APPLIED[:2], LEADS, replace(LEADS, call=2, args=ARGS | {"Term": 3})], False, id="new-leader"
        ),
        pytest.param([replace(LEADS, method="Gossip", args={})], False, id="unreadable"),
        pytest.param([replace(LEADS, args={})], False, id="unreadable-term"),
        pytest.param([t.FaultBegan(0, 1, "partition", "", 0, [])], False, id="partition"),
    ],
)
def test_a_raft_is_stuck_if_it_owes_something(events, is_stuck):
    assert bool(find_stall(run_of(events))) is is_stuck


@pytest.mark.parametrize(
    ("events", "is_stuck"),
    [
        pytest.param(APPLIED, True, id="lost-wake-up"),
        pytest.param([], False, id="lost-entry"),
        pytest.param([*APPLIED, t.OperationReturned(SINCE, 1, 1, "ok", "")], False, id="only-slow"),
        pytest.param([*APPLIED, t.OperationReturned(1, 0, 0, "ok", "")], False, id="nobody-waits"),
    ],
)
def test_a_clerk_is_stuck_if_its_index_was_applied(events, is_stuck):
    assert bool(find_stall(run_of([*CALLED, *events], clerks=2))) is is_stuck


def test_a_call_that_has_just_begun_is_not_stuck():
    events = [replace(CALLED[0], at_ns=SINCE), CALLED[1], *APPLIED]
    assert not find_stall(run_of(events, clerks=2))


@pytest.mark.parametrize(("until_ns", "is_late"), [(10 * SECOND, False), (10 * SECOND + 1, True)])
def test_the_end_of_a_pause_counts(until_ns, is_late):
    assert has_late_pause(run_of([t.Held(9 * SECOND, 0, 1, "lock", until_ns, False)])) is is_late


@pytest.mark.parametrize(
    ("sizes", "cut_off", "is_stuck"),
    [
        pytest.param((5,), 2, True, id="majority"),
        pytest.param((5,), 3, False, id="minority"),
        pytest.param((4,), 2, False, id="half"),
        pytest.param((1,), 0, False, id="a-single-server-sends-nothing"),
        pytest.param((3, 3), 0, False, id="several-groups"),
    ],
)
def test_only_a_majority_must_have_a_leader(sizes, cut_off, is_stuck):
    events = [t.Disconnected(0, server) for server in range(cut_off)]
    assert bool(find_stall(run_of(events, sizes=sizes))) is is_stuck
