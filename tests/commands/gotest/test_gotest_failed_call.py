"""Above Raft, a report begins with the call that failed, and says no more than the run shows."""

import json
import re
import shutil
from pathlib import Path

import pytest
from packages import LAB, gotest, needs_go, results
from raftkit_command import run_raftkit

from raftkit.model import SECOND
from raftkit.report.failure.short_failure import cause_and_code
from raftkit.stored.failure import read_failure
from raftkit.trace import RpcDelivered, RpcSent, read_trace

pytestmark = [needs_go, pytest.mark.slow, pytest.mark.same_path]

NAMED_SERVERS = (
    ("labrpc/end.go", "target  int", "target  interface{}"),
    ("labrpc/network.go", "map[int]", "map[interface{}]"),
    ("labrpc/network.go", "target int", "target interface{}"),
    ("labrpc/network.go", "number int", "number interface{}"),
    ("labrpc/server.go", " && method[:dot] == s.name", ""),
)
SNAPSHOTS_OF_2020 = (
    ("raft/snapshot.go", ") Snapshot(", ") Compact("),
    (
        "raft/snapshot.go",
        "SnapshotValid: true,",
        "CommandValid: true, Command: args.Data, CommandIndex: args.LastIncludedIndex,",
    ),
    ("kvraft/server.go", "rf.Snapshot(", "rf.Compact("),
    ("kvraft/server.go", "if message.CommandValid", "if message.Snapshot == nil"),
    ("kvraft/server.go", "else if message.SnapshotValid", "else"),
)
START = "\trf.replicateNew()\n\treturn rf.log.last()"


def make_lab(folder: Path, *changes: tuple[str, str, str]) -> Path:
    for source in (LAB, Path(__file__).with_name("service_lab")):
        shutil.copytree(source, folder, dirs_exist_ok=True)
    for name, old, new in (*NAMED_SERVERS, *changes):
        text = (folder / "src" / name).read_text()
        assert old in text
        (folder / "src" / name).write_text(text.replace(old, new))
    return folder


def failure_of(lab: Path, package: str, test: str, limit: str = "6s") -> dict:
    return results(lab, package, test, "--test-limit", limit, "--seed", "1", "-j", "1")[test]["failure"]


def rows_of(screen: str) -> list[str]:
    return re.findall(r"^  ([a-z]+)  ", screen[screen.rindex("1 defect") :], re.MULTILINE)


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    return make_lab(tmp_path_factory.mktemp("services"))


@pytest.fixture(scope="module")
def sharded(lab):
    return results(lab, "shardkv", "--test-limit", "15s", "--seed", "1", "-j", "1")


@pytest.mark.nightly
def test_a_snapshot_that_comes_as_a_command_breaks_no_rule(tmp_path):
    make_lab(tmp_path, *SNAPSHOTS_OF_2020, ("kvraft/server.go", "op.Number <= kv", "op.Number < kv"))
    failure = failure_of(tmp_path, "kvraft", "TestAfterSnapshot3B", "60s")
    assert failure["blame"]["layer"] != "raft"
    assert (failure["explanation"]["cause"], failure["explanation"]["also_seen"]) == ("executed_again", [])


@pytest.mark.nightly
def test_a_broken_rule_that_has_not_touched_the_call_stands_under_also(tmp_path):
    make_lab(tmp_path, ("raft/raft.go", START, START.replace("\n", "\n\trf.commitUpTo(rf.log.last())\n")))
    failure = failure_of(tmp_path, "shardkv", "TestShardNeverArrives")
    assert (failure["blame"]["layer"], failure["code"]) == ("undecided", None)
    assert failure["explanation"]["call"]["group"] == "server-101"
    assert "CommittedWithoutMajority" in failure["explanation"]["also_seen"][0]


@pytest.mark.nightly
def test_a_call_that_is_always_refused_gets_its_answers_and_no_advice(sharded):
    failure = sharded["TestShardNeverArrives"]["failure"]
    call = failure["explanation"]["call"]
    assert (call["clerk"], call["key"], call["group"], call["has_returned"]) == (0, "k", "server-101", False)
    assert re.search(r"server-101 answered ErrWrongGroup \d+ times from t=0\.\d+s to t=2\.\d+s", call["text"])
    assert any("shown up to t=2." in line for line in cause_and_code(read_failure(failure), "", 2, 80))
    assert failure["advice"] == ""


def test_a_resent_put_is_blamed_on_its_clerk_also_among_groups(sharded):
    test = sharded["TestResentPut"]
    told = test["failure"]["explanation"]
    assert (told["cause"], told["servers"]) == ("denied_retry", [])
    assert "ErrMaybe" in test["failure"]["advice"]
    violation = list(read_trace(test["trace_file"]))[told["cause_line"] - 1]
    assert (violation.operation, violation.result) == (told["call"]["operation"], "ErrVersion")


@pytest.mark.nightly
def test_a_lost_wake_up_shows_the_line_at_which_the_handler_waits(tmp_path):
    late = "\tkv.mu.Unlock()\n\ttime.Sleep(time.Millisecond)\n\tkv.mu.Lock()\n\tif leads {"
    make_lab(tmp_path, ("kvraft/server.go", "\tif leads {", late))
    told = failure_of(tmp_path, "kvraft", "TestManyPuts3A")["explanation"]
    handler, applier, *_ = told["waits"]
    assert told["cause"] == "handler_not_woken"
    assert (handler["is_handler"], handler["function"], handler["text"]) == (
        True,
        "KVServer.Submit",
        "select {",
    )
    assert (applier["function"], applier["machine"]) == ("KVServer.applier", told["call"]["server"])


