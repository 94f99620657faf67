"""A failed test of a lab above Raft says whether Raft broke a rule, and else which operation went wrong."""

import json
import re
import shutil
from pathlib import Path

import pytest
from packages import LAB, needs_go, results

pytestmark = [needs_go, pytest.mark.slow, pytest.mark.same_path]

TESTS = """package kvraft

import (
	"fmt"
	"os"
	"testing"

	"6.824/labrpc"
	"6.824/raft"
)

type machine struct {
	*KVServer
	*raft.Raft
}

// group starts three servers, and returns a clerk of theirs.
func group(net *labrpc.Network) *Clerk {
	ends := func() (all []*labrpc.ClientEnd) {
		for i := 0; i < 3; i++ {
			all = append(all, net.NewEnd(i))
			net.Enable(all[i], true)
		}
		return all
	}
	for i := 0; i < 3; i++ {
		kv := StartKVServer(ends(), i, raft.MakePersister(), -1)
		net.Serve(i, &machine{kv, kv.rf})
	}
	return MakeClerk(ends())
}

func TestAppend3A(t *testing.T) {
	net := labrpc.NewNetwork()
	ck, wanted := group(net), ""
	net.SetUnreliable(true)
	for i := 0; i < 60; i++ {
		wanted += fmt.Sprintf("<%d>", i)
		ck.Append("k", fmt.Sprintf("<%d>", i))
		if got := ck.Get("k"); got != wanted {
			t.Fatalf("wrong value %v", got)
		}
	}
}

var unused *labrpc.Network

func TestComplains3A(t *testing.T) {
	// The network gets another address in each tapped run, as it may by chance.
	for range os.Getenv("RAFTKIT_WATCHED") {
		unused = new(labrpc.Network)
	}
	ck := group(labrpc.NewNetwork())
	ck.Put("k", "v")
	t.Fatalf("a complaint of %v", ck.Get("k"))
}
"""


def failures(folder: Path, file: str, old: str, new: str, *names: str):
    shutil.copytree(LAB, folder, dirs_exist_ok=True)
    (folder / "src/kvraft/test_test.go").write_text(TESTS)
    # One receiver serves both layers.
    for name, before, after in ((file, old, new), ("labrpc/server.go", " && method[:dot] == s.name", "")):
        text = (folder / "src" / name).read_text()
        assert before in text
        (folder / "src" / name).write_text(text.replace(before, after))
    return results(folder, "kvraft", *names, "--seed", "1", "-j", "1")


@pytest.fixture(scope="module")
def repeating(tmp_path_factory):
    return failures(tmp_path_factory.mktemp("kv"), "kvraft/server.go", "op.Number <= kv", "op.Number < kv")


@pytest.mark.nightly
def test_a_request_that_is_executed_twice_is_named_with_both_indexes(repeating):
    test = repeating["TestAppend3A"]
    failure, told = test["failure"], test["failure"]["explanation"]
    assert (failure["kind"], failure["blame"]["layer"], told["cause"]) == (
        "TestFailed",
        "service",
        "executed_again",
    )
    assert failure["blame"]["text"] == "raftkit saw no violation of Raft's rules in this run"
    value, *indexes = re.search(
        r"append\(k, '(<\d+>)'\).* indexes (\d+) and (\d+)", told["broken_by"]
    ).groups()
    assert value * 2 in failure["summary"]
    lines = [line for line in Path(test["trace_file"]).read_text().splitlines() if value in line]
    applied = [json.loads(line)["index"] for line in lines if '"applied"' in line]
    assert set(applied) == set(map(int, indexes))


def test_right_answers_get_no_cause_but_the_last_calls(repeating):
    failure = repeating["TestComplains3A"]["failure"]
    told = failure["explanation"]
    assert (failure["blame"]["layer"], told.get("broken_by", "")) == ("undecided", "")
    assert re.search(r"get\(k\).*committed at index 2", told["moments"][0]["text"])
    assert "put(k, 'v')" in told["moments"][1]["text"]


@pytest.mark.nightly
def test_a_raft_that_applies_in_the_wrong_order_is_blamed(tmp_path):
    """The test hangs. On a slow machine, 120 s of that would be too long to be explained at once."""
    bug = "raft/raft.go", "CommandIndex: index}", "CommandIndex: index + 1}"
    test = failures(tmp_path, *bug, "TestComplains3A", "--test-limit", "5s")
    assert test["TestComplains3A"]["failure"]["blame"]["layer"] == "raft"
