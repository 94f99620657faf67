"""The trace of a course's test says what its calls returned, and the oracles judge only what it can know."""

import gc
import re
from unittest.mock import Mock

import msgspec
import pytest

from raftkit.cluster.network import NameTranslator
from raftkit.course.complaints import OWN_CHECK
from raftkit.model import SECOND, Failure, Limits, Result, RunMode, Verdict
from raftkit.report.failure.short_failure import cause_of
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.notes import SHARED_FILE, TAPS_AT
from raftkit.runner.gotest.process import ProcessResult
from raftkit.runner.gotest.tracing import taps
from raftkit.runner.gotest.tracing.causes import explained_in_raft
from raftkit.runner.gotest.tracing.events import Setting
from raftkit.runner.gotest.tracing.rule_check import check_rules
from raftkit.runner.gotest.tracing.tap_reader import TapReader
from raftkit.runner.gotest.tracing.tapped_run import TappedRun
from raftkit.trace import AppliedAfterKill, RpcAnswered, RpcFailed, RpcSent, SnapshotApplied, read_trace


def making(number):
    return taps.Making(0, number, number % 3, [10 * number + peer for peer in range(3)], 0, 0, 0)


def tapped(*run, is_loose=False, has_service=False, rerun=lambda **_: []):
    setting = Setting(
        result=Result(id="T", part="", title="", verdict=Verdict.PASSED, seed=1),
        raft=None,
        has_service=has_service,
        is_loose=is_loose,
        names=NameTranslator,
        statement=lambda file, line: "",
        rerun=rerun,
    )
    return TappedRun([*map(making, range(3)), *run, taps.Ended(0, -1)], setting)


def objection(run):
    found = run.judge_groups().objection
    return found and found.failure.kind


def election(term, candidate, voter, *, arrives=True):
    args = {"Term": term, "CandidateId": candidate, "LastLogIndex": 0, "LastLogTerm": 0}
    request, reply = (
        msgspec.Raw(msgspec.msgpack.encode(each)) for each in (args, {"Term": term, "VoteGranted": True})
    )
    return [
        taps.Sent(0, term, candidate, 0, 10 * candidate + voter, "Raft.RequestVote", request),
        taps.Delivered(0, term, voter),
        taps.Replied(0, term, voter, reply),
        taps.Returned(0, term, arrives),
        taps.GetStateReturned(0, candidate, term, True),
    ]


KILLED = [*election(1, 0, 1), taps.Stopped(0, 0)]


@pytest.mark.parametrize(
    ("arrives", "end", "kind"),
    [
        (True, RpcAnswered, None),
        (False, RpcFailed, "ElectedWithoutMajority"),
    ],
)
def test_the_vote_of_a_killed_raft_counts_if_it_arrives(arrives, end, kind):
    run = tapped(*KILLED, *election(2, 1, 0, arrives=arrives))
    last = [each for each in run.events() if isinstance(each, RpcAnswered | RpcFailed)][-1]
    assert (type(last), objection(run), run.judge_groups().blind_spot) == (end, kind, "")


def heartbeat(call, term, leader, follower, *, previous=0, commit=0, entries=()):
    args = {
        "Term": term,
        "LeaderId": leader,
        "PrevLogIndex": previous,
        "PrevLogTerm": term if previous else 0,
        "Entries": entries,
        "LeaderCommit": commit,
    }
    request = msgspec.Raw(msgspec.msgpack.encode(args))
    return [
        taps.Sent(0, call, leader, 0, 10 * leader + follower, "Raft.AppendEntries", request),
        taps.Delivered(0, call, follower),
    ]


def replicated(call, term, leader, follower):
    entries = [{"Term": term, "Command": 5}]
    reply = msgspec.Raw(msgspec.msgpack.encode({"Term": term, "Success": True}))
    request = heartbeat(call, term, leader, follower, entries=entries)
    return [
        *request,
        taps.SaveReturned(0, follower, 9, 0, False),
        taps.Replied(0, call, follower, reply),
        taps.Returned(0, call, True),
    ]


