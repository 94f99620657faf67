"""A checkout in TinyKV's layout, with a small Raft of ours: it is found, run through the adapter, and explained."""

import shutil
from pathlib import Path

import pytest
from go_runs import Run
from raftkit_command import run_raftkit
from variants import needs_go

from raftkit.cli.naming import name_tests_as_asked
from raftkit.contract import default_implementation, edition_of, locate
from raftkit.course.names import shown_part
from raftkit.errors import ContractError, SuiteError
from raftkit.model import Clock, Verdict
from raftkit.runner.setup.unsupported_tests import runnable_tests as kept_for
from raftkit.suite import find_tests, suites_dir
from raftkit.worlds.go import build

CHECKOUT = Path(__file__).with_name("tinykv")
IN_SNAPSHOT = "func (r *Raft) handleSnapshot(m pb.Message) {"
UNWRITTEN = IN_SNAPSHOT + "\n\t// Your Code Here (2C).\n}\n\nfunc (r *Raft) unused(m pb.Message) {"


def changed(folder: Path, file: str, *changes: tuple[str, str]) -> Path:
    checkout = Path(shutil.copytree(CHECKOUT, folder / "tinykv"))
    text = (checkout / file).read_text()
    for old, new in changes:
        assert text.count(old) == 1
        text = text.replace(old, new)
    (checkout / file).write_text(text)
    return checkout


@pytest.mark.parametrize("has_snapshots", [True, False])
def test_only_a_written_part_is_tested(has_snapshots: bool, tmp_path: Path) -> None:
    checkout = changed(tmp_path, "raft/raft.go", (IN_SNAPSHOT, IN_SNAPSHOT if has_snapshots else UNWRITTEN))
    edition = edition_of(locate(default_implementation(checkout), cwd=checkout))
    kept, _ = kept_for(edition, find_tests(["2B", "2C", "2D"], suites_dir=suites_dir()))
    names = {test.id for test in kept}
    assert ("TestSnapshotBasic2D" in names) is has_snapshots
    assert {"TestRejoin2B", "TestPersist12C"} <= names
    assert names.isdisjoint({"TestCount2B", "TestBackup2B"})


@pytest.mark.parametrize("part", ["3A", "3b", "4A"])
def test_a_later_project_is_not_answered_with_mits_tests(part: str) -> None:
    with pytest.raises(SuiteError, match=f"does not test TinyKV's project {part[0]}"):
        name_tests_as_asked(str(CHECKOUT), "2A", part)


@pytest.mark.parametrize("name", ["2B", "TestBasicAgree3B", "TestBasicAgree2B mine/3A.yaml"])
def test_a_test_is_never_reported_as_part_of_project_3(name: str) -> None:
    name_tests_as_asked(str(CHECKOUT), name)
    assert shown_part("2B") == "2B"


@pytest.mark.slow
@needs_go
def test_a_checkout_without_its_raw_node_is_told_so(tmp_path: Path) -> None:
    checkout = changed(
        tmp_path, "raft/rawnode.go", ("return &RawNode{newRaft(config)}, nil", "return nil, nil")
    )
    with pytest.raises(ContractError, match="NewRawNode is not written yet"):
        build(locate(str(checkout)), Clock.VIRTUAL)


@needs_go
@pytest.mark.slow
def test_a_changed_interface_is_not_called_a_compile_error(tmp_path: Path) -> None:
    checkout = changed(tmp_path, "raft/rawnode.go", ("Advance(Ready)", "Advance()"))
    with pytest.raises(ContractError, match="raft/ compiles, but raftkit's adapter"):
        build(locate(str(checkout)), Clock.VIRTUAL)


@needs_go
@pytest.mark.nightly
@pytest.mark.parametrize("test", ["TestReElection2A", "TestPersist12C", "TestSnapshotInstallCrash2D"])
def test_a_sound_raft_passes(test: str, run: Run) -> None:
    result = run(CHECKOUT, test)
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ()), result.reason


@needs_go
@pytest.mark.slow
def test_a_vote_with_the_voters_earlier_term_is_no_refusal(run: Run, tmp_path: Path) -> None:
    """This Raft is sound: its votes name their election in Index."""
    vote = "pb.Message{MsgType: pb.MessageType_MsgRequestVoteResponse, To: m.From"
    checkout = changed(
        tmp_path,
        "raft/raft.go",
        ("\tif m.Term > r.Term {", "\tbefore := r.Term\n\tif m.Term > r.Term {"),
        ("r.handleRequestVote(m)", "r.handleRequestVote(m, before)"),
        ("handleRequestVote(m pb.Message)", "handleRequestVote(m pb.Message, before uint64)"),
        (f"r.send({vote}}})", f"r.msgs = append(r.msgs, {vote}, From: r.id, Term: before, Index: r.Term}})"),
        (
            "case m.Term < r.Term:",
            "case m.Term < r.Term && m.MsgType != pb.MessageType_MsgRequestVoteResponse:",
        ),
        ("&& !m.Reject:", "&& !m.Reject && m.Index == r.Term:"),
    )
    result = run(checkout, "TestReElection2A")
    assert result.verdict is Verdict.PASSED, result.reason


@needs_go
@pytest.mark.nightly
def test_a_failure_in_the_checkout_names_the_students_line(tmp_path: Path) -> None:
    """The vote is shown as the code counts its servers: 0 is nobody."""
    forgets = "\tif r.Vote != m.From {\n\t\tr.Vote = 0\n\t}\n"
    checkout = changed(
        tmp_path,
        "raft/raft.go",
        ("\tisBehind :=", forgets + "\tisBehind :="),
        ("rand.Intn(r.config.ElectionTick)", "rand.Intn(2)"),
    )
    line = (checkout / "raft/raft.go").read_text().splitlines().index("\t\tr.Vote = 0") + 1
    done = run_raftkit("test", "TestManyElections2A", "--seed", "1", "-j", "1", cwd=checkout, timeout=300)
    assert done.returncode == 1, done.stdout + done.stderr
    assert "2D tests project 2C" in done.stdout
    assert f"raft/raft.go:{line} in handleRequestVote (> marks the violation)" in done.stdout
    assert " → 0\n" in done.stdout
