"""The checked runs of gotest name the checks that they could not make."""

from pathlib import Path
from unittest.mock import Mock

import msgspec
import pytest
from test_tapped_trace import election, tapped

from raftkit.errors import ContractError
from raftkit.model import Clock, Failure, Limits, RunMode, Verdict
from raftkit.runner.gotest import tapped_build
from raftkit.runner.gotest.build import BuiltProgram
from raftkit.runner.gotest.check_names import all_checks, message_checks
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.tracing import taps
from raftkit.runner.gotest.tracing.rule_check import check_rules
from raftkit.runner.gotest.tracing.tap_reader import NoTrace
from raftkit.sessions.gotest import worker
from raftkit.support.paths import impls_dir


def skipped_in(*run: taps.Tap) -> frozenset[str]:
    reader = Mock(read_checked=lambda *_: tapped(*run))
    return check_rules(reader, Mock(), Mock(), seeks_stall=False).skipped_checks


def test_a_run_that_was_read_in_full_skips_nothing():
    assert skipped_in(*election(1, 0, 1)) == set()


@pytest.mark.parametrize(
    ("what", "expected"), [("saves", {"saved_first", "saved_term"}), ("commands", {"applied_in_order"})]
)
def test_what_the_taps_cannot_see_is_skipped(what, expected):
    assert skipped_in(taps.Unseen(0, what, "it has another name"), *election(1, 0, 1)) == expected


def test_messages_that_are_never_read_skip_the_oracles_that_need_them():
    args = msgspec.Raw(msgspec.msgpack.encode({"Blob": b"x"}))
    run = *election(1, 0, 1), taps.Sent(0, 2, 0, 0, 1, "Raft.AppendEntries", args)
    of_votes_and_terms = {"election_safety", "elected", "one_vote", "terms_never_go_back"}
    assert skipped_in(*run) == message_checks() - of_votes_and_terms


@pytest.mark.parametrize("error", [NoTrace("the run is too long for a trace"), KeyError("forged")])
def test_a_run_that_cannot_be_read_skips_every_check(error):
    reader = Mock(read_checked=Mock(side_effect=error))
    assert check_rules(reader, Mock(), Mock(), seeks_stall=False).skipped_checks == all_checks()


@pytest.mark.parametrize(("package", "expected"), [("raft", all_checks()), ("kvsrv", set())])
def test_a_lab_that_cannot_be_tapped_skips_every_check_if_it_has_a_raft(monkeypatch, package, expected):
    raft = Mock(path=impls_dir() / "go/2022/src/raft/raft.go")
    monkeypatch.setattr(tapped_build, "raft_beside", lambda package: raft)
    monkeypatch.setattr(tapped_build, "build_with_taps", Mock(side_effect=ContractError("does not compile")))
    plain = GoTestProgram(BuiltProgram(Path("tests")), Clock.VIRTUAL, Limits())
    program = tapped_build.with_tapped_twin(plain, Mock(folder=Path(package)), RunMode())
    assert (program.tapped, program.skipped_checks) == (None, expected)


@pytest.mark.parametrize(
    ("make", "why_untapped", "note"),
    [
        ("Make", "", ""),
        ("NewRaft", "", "no source is shown, because the module has no Raft with a Make function"),
        ("Make", "it does not compile", "no source is shown, because it does not compile"),
    ],
)
def test_a_line_is_promised_only_if_the_lab_can_be_traced(monkeypatch, tmp_path, make, why_untapped, note):
    (tmp_path / "raft.go").write_text(f"package raft\n\nfunc {make}() {{}}\n")
    monkeypatch.setattr(worker, "raft_beside", lambda package: Mock(path=tmp_path / "raft.go"))
    monkeypatch.setattr(worker, "_warnings", lambda *_: ())
    program = Mock(why_untapped=why_untapped, skipped_checks=all_checks() if why_untapped else frozenset())
    ending = Mock(verdict=Verdict.FAILED, failure=Failure(kind="TestFailed", summary="no agreement"))
    runs = worker.GoTestWorker(Mock(), program, defers_causes=True)
    failure = runs._result(Mock(mode=RunMode()), Mock(ending=ending, is_harsh=False), ()).failure
    assert (failure.is_watch_deferred, failure.watch_note) == (not note, note)
