"""Each metric, from traces that are small enough to check by hand."""

from math import inf

import pytest

from raftkit.commands.perf.samples import read_samples
from raftkit.model import MS
from raftkit.model.metrics import METRICS
from raftkit.trace import (
    Applied,
    Connected,
    Disconnected,
    FaultBegan,
    Persisted,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    SnapshotApplied,
    Started,
    StateRead,
)
from raftkit.trace import TestEnded as Ended


def start(ms, index, server=0, *, command=None, term=1, returns_ms=None):
    return Started(
        (returns_ms or ms) * MS, server, command or f"c{index}", index, term, True, asked_ns=ms * MS
    )


def refusal(ms, command, server=1):
    return Started(ms * MS, server, command, -1, 1, False, asked_ns=ms * MS)


def apply(ms, index, server=0, *, command=None):
    return Applied(ms * MS, server, 1, index, command or f"c{index}")


def rpc(ms, size=10):
    return RpcSent(ms * MS, 1, 0, 1, "any", size, None)


def crash(ms, server):
    return [Disconnected(ms * MS, server), ServerCrashed(ms * MS, server, 1)]


def run_of(*events, end_ms=1_000, metrics=METRICS):
    return read_samples([*events, Ended(end_ms * MS, "passed", "")], metrics)


def samples(*events, **options):
    return run_of(*events, **options).by_metric


def test_a_latency_ends_with_the_apply_on_the_server_that_accepted():
    found = samples(start(10, 1), apply(12, 1, server=1), apply(15, 1), start(15, 2), apply(22, 2))
    assert found["commit_latency"] == [5, 7]
    assert "loaded_latency" not in found
    assert "throughput" not in found


def test_a_start_that_blocks_counts_from_its_call():
    assert samples(apply(30, 1), start(10, 1, returns_ms=31))["commit_latency"] == [20]


def test_overlapping_commands_are_load():
    warm_up = start(0, 1), apply(5, 1)
    found = samples(*warm_up, start(100, 2), start(110, 3), rpc(111), apply(120, 2), apply(150, 3), rpc(151))
    assert found["commit_latency"] == [5]
    assert found["loaded_latency"] == [20, 40]
    assert found["throughput"] == [40]
    assert found["rpcs_per_command"] == [0.5]


def test_a_workload_that_names_one_latency_loses_no_command():
    events = (
        start(0, 1),
        apply(5, 1),
        start(100, 2),
        start(110, 3),
        apply(120, 2),
        apply(150, 3),
        start(200, 4),
    )
    for metric in ("commit_latency", "loaded_latency"):
        found = samples(*events, metrics=[metric])
        assert list(found) == [metric]
        assert sorted(found[metric]) == [5, 20, 40, inf]


def test_a_command_that_is_overwritten_never_finishes_and_makes_no_load():
    found = samples(
        start(10, 1), start(50, 1, 1, command="new"), *(apply(60, 1, s, command="new") for s in (0, 1))
    )
    assert found["commit_latency"] == [inf, 10]


@pytest.mark.parametrize("old_leader", [[], [apply(700, 1, command="a")]], ids=["is gone", "applies it late"])
def test_a_command_that_is_sent_again_to_a_new_leader_is_one_command(old_leader):
    sent_twice = (
        start(10, 1, command="a"),
        start(300, 2, 1, command="a", term=2),
        apply(320, 2, 1, command="a"),
    )
    found = samples(*sent_twice, start(400, 3, 1, term=2), apply(410, 3, 1), *old_leader)
    assert found["commit_latency"] == [310, 10]
    assert "loaded_latency" not in found


def test_commands_with_the_same_value_are_not_merged():
    at_once = [start(10, index, command="a") for index in (1, 2)] + [
        apply(20, index, command="a") for index in (1, 2)
    ]
    found = samples(*at_once, start(30, 3, command="a", term=2), apply(35, 3, command="a"))
    assert (found["loaded_latency"], found["commit_latency"]) == ([10, 10], [5])


def test_a_command_that_finds_no_leader_never_finishes():
    assert samples(refusal(1, "a"), refusal(2, "a"))["commit_latency"] == [inf]
    assert samples(refusal(1, "a"), refusal(1, "b")) == {}
    assert samples(refusal(1, "c1"), refusal(2, "c1"), start(3, 1), apply(4, 1))["commit_latency"] == [1]


