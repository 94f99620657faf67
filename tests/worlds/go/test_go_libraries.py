"""Libraries in Go under the contract, by the adapter that raftkit brings: one of ours, and where they are installed,
Debian's packages of others.
"""

import os
import shutil
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest
from go_runs import Run
from variants import HANDLER, ROOT, copy_lab, needs_go

from raftkit.model import USUAL_MODE, Limits, Verdict
from raftkit.worlds.go import find_toolchain

pytestmark = pytest.mark.slow

SOURCES = Path("/usr/share/gocode/src")
LIBRARIES = {"etcd": "go.etcd.io/etcd/raft", "hashicorp": "github.com/hashicorp/raft"}
OURS = ROOT / "impls/skeleton_adapter_go"


def need(name: str) -> None:
    """Skip a test where a library is missing."""
    if not (SOURCES / LIBRARIES[name]).is_dir():
        pytest.skip(f"Debian's package of {LIBRARIES[name]} is not installed")


@needs_go
@pytest.mark.parametrize("test", ["TestPersist12C", "TestSnapshotAllCrash2D"])
def test_a_library_without_goroutines_and_clock_passes(test: str, run: Run) -> None:
    """The checks can read all of its messages."""
    result = run(OURS, test)
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ()), result.reason


@pytest.mark.nightly
@needs_go
def test_an_adapter_without_snapshots_is_told_what_it_lacks(tmp_path: Path, run: Run) -> None:
    """Only the tests of 2D ask for it."""
    lab = Path(shutil.copytree(OURS, tmp_path / "lab"))
    for file in lab.glob("*/*.go"):
        file.write_text(file.read_text().replace("Compact(", "Shrink("))
    result = run(lab, "TestSnapshotBasic2D")
    assert result.failure is not None
    assert "an adapter needs a method Compact(image []byte)" in result.failure.summary


WAITING = """
func (rf *Raft) Waiting() (count int) {
	for _, entry := range rf.node.Log[rf.node.Applied-rf.node.Base:] {
		if entry.Command != nil {
			count++
		}
	}
	return count
}
"""


@pytest.mark.nightly
@needs_go
@pytest.mark.parametrize(("method", "verdict"), [("", Verdict.CRASHED), (WAITING, Verdict.PASSED)])
def test_an_adapter_that_saves_commands_in_a_form_of_its_own_counts_them(
    method: str, verdict: Verdict, tmp_path: Path, run: Run
) -> None:
    """raftkit finds only those that are saved as they were proposed."""
    lab = Path(shutil.copytree(OURS, tmp_path / "lab"))
    file = lab / "raft/raft.go"
    text = file.read_text()
    for old, new in (
        ('import (\n', 'import (\n\t"encoding/json"\n'),
        ("rf.Load(&state)\n", 'text := "{}"\n\tstate.Snapshot, _ = rf.Load(&text)\n\tjson.Unmarshal([]byte(text), &state)\n'),
        ("rf.Save(rf.node.State)\n", "text, _ := json.Marshal(rf.node.State)\n\trf.Save(string(text), rf.node.Snapshot)\n"),
    ):  # fmt: skip
        assert text.count(old) == 1
        text = text.replace(old, new)
    file.write_text(text + method)
    result = run(lab, "TestSnapshotAllCrash2D")
    assert result.verdict is verdict, result.reason
    assert method or "Waiting() int" in result.reason


@needs_go
@pytest.mark.parametrize(
    ("call", "verdict"), [("Call(", Verdict.CRASHED), ("CallWithin(time.Second, ", Verdict.PASSED)]
)
def test_a_call_as_over_tcp_never_comes_twice(call: str, verdict: Verdict, tmp_path: Path, run: Run) -> None:
    """Libraries with a transport of their own expect that; the lab's network may repeat a request."""
    lab = copy_lab(tmp_path)
    file = lab / "src/raft/replication.go"
    text = file.read_text()
    for old, new in (
        ("package raft\n", 'package raft\n\nimport "time"\n\nvar sent int\nvar seen = map[int]time.Time{}\n'),
        ("\tLeaderCommit int\n}", "\tLeaderCommit int\n\tNumber int\n}"),
        ("\tisAnswered := rf.peers[peer].Call(", f"\tsent++\n\targs.Number = sent\n\tisAnswered := rf.peers[peer].{call}"),
        (HANDLER, "\tif _, twice := seen[args.Number]; twice {\n\t\tpanic(\"twice\")\n\t}\n\tseen[args.Number] = time.Now()\n" + HANDLER),
    ):  # fmt: skip
        assert text.count(old) == 1
        text = text.replace(old, new)
    file.write_text(text)
    result = run(lab, "TestUnreliableAgree2C")
    assert result.verdict is verdict, result.reason
    if verdict is Verdict.PASSED:
        assert run(lab, "TestBasicAgree2B", mode=replace(USUAL_MODE, apart=True)).verdict is verdict


@needs_go
@pytest.mark.parametrize("name", LIBRARIES)
def test_a_library_passes(name: str, run: Run) -> None:
    """Elections, commands, and a restart from what was saved."""
    need(name)
    result = run(ROOT / "impls/guests" / name, "TestPersist12C", limits=Limits())
    assert result.verdict is Verdict.PASSED, result.reason


@needs_go
def test_hashicorp_raft_alone_refuses_what_follows_a_snapshot() -> None:
    """As docs/found.md says: it gets the snapshot again and again, until one goes beyond its last entry."""
    need("hashicorp")
    program = ROOT / "impls/guests/hashicorp/alone/main.go"
    done = subprocess.run(
        [find_toolchain().go, "run", program],
        env={**os.environ, "GO111MODULE": "off", "GOPATH": str(SOURCES.parent)},
        capture_output=True,
        text=True,
        timeout=300,
    )
    told = done.stdout.splitlines()
    assert told[6:10] == [
        "  a snapshot up to 15: accepted=true",
        "  entries 16 to 20 of term 2: accepted=false",
        "  a snapshot up to 21: accepted=true",
        "  entries 22 to 25 of term 2: accepted=true",
    ]
    assert told[-2:] == [
        "  entries 21 to 40 of term 1: accepted=false",
        "  a snapshot up to 20: accepted=true",
    ]


START_BY_OFFER = """
func (rf *Raft) Tick() {
	for len(rf.queue) > 0 {
		rf.node.Propose(<-rf.queue)
	}
	rf.node.Tick()
}

func (rf *Raft) Start(command interface{}) (int, int, bool) {
	return rf.Offer(command, rf.GetState, func(data []byte) error { rf.queue <- data; return nil })
}
"""


@needs_go
def test_an_adapter_may_offer_a_command_with_its_own_get_state(tmp_path: Path, run: Run) -> None:
    """GetState takes the lock that is held while the command is saved."""
    lab = Path(shutil.copytree(OURS, tmp_path / "lab"))
    file = lab / "raft/raft.go"
    text = file.read_text().replace("func (rf *Raft) Tick", "func (rf *Raft) unused")
    text = text.replace("\tnode *standin.Node", "\tqueue chan []byte\n\tnode *standin.Node")
    text = text.replace("\trf.Load(&state)", "\trf.queue = make(chan []byte, 100)\n\trf.Load(&state)")
    file.write_text(text + START_BY_OFFER)
    result = run(lab, "TestBasicAgree2B")
    assert result.verdict is Verdict.PASSED, result.reason