class Copy:
    """Stands for the two runs behind a copy, which gives these answers before those to the two controls."""

    def __init__(self, *grants):
        self.grants = [*grants, True, True]
        self.saves = None

    def rerun(self, recorded_servers, **_):
        order, *details = recorded_servers.split(":")
        if order == "disk":
            self.saves = int(details[-1])
            return [taps.SavedDisk(0, b"", b"")]
        terms = map(int, re.findall(r"\bTerm=(\d+)", details[-1]))
        answers = zip(terms, self.grants, strict=True)
        return [taps.CopyReplied(0, {"Term": term, "VoteGranted": grant}) for term, grant in answers]


SAVED = taps.SaveReturned(0, 1, 9, 0, False)
RESTARTED = [taps.Stopped(0, 2), making(5), taps.Made(0, 5)]


@pytest.mark.parametrize(("votes_for_a_rival", "kind"), [(False, None), (True, "AnsweredBeforeSaving")])
def test_a_copy_decides_on_a_vote_that_had_no_save_after_its_request(votes_for_a_rival, kind):
    run = tapped(*RESTARTED, SAVED, *election(1, 0, 1), rerun=Copy(votes_for_a_rival).rerun)
    assert (objection(run), run.judge_groups().not_judged) == (kind, ())


def commit_by_a_heartbeat(*save):
    """S1 saves its vote. It confirms an entry only by a heartbeat, and saves again before its reply has arrived."""
    asked, delivered, *granted = election(1, 0, 1)
    success = msgspec.Raw(msgspec.msgpack.encode({"Term": 1, "Success": True}))
    return [
        *[*RESTARTED, asked, delivered, *save, *granted],
        *heartbeat(7, 1, 0, 1, entries=[{"Term": 1, "Command": 5}]),
        *heartbeat(8, 1, 0, 1, previous=1),
        *[taps.Replied(0, 8, 1, success), *save, taps.Returned(0, 8, True)],
        *heartbeat(9, 1, 0, 1, previous=1, commit=1),
    ]


@pytest.mark.parametrize(("lacks_entry", "kind"), [(False, None), (True, "AnsweredBeforeSaving")])
def test_a_copy_decides_on_a_heartbeat_that_a_commit_relies_on(lacks_entry, kind):
    copy = Copy(lacks_entry, lacks_entry, True)
    run = tapped(*commit_by_a_heartbeat(SAVED), rerun=copy.rerun)
    assert (objection(run), copy.saves) == (kind, 1)


def test_a_commit_by_a_heartbeat_is_not_judged_by_saves_that_the_taps_cannot_see():
    assert objection(tapped(*commit_by_a_heartbeat())) == "AnsweredBeforeSaving"
    assert objection(tapped(taps.Unseen(0, "saves", "no Persister"), *commit_by_a_heartbeat())) is None


UNELECTED = taps.GetStateReturned(0, 2, 9, True)


@pytest.mark.parametrize(
    ("deeds", "is_blind"),
    [
        pytest.param(election(2, 0, 1), False, id="asks-for-votes"),
        pytest.param(heartbeat(7, 1, 0, 1), False, id="repeats-itself"),
        pytest.param([*election(2, 0, 1), *heartbeat(7, 2, 0, 1)], True, id="wins"),
        pytest.param(heartbeat(7, 1, 0, 1, commit=2), True, id="commits-alone"),
        pytest.param([*replicated(6, 1, 0, 1), *heartbeat(7, 1, 0, 1, commit=1)], False, id="commits"),
        pytest.param(
            [taps.StartReturned(0, 0, 0, 5, 1, 1, True), *replicated(6, 1, 0, 1)],
            True,
            id="unsaved-entry",
        ),
    ],
)
def test_the_checks_go_on_unless_a_killed_raft_achieves_something(deeds, is_blind):
    run = tapped(*KILLED, *deeds, making(3), UNELECTED)
    judged = run.judge_groups()
    assert [each.source for each in run.events() if type(each) is RpcSent][:2] == [0, 0]
    assert objection(run) == (None if is_blind else "ElectedWithoutMajority")
    assert (bool(judged.blind_spot), judged.checked_lines < judged.lines - 1) == (is_blind, is_blind)