def test_a_stall_lowers_the_throughput():
    assert samples(start(0, 1), start(0, 2), apply(10, 1), end_ms=500)["throughput"] == [2]


@pytest.mark.parametrize("load", [[start(9, 2), start(9, 3)], [refusal(9, text) for text in "aabb"]])
def test_a_load_of_which_nothing_finishes_is_not_dropped(load):
    found = samples(start(0, 1), apply(5, 1), *load)
    assert (found["throughput"], found["rpcs_per_command"], found["loaded_latency"]) == (
        [0],
        [inf],
        [inf, inf],
    )


def test_a_command_that_is_sent_again_ends_a_failover():
    resent = start(400, 2, 1, command="c1", term=2), apply(420, 2, 1, command="c1")
    assert samples(start(90, 1), *crash(100, 0), *resent)["failover"] == [320]


def test_traffic_counts_requests_replies_and_both_kinds_of_saving():
    found = samples(
        rpc(1),
        start(10, 1),
        rpc(11, size=100),
        RpcReplied(12 * MS, 1, 0, 1, "any", 20, None),
        RpcReplied(12 * MS, 1, 0, 1, "any", 20, None, copy=True),
        Persisted(13 * MS, 0, 300, None),
        Persisted(13 * MS, 1, 300, 50),
        Persisted(13 * MS, 2, 9_000, None, "write", "log", bytes=7),
        apply(20, 1),
    )
    assert (found["rpcs_per_command"], found["bytes_per_command"]) == ([1], [120])
    assert found["saved_bytes_per_command"] == [657]


def test_a_failover_ends_with_a_command_from_after_the_crash():
    before = start(0, 1), apply(5, 1), *crash(100, 0), apply(101, 1, server=1), refusal(102, "c2")
    run = run_of(*before, start(400, 2, server=1, term=2), apply(420, 2, server=1))
    assert run.by_metric["failover"] == [320]
    assert (run.commands[-1].sent_ns, run.commands[-1].applied_ns) == (102 * MS, 420 * MS)
    assert [(outage.text, outage.began_ns, outage.ended_ns) for outage in run.outages] == [
        ("S0 down", 100 * MS, inf)
    ]
    assert samples(*before)["failover"] == [inf]


@pytest.mark.parametrize(
    "events",
    [
        [*crash(100, 1), start(200, 2), apply(210, 2)],
        [StateRead(50 * MS, 0, 2, False), *crash(100, 0), start(200, 2, 1), apply(210, 2, 1)],
        [StateRead(50 * MS, 1, 2, True), StateRead(60 * MS, 0, 1, True), *crash(100, 0), refusal(101, "x")],
        crash(100, 0),
    ],
    ids=["a follower", "it has stepped down", "a stale leader", "no command follows"],
)
def test_no_failover(events):
    assert "failover" not in samples(start(0, 1), apply(5, 1), *events)


def test_a_catch_up_ends_at_the_index_that_was_applied_at_the_return():
    away = Disconnected(0, 2), apply(5, 1), apply(6, 2), Connected(100 * MS, 2), apply(101, 3)
    assert samples(*away, apply(110, 1, 2), apply(130, 2, 2), apply(170, 3, 2))["catch_up"] == [30]
    assert samples(*away, SnapshotApplied(140 * MS, 2, 1, 3, 1, 10))["catch_up"] == [40]
    assert samples(*away, apply(110, 1, 2))["catch_up"] == [inf]
    assert samples(*away, Disconnected(120 * MS, 2), apply(130, 2, 2))["catch_up"] == [inf]


def test_a_server_that_has_missed_nothing_has_no_catch_up():
    assert "catch_up" not in samples(apply(5, 1), apply(6, 1, 2), *crash(10, 2), Connected(100 * MS, 2))


def test_idle_rpcs_are_those_of_a_settled_cluster_without_faults():
    heartbeats = [rpc(ms) for ms in range(50, 2_500, 100)]
    assert samples(apply(0, 1), *heartbeats, end_ms=2_500)["idle_rpcs"] == [10]
    assert samples(*heartbeats, end_ms=2_500) == {}
    assert samples(apply(0, 1), *heartbeats[:10], end_ms=1_000) == {}
    assert samples(apply(0, 1), FaultBegan(0, 1, "drop", "", 1, []), *heartbeats, end_ms=2_500) == {}


def test_a_trace_without_its_end_gives_no_samples():
    assert read_samples([start(0, 1), apply(5, 1)], METRICS) is None
