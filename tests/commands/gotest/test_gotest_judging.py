"""What the oracles say of a tapped run, what a tester's complaint means, and who stood still."""

import pytest
from go_reading import reader

from raftkit.course.complaints import is_wrong_at_any_pace, kind_meant
from raftkit.explain.standstill import who_stood_still
from raftkit.model import SECOND, Failure
from raftkit.runner.gotest.tracing.judging import Judge
from raftkit.runner.gotest.verdict import testers_last_words as last_words
from raftkit.trace import (
    Applied,
    Connected,
    Disconnected,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    SnapshotApplied,
    Started,
    TestBegan,
    TestEnded,
    Trace,
)
from raftkit.trace.history import RunHistory

BEGAN = TestBegan(0, 1, "T", "2B", 1, 3, "reliable", "plain")


def call(number, source, target, method, args, reply, at_ns=0):
    ends = at_ns, number, source, target, method
    return [
        RpcSent(*ends, 9, args),
        RpcDelivered(*ends, False),
        RpcReplied(*ends, 9, reply),
        RpcAnswered(*ends),
    ]


def vote(number, candidate, voter, term=1):
    args = {"Term": term, "CandidateId": candidate, "LastLogIndex": 0, "LastLogTerm": 0}
    return call(number, candidate, voter, "RequestVote", args, {"Term": term, "VoteGranted": True})


def append(number, entries, success=True, at_ns=0):
    args = {"Term": 1, "PrevLogIndex": 0, "PrevLogTerm": 0, "Entries": entries, "LeaderCommit": 0}
    return call(number, 0, 1, "AppendEntries", args, {"Term": 1, "Success": success}, at_ns)


def judged(*events, checks_order=True):
    judge = Judge(trace := Trace(), 3, checks_order=checks_order)
    for event in (BEGAN, *events):
        trace.emit(event)
    assert trace.lines == len(events) + 1
    return judge


def committed(entry, success):
    return [
        *vote(1, 0, 1),
        *append(2, []),
        Started(0, 0, 7, 1, 1, True),
        *append(3, [entry], success),
        Applied(0, 0, 1, 1, 7),
    ]


def test_a_broken_rule_is_an_objection_at_its_line():
    objection = judged(*(events := committed({"Term": 1, "Command": 7}, False))).wrong_message
    assert (objection.failure.kind, objection.line) == ("CommittedWithoutMajority", len(events) + 1)
    assert judged(*committed({"Term": 1, "Command": 7}, True)).wrong_message is None


def test_entries_that_cannot_be_read_cause_no_objection():
    judge = judged(*committed({"A": 1, "B": 7}, True))
    assert (judge.wrong_message, bool(judge.oracles.not_judged)) == (None, True)


def test_entries_that_cannot_be_read_do_not_excuse_a_second_vote():
    twice = [*vote(8, 0, 1, term=2), *vote(9, 2, 1, term=2)]
    assert judged(*twice).wrong_message.failure.kind == "VotedTwice"
    assert judged(*committed({"A": 1, "B": 7}, True), *twice).wrong_message.failure.kind == "VotedTwice"


def test_a_second_vote_may_go_to_a_leader_whose_requests_cannot_be_read():
    """A server may record a leader as its vote, and only that leader's requests show who leads."""
    news = call(3, 0, 1, "Tell", {"Epoch": 1}, {"Epoch": 1})
    judge = judged(*vote(1, 1, 2)[:1], *vote(2, 0, 2), *news, *vote(4, 0, 1))
    assert judge.wrong_message is None
    assert ("one_vote",) in [skipped.oracles for skipped in judge.oracles.not_judged]


FIRST = Applied(0, 0, 1, 1, "a")


@pytest.mark.parametrize(
    ("events", "strict", "loose"),
    [
        ([Applied(0, 1, 1, 1, "a"), Applied(0, 0, 1, 2, "b")], None, None),
        ([ServerCrashed(0, 0, 1), FIRST], None, None),
        ([SnapshotApplied(0, 0, 1, 5, 1, 9), Applied(0, 0, 1, 6, "b")], None, None),
        ([Applied(0, 0, 1, 3, "c")], "AppliedOutOfOrder", None),
        ([SnapshotApplied(0, 0, 1, 0, 1, 9)], "SnapshotWentBack", None),
        ([Applied(0, 1, 1, 1, "b")], "StateMachineSafetyViolated", "StateMachineSafetyViolated"),
    ],
)
def test_services_get_the_same_commands_in_order(events, strict, loose):
    found = [judged(FIRST, *events, checks_order=checks).wrong_apply for checks in (True, False)]
    assert [each and each.failure.kind for each in found] == [strict, loose]


