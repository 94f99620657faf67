"""``terms_in_replies`` remarks on a server that goes on after several prompt replies of a higher term."""

import json

import pytest
from raftkit_command import run_raftkit

from raftkit.model import MS
from raftkit.oracles import TermsInReplies
from raftkit.support.paths import impls_dir
from raftkit.trace import RpcAnswered, RpcDelivered, RpcReplied, RpcSent

HEARTBEAT = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "entries": [], "leader_commit": 0}


def remarks(calls=4, every_ms=100, reply_ms=1, told=2, method="append_entries", args=HEARTBEAT):
    oracle, events = TermsInReplies(), []
    for call in range(calls):
        sent, answered, ends = call * every_ms * MS, (call * every_ms + reply_ms) * MS, (call, 0, 1, method)
        events += [
            RpcSent(sent, *ends, 9, args),
            RpcDelivered(sent, *ends),
            RpcReplied(sent, *ends, 9, {"term": told, "success": False}),
            RpcAnswered(answered, *ends),
        ]
    for event in sorted(events, key=lambda event: event.at_ns):
        for listener in (oracle.record, oracle):
            if type(event) in listener.reads:
                listener(event)
    return [(each.kind, each.at_ns // MS, each.term) for each in oracle.remarks.made.values()]


def test_a_leader_that_goes_on_is_remarked_on():
    assert remarks() == [("ReplyTermIgnored", 300, 1)]


@pytest.mark.parametrize(
    "sound",
    [
        {"calls": 3},
        {"told": 1},
        {"calls": 20, "every_ms": 2},  # these were built before the first reply
        {"calls": 20, "reply_ms": 50},  # the caller may have stopped waiting
        {"method": "pre_vote", "args": {"term": 1}},
    ],
)
def test_what_may_have_a_reason_is_not(sound):
    assert remarks(**sound) == []


def test_the_mutant_gets_the_remark_in_a_test_that_it_passes(tmp_path):
    mutant = impls_dir() / "mutants/ignores_terms_in_replies.py"
    run_raftkit("test", "TestRejoin2B", "--impl", mutant, "--seed", "1", "--json", "r.json", cwd=tmp_path)
    (test,) = json.loads((tmp_path / "r.json").read_text())["tests"]
    assert (test["verdict"], [each["kind"] for each in test["remarks"]]) == ("passed", ["ReplyTermIgnored"])