def test_a_successor_need_not_know_the_term_in_which_its_killed_raft_stood():
    later = taps.GetStateReturned(5 * SECOND, 3, 1, False)
    run = tapped(*KILLED, making(3), *election(2, 0, 1), later, making(4))
    assert (objection(run), run.judge_groups().blindness) == (None, None)


def explained(run, summary, folder):
    file = folder / "trace.jsonl"
    written = run.write(file, has_crashed=False)
    failure = Failure(kind="TestFailed", summary=summary, explanation=OWN_CHECK)
    result = Result(
        id="T", part="", title="", verdict=Verdict.FAILED, seed=1, failure=failure, trace_file=str(file)
    )
    return explained_in_raft(result, written, list(read_trace(file)), []).failure


def test_no_cause_is_named_where_the_trace_is_blind(tmp_path):
    run = tapped(*KILLED, *election(2, 0, 1), *heartbeat(7, 2, 0, 1), making(3), UNELECTED)
    failure = explained(run, "expected one leader, got none", tmp_path)
    assert (failure.explanation.broken_by, failure.explanation.also_seen) == ("", ())
    assert "a killed Raft" in failure.watch_note


@pytest.mark.parametrize(
    ("complaint", "label"),
    [
        ("term 9 has 2 (>1) leaders", "cause"),
        ("term 3 has 2 (>1) leaders", "hint"),
        ("one(5) failed to reach agreement", "seen"),
    ],
)
def test_a_wrong_election_is_the_cause_only_of_a_complaint_that_it_bears_on(tmp_path, complaint, label):
    run = tapped(
        *election(1, 0, 1), taps.StartReturned(0, 0, 0, 5, 1, 1, True), *heartbeat(7, 1, 0, 1), UNELECTED
    )
    failure = explained(run, complaint, tmp_path)
    assert cause_of(failure)[0] == label
    assert bool(failure.explanation.also_seen) == (label == "seen")


@pytest.mark.parametrize(
    ("complaint", "label"),
    [("server 0 apply out of order 3", "cause"), ("one(5) failed to reach agreement", "hint")],
)
def test_a_gap_in_the_applied_indexes_is_not_the_cause_of_a_timeout(tmp_path, complaint, label):
    run = tapped(*election(1, 0, 1), taps.StartReturned(0, 0, 0, 5, 1, 1, True), taps.TookCommand(0, 0, 3, 6))
    assert cause_of(explained(run, complaint, tmp_path))[0] == label


LATE_APPLY = taps.TookAfterStop(0, 0, 40, False)


@pytest.mark.parametrize(
    ("then", "complaint", "is_cause"),
    [
        ([making(3), LATE_APPLY], "server 0 apply out of order 40", True),
        (
            [making(3), LATE_APPLY, taps.TookCommand(0, 3, 1, 1)],
            "server 0 apply out of order, expected index 41, got 1",
            True,
        ),
        ([LATE_APPLY, making(3)], "server 0 apply out of order 40", False),
        ([making(3), LATE_APPLY], "server 1 apply out of order 40", False),
        ([making(3), LATE_APPLY], "server 0 apply out of order 7", False),
        ([making(3), LATE_APPLY], "one(40) failed to reach agreement", False),
    ],
)
def test_what_a_killed_raft_applies_is_the_cause_only_of_a_complaint_about_it(
    tmp_path, then, complaint, is_cause
):
    failure = explained(tapped(*KILLED, *then), complaint, tmp_path)
    assert (failure.explanation.cause == "applied_after_kill") is is_cause


def test_the_trace_has_what_a_killed_raft_applies():
    assert [*map(type, tapped(*KILLED, LATE_APPLY).events())].count(AppliedAfterKill) == 1


@pytest.mark.parametrize("written", [b"", b"\0\0\0\x09\xdd\0\0\0\x01nonsense!"], ids=["none", "forged"])
def test_taps_that_cannot_be_read_are_neither_clean_nor_a_finding(tmp_path, written):
    (tmp_path / SHARED_FILE).write_bytes(bytes(TAPS_AT) + written)
    ended = ProcessResult(
        code=0, strike="", output=tmp_path / "output", lab_ns=0, wall_seconds=0, cpu_seconds=0
    )
    reader = TapReader(Package(tmp_path, tmp_path, "raft"), RunMode(), Limits())
    check = check_rules(reader, ended, lambda **_: [], seeks_stall=True)
    assert (check.broken_rule, check.stall, bool(check.blind_spot)) == (None, "", True)