@pytest.mark.nightly
def test_raftkit_test_shows_a_blocked_applier_beside_the_handler(tmp_path):
    make_lab(tmp_path, ("kvraft/server.go", "make(chan Reply, 1)", "make(chan Reply)"))
    arguments = (
        "TestManyPartitionsOneClient3A",
        "--impl",
        "src/kvraft",
        "--seed",
        "1",
        "--json",
        "report.json",
    )
    screen = run_raftkit("test", *arguments, cwd=tmp_path, timeout=300).stdout
    waits = json.loads((tmp_path / "report.json").read_text())["tests"][0]["failure"]["explanation"]["waits"]
    assert [(each["function"], each["state"]) for each in waits[:2]] == [
        ("KVServer.Submit", "select"),
        ("KVServer.apply", "chan send"),
    ]
    assert rows_of(screen)[0] == "call"
    assert "waiting.reply <- " in screen


@pytest.mark.nightly
@pytest.mark.parametrize(
    "command",
    [
        pytest.param(("gotest", "kvraft", "TestManyPuts3A", "--test-limit", "5s"), id="gotest"),
        pytest.param(("test", "TestBasic3A", "--impl", "src/kvraft"), id="test"),
    ],
)
def test_an_applier_that_waits_for_the_lock_of_its_service_is_shown_with_the_holder(tmp_path, command):
    unlock = "\tkv.mu.Unlock()\n\tfor now"
    make_lab(tmp_path, ("kvraft/server.go", unlock, f"\tdefer {unlock.lstrip()}"))
    screen = run_raftkit(*command, "--seed", "1", cwd=tmp_path, timeout=300).stdout
    assert re.search(r"in apply \[Mutex.Lock\]\n(.*\n)? +└ Submit holds kv.mu, and waits in a select", screen)


@pytest.mark.nightly
def test_a_slow_test_is_told_from_a_stuck_one(tmp_path):
    make_lab(tmp_path, ("raft/raft.go", START, "\treturn rf.log.last()"))
    failure = failure_of(tmp_path, "kvraft", "TestManyPuts3A")
    progress, told = failure["evidence"]["progress"], failure["explanation"]
    assert (progress["stuck_since_ns"], told["cause"], failure["advice"]) == ([], "slow_calls", "")
    assert f"{progress['returned']} calls returned" in told["broken_by"]


@pytest.mark.nightly
def test_long_values_are_shown_where_they_differ(lab):
    screen = gotest(lab, "kvraft", "TestLongValue3A", "--seed", "1").stdout
    assert re.search(r"character 2: expected 'abc01\d+…', received 'ac01", " ".join(screen.split()))
    assert re.search(r"expected: abc01\d+… received: ac01", " ".join(screen.split()))
    assert not {"blame", "note"} & set(rows_of(screen))


def test_a_clerk_that_gives_up_gets_its_line_and_its_call(sharded):
    failure = sharded["TestClerkGivesUp"]["failure"]
    marked = next(each for each in failure["code"]["lines"] if each["line"] == failure["code"]["line"])
    assert marked["text"].strip() == 'log.Fatalf("giving up")'
    assert re.match(r"C0's get\(k\).*ErrWrongGroup 5 times", failure["explanation"]["call"]["text"])


def test_the_second_run_of_a_hang_stops_two_seconds_after_the_call_began(sharded, lab):
    test = sharded["TestShardNeverArrives"]
    end_ns = list(read_trace(test["trace_file"]))[-1].at_ns
    assert end_ns == test["failure"]["explanation"]["call"]["called_ns"] + 2 * SECOND
    assert "15 s" in test["failure"]["summary"]
    assert run_raftkit("replay", str(Path(test["trace_file"]).parent), cwd=lab, timeout=300).returncode == 0


def test_the_second_run_goes_on_until_the_network_has_healed(sharded):
    failure = sharded["TestStuckAfterHealing"]["failure"]
    assert failure["where"]["at_ns"] >= 5 * SECOND
    assert "ErrWrongGroup" in failure["explanation"]["call"]["text"]


def test_the_last_screen_begins_with_the_call_and_fits(lab):
    screen = gotest(lab, "shardkv", "TestShardNeverArrives", "--test-limit", "6s", "--seed", "1").stdout
    assert rows_of(screen)[:3] == ["call", "seen", "waits"]
    assert sum(-(-len(line) // 80) for line in screen[screen.rindex("1 defect") :].splitlines()) <= 24


def test_each_group_has_its_own_servers_where_handlers_are_bound(sharded):
    """Both groups have a server with each ``me``. One group's handlers must not count as the other's."""
    events = list(read_trace(sharded["TestOtherGroupStops"]["trace_file"]))
    sent, delivered = (
        {each.call for each in events if type(each) is kind and each.target < 3 and each.at_ns < 2 * SECOND}
        for kind in (RpcSent, RpcDelivered)
    )
    assert len(sent - delivered) <= 2 < len(sent)
