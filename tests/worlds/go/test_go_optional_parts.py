"""Reads and changes of members in Go: a lab that declares them, and the adapters of two libraries."""

import os
import subprocess
from pathlib import Path

import pytest
from test_go_libraries import SOURCES, need
from variants import RAFT, ROOT, copy_lab, needs_go

from raftkit.model import USUAL_MODE, Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.worlds.go import find_toolchain

pytestmark = [pytest.mark.slow, needs_go]

READS = "//raftkit:parts reads\n"
AT_ONCE = "func (rf *Raft) ReadIndex() (int, bool) { return 0, true }\n"
CHANGES = """//raftkit:parts changes=single
func (rf *Raft) ChangeMembers(voters, learners []int) bool { return false }
func (rf *Raft) GetMembers() ([]int, []int, []int) { return []int{9}, nil, nil }
"""


def run(implementation: Path, test: str) -> Result:
    suite = str(ROOT / "suites" / ("members.yaml" if test.endswith("Members") else "reads.yaml"))
    return run_and_explain(
        RunRequest(
            suite=suite,
            test=test,
            implementation=str(implementation),
            seed=1,
            limits=Limits(),
            mode=USUAL_MODE,
        )
    )


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("code", "test", "phrase"),
    [
        (AT_ONCE, "TestReadWithoutWrites", "NotOffered"),
        (READS + AT_ONCE, "TestReadWithoutWrites", "StaleRead"),
        (
            READS + AT_ONCE.replace("0,", "-1,"),
            "TestReadWithoutWrites",
            "ReadIndex has returned the index -1",
        ),
        (READS + AT_ONCE.replace("()", "(int)"), "TestReadWithoutWrites", "raftkit cannot call ReadIndex"),
        (CHANGES, "TestOverwrittenChangeMembers", "GetMembers has returned server 9"),
    ],
    ids=["undeclared", "declared", "wrong-index", "wrong-type", "wrong-member"],
)
def test_a_lab_is_asked_only_for_what_it_declares(code: str, test: str, phrase: str, tmp_path: Path) -> None:
    lab = copy_lab(tmp_path)
    file = lab / "src/raft" / RAFT
    text = file.read_text()
    if code is CHANGES:
        text = text.replace("applyCh chan ApplyMsg) *Raft", "applyCh chan ApplyMsg, voters ...int) *Raft")
    file.write_text(f"{text}\n{code}")
    assert phrase in run(lab, test).reason


@pytest.mark.parametrize("test", ["TestReadAtNewLeader", "TestPromotedLearnerMembers", "TestRestartMembers"])
@pytest.mark.parametrize("name", ["etcd", "hashicorp"])
@pytest.mark.sweep(by=["name", "test"])
def test_a_library_passes_and_all_is_judged(name: str, test: str) -> None:
    need(name)
    result = run(ROOT / "impls/guests" / name, test)
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ()), result.reason


@pytest.mark.parametrize(
    ("name", "test"),
    [
        ("etcd", "TestReadRepeatedByFollower"),
        ("hashicorp", "TestLearnersAfterTransfer"),
        ("hashicorp", "TestReadAfterTransfer"),
    ],
)
def test_the_stale_reads_of_the_manual_are_found(name: str, test: str) -> None:
    need(name)
    assert run(ROOT / "impls/guests" / name, test).reason.startswith("StaleRead")


def test_hashicorp_raft_alone_verifies_an_old_leader() -> None:
    need("hashicorp")
    done = subprocess.run(
        [find_toolchain().go, "run", ROOT / "impls/guests/hashicorp/alone/reads/main.go"],
        env={**os.environ, "GO111MODULE": "off", "GOPATH": str(SOURCES.parent)},
        capture_output=True,
        text=True,
        timeout=300,
    )
    assert done.stdout.count("VerifyLeader has succeeded: true") == 2, done.stderr
