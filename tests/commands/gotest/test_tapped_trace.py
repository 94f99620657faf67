"""The trace of a course's test says what its calls returned, and the oracles judge only what it can know."""

import msgspec
import pytest

from raftkit.cluster.network import NameTranslator
from raftkit.commands.gotest.build import Package
from raftkit.commands.gotest.notes import SHARED_FILE, TAPS_AT
from raftkit.commands.gotest.process import ProcessResult
from raftkit.commands.gotest.tracing import taps
from raftkit.commands.gotest.tracing.rule_check import check_rules
from raftkit.commands.gotest.tracing.tap_reader import TapReader
from raftkit.commands.gotest.tracing.tapped_run import Setting, TappedRun
from raftkit.model import SCHEDULE, Limits, Result, RunMode, Verdict
from raftkit.trace import RpcAnswered, RpcFailed, RpcSent, SnapshotApplied


def making(number):
    return taps.Making(0, number, number % 3, [10 * number + peer for peer in range(3)], 0, 0, 0)


def tapped(*run, schedule=SCHEDULE, is_loose=False, has_service=False):
    setting = Setting(
        result=Result(id="T", part="", title="", verdict=Verdict.PASSED, seed=1),
        schedule=schedule,
        has_service=has_service,
        is_loose=is_loose,
        names=NameTranslator,
        statement=lambda file, line: "",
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
    ("schedule", "arrives", "end", "kind"),
    [
        (SCHEDULE, True, RpcAnswered, None),
        (SCHEDULE, False, RpcFailed, "ElectedWithoutMajority"),
        (4, True, RpcFailed, None),
    ],
)
def test_the_vote_of_a_killed_raft_counts_if_it_arrives(schedule, arrives, end, kind):
    run = tapped(*KILLED, *election(2, 1, 0, arrives=arrives), schedule=schedule)
    last = [each for each in run.events() if isinstance(each, RpcAnswered | RpcFailed)][-1]
    assert (type(last), objection(run), run.judge_groups().blind_spot) == (end, kind, "")


def test_a_request_of_a_killed_raft_is_shown_and_leaves_the_rest_of_a_test_unchecked():
    run = tapped(*KILLED, *election(2, 0, 1), making(3))
    assert [each.source for each in run.events() if type(each) is RpcSent] == [0, 0]
    assert run.judge_groups().blind_spot


@pytest.mark.parametrize("written", [b"", b"\0\0\0\x09\xdd\0\0\0\x01nonsense!"], ids=["none", "forged"])
def test_taps_that_cannot_be_read_are_neither_clean_nor_a_finding(tmp_path, written):
    (tmp_path / SHARED_FILE).write_bytes(bytes(TAPS_AT) + written)
    ended = ProcessResult(
        code=0, strike="", output=tmp_path / "output", lab_ns=0, wall_seconds=0, cpu_seconds=0
    )
    reader = TapReader(Package(tmp_path, tmp_path, "raft"), RunMode(), Limits())
    check = check_rules(reader, ended, seeks_stall=True)
    assert (check.broken_rule, check.stall, bool(check.blind_spot)) == (None, "", True)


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