@pytest.mark.parametrize(
    ("complaint", "kind"),
    [
        ("one(104) failed to reach agreement", "AgreementFailed"),
        ("only 1 of 3 servers applied index 2", "NotCommitted"),
        ("apply error: server 2 apply out of order 7", "AppliedOutOfOrder"),
        ("apply error: commit index=2 server=0 1 != server=1 2", "StateMachineSafetyViolated"),
        ("apply error: server 1 snapshot doesn't match m.SnapshotIndex", "SnapshotMismatch"),
        ("66 RPCs in 1s in which nothing happened; at most 60 are fair", "TooManyRPCs"),
        ("900000 bytes of RPCs for 50000 bytes of commands; at most 200000 are fair", "TooManyBytes"),
        ("term changed too often", "CheckFailed"),
    ],
)
def test_a_complaint_means_one_of_our_checks(complaint, kind):
    assert kind_meant(Failure(kind="TestFailed", summary=complaint)) == kind


@pytest.mark.parametrize(
    ("complaint", "is_bug"),
    [
        ("2 committed but no majority", True),
        ("2 servers applied 20 at index 2, which cannot have been committed", True),
        ("only 1 of 3 servers applied index 2", False),
        ("wrong value 5 committed for index 3; expected [4 5]", False),
        ("too many RPCs (61) for 1 second of idleness", False),
        ("3: two clients acquired lock 1", True),
        ("Unreliable: Wrong number of puts: server 9 clnts &{5 3}", True),
        ("Reliable: Wrong number of puts: server 4 clnts &{5 0}", True),
        ("Reliable: Wrong number of puts: server 6 clnts &{5 1}", False),
        ("Submit 4 in minority completed {1}", True),
        ("Dec's in minority completed; Submit returns {}", False),
        ("Operations completed too slowly 40ms/op > 33ms/op", False),
        ("Shards wrong", True),
    ],
)
def test_only_a_wrong_value_proves_a_bug_in_a_slow_run(complaint, is_bug):
    assert is_wrong_at_any_pace(Failure(kind="TestFailed", summary=complaint)) is is_bug


def test_only_a_testers_fatal_words_are_its_complaint(tmp_path):
    (tmp_path / "config.go").write_text(
        'package raft\nimport "testing"\nfunc f() {\n\tlog.Fatalf("apply error: %v", e)\n}\n'
    )
    (tmp_path / "raft.go").write_text(
        'package raft\ntype Raft struct{}\nfunc g() {\n\tlog.Fatalf("cannot decode")\n}\n'
    )
    assert last_words("x\n12:00:00 apply error: y", tmp_path, reader()) == ("apply error: y", "config.go:4")
    assert last_words("apply error: y\n12:00:00 cannot decode", tmp_path, reader()) is None


def test_a_testers_fatal_words_may_have_several_lines(tmp_path):
    (tmp_path / "a_test.go").write_text(
        'package kv\nfunc f() {\n\tlog.Fatalf("bad value of %v:\\n%v\\nis not\\n%v\\n", k, a, b)\n}\n'
    )
    said, found = "t=6s bad value of k:\na\nis not", ("bad value of k: …", "a_test.go:3")
    ends = ("", "\nb", "\nb\nthe lab gives up")
    assert [last_words(said + end, tmp_path, reader()) for end in ends] == [found, found, None]


@pytest.mark.parametrize("first", ["%d", "[%v]", "%d/%d:"])
def test_a_testers_fatal_words_may_follow_a_value(first, tmp_path):
    (tmp_path / "a_test.go").write_text(
        f'package raft\nfunc f() {{ log.Fatalf("{first} apply error: %v") }}\n'
    )
    assert last_words("t=1s 3 apply error: y", tmp_path, reader()) == ("apply error: y", "a_test.go:2")
    assert last_words("t=1s 3 gives up", tmp_path, reader()) is None


def test_a_standstill_says_who_was_reachable_who_led_and_who_refused():
    links = [BEGAN, *(Connected(0, server) for server in range(3)), Disconnected(SECOND, 2)]
    end = TestEnded(5 * SECOND, "failed", "")
    quiet = who_stood_still(RunHistory([*links, end]))
    assert "S0 and S1 were connected since t=1.000s" in quiet
    assert "none of them acted as leader, and none asked for votes" in quiet
    for success in (False, True):
        text = who_stood_still(RunHistory([*links, *append(1, [], success, 4 * SECOND), end]))
        assert ("S0 led term 1" in text, "S1 refused" in text) == (True, not success)