@pytest.mark.parametrize("was_collecting", [False, True])
def test_no_garbage_is_collected_during_a_check(request, was_collecting):
    request.addfinalizer(gc.enable if gc.isenabled() else gc.disable)
    (gc.enable if was_collecting else gc.disable)()
    during = []
    reader = Mock(read_checked=lambda *_: during.append(gc.isenabled()) or tapped())
    check_rules(reader, Mock(), Mock(), seeks_stall=False)
    assert (during, gc.isenabled()) == ([False], was_collecting)


def test_the_entries_that_a_leader_sends_again_are_decoded_once():
    log = [{"Term": 1, "Command": command} for command in range(50)]
    replaced = [*log[:-1], {"Term": 1, "Command": -1}]
    sent = [log[:-1], log, replaced]
    requests = [tap for call, part in enumerate(sent) for tap in heartbeat(call, 1, 0, 1, entries=part)]
    read = [event.args["Entries"] for event in tapped(*requests).events() if type(event) is RpcSent]
    assert read == sent
    assert read[0][0] is read[1][0]


def took(*indexes, server=0):
    return [taps.TookCommand(0, server, index, index) for index in indexes]


@pytest.mark.parametrize(("saved_bytes", "kind"), [(9, None), (0, "StateMachineSafetyViolated")])
def test_a_server_whose_saved_state_the_tester_has_dropped_is_a_new_machine(saved_bytes, kind):
    first_life = [*took(1), taps.SaveReturned(0, 0, saved_bytes, 0, False), taps.Stopped(0, 0)]
    run = tapped(*first_life, making(3), taps.TookCommand(0, 3, 1, "other"))
    assert (objection(run), bool(run.judge_groups().blind_spot)) == (kind, kind is None)


OLD_SNAPSHOT = [*took(1, 2, 3), taps.TookSnapshot(0, 0, 1, 1, 9)]


@pytest.mark.parametrize(
    ("then", "is_shown", "kind", "is_blind"),
    [
        pytest.param([taps.Installed(0, 0, True), *took(4)], True, "SnapshotWentBack", False, id="loses"),
        pytest.param([taps.Installed(0, 0, True), *took(2, 3, 4)], True, None, False, id="repeats"),
        pytest.param([taps.Installed(0, 0, False), *took(4)], False, None, False, id="refused"),
        pytest.param(took(4), False, None, True, id="never-asked"),
    ],
)
def test_an_old_snapshot_of_2021_is_wrong_if_commands_are_lost(then, is_shown, kind, is_blind):
    run = tapped(*OLD_SNAPSHOT, *then, is_loose=True)
    assert (SnapshotApplied in map(type, run.events())) is is_shown
    assert (objection(run), bool(run.judge_groups().blind_spot)) == (kind, is_blind)


@pytest.mark.parametrize(
    ("before", "kind", "is_blind"),
    [
        pytest.param(took(1, 2, server=1), "AppliedOutOfOrder", False, id="command"),
        pytest.param([], None, False, id="empty-entry"),
        pytest.param([*took(1, 2, server=1), taps.SaveReturned(0, 0, 9, 9, True)], None, True, id="2020"),
    ],
)
def test_a_service_must_not_skip_a_command(before, kind, is_blind):
    starts = [taps.StartReturned(0, 1, 0, index, index, index, True) for index in (1, 2, 3)]
    run = tapped(*starts, *before, *took(1, 3), is_loose=True, has_service=True)
    assert (objection(run), bool(run.judge_groups().blind_spot)) == (kind, is_blind)


def test_an_unreadable_kind_of_message_does_not_silence_the_check_of_votes():
    unreadable = msgspec.Raw(msgspec.msgpack.encode({"Epoch": 1}))
    request = taps.Sent(0, 9, 0, 0, 1, "Raft.AppendEntries", unreadable)
    run = tapped(*election(1, 0, 1), request, *election(2, 1, 2, arrives=False))
    assert objection(run) == "ElectedWithoutMajority"
