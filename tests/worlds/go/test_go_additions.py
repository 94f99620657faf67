"""Students add helpers and methods to the packages that raftkit replaces. Such a lab runs."""

import re
from pathlib import Path

import pytest
from go_runs import Run
from variants import NEWER_LAB, copy_lab, needs_go

from raftkit.errors import ContractError
from raftkit.model import RunMode, Verdict

pytestmark = [needs_go, pytest.mark.slow, pytest.mark.same_path]

BOTH_PERSISTERS = pytest.mark.parametrize(
    "mode", [RunMode(), RunMode(replace_persister=True)], ids=["own", "graded"]
)
WRITES_THE_FIELD = """
func (p *Persister) SaveState(state []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state = p.cloned(state)
}

func (p *Persister) cloned(data []byte) []byte { return append([]byte{}, data...) }

func (p *Persister) unused() *Persister { return &Persister{state: p.cloned(p.state)} }
"""


def rewrite(files: list[Path], pattern: str, new: str) -> None:
    texts = {file: file.read_text() for file in files}
    assert any(re.search(pattern, text) for text in texts.values())
    for file, text in texts.items():
        file.write_text(re.sub(pattern, new, text))


def test_a_grading_sees_the_save_of_an_added_method_that_writes_the_field(run: Run, tmp_path: Path) -> None:
    raft = copy_lab(tmp_path) / "src/raft"
    (raft / "persister.go").write_text((raft / "persister.go").read_text() + WRITES_THE_FIELD)
    rewrite([raft / "persistence.go"], r"SaveRaftState\(", "SaveState(")
    result = run(raft, "TestPersist12C", mode=RunMode(replace_persister=True))
    assert result.verdict is Verdict.PASSED, result.reason


@BOTH_PERSISTERS
def test_a_package_of_the_students_with_the_persister_stays_whole(
    mode: RunMode, run: Run, tmp_path: Path
) -> None:
    raft = copy_lab(tmp_path) / "src/raft"
    (raft / "util").mkdir()
    rewrite([(raft / "persister.go").rename(raft / "util/persister.go")], "package raft", "package util")
    (raft / "util/half.go").write_text(
        "package util\nvar parts int\nfunc Half(n int) int { return n / parts }\n"
    )
    (raft / "util/setup.go").write_text("package util\nfunc init() { parts = 2 }\n")
    rewrite([raft / "raft.go"], r"\*Persister", "*util.Persister")
    rewrite([raft / "raft.go"], r'"6.824/labrpc"', '"6.824/labrpc"\n\t"6.824/raft/util"')
    rewrite([raft / "raft.go"], r"len\(rf.peers\)/2", "util.Half(len(rf.peers))")
    result = run(raft, "TestPersist12C", mode=mode)
    assert result.verdict is Verdict.PASSED, result.reason


@BOTH_PERSISTERS
def test_helpers_in_the_tester_and_in_labrpc_stay(mode: RunMode, run: Run, tmp_path: Path) -> None:
    source = copy_lab(tmp_path, NEWER_LAB) / "src"
    files = {
        "tester1/mine.go": "package tester\nfunc (p *Persister) IsEmpty() bool { return p.RaftStateSize() == p.Asked }\n",
        "labrpc/mine.go": "package labrpc\nconst Retries = 3\n",
    }
    for name, text in files.items():
        (source / name).write_text(text)
    rewrite(
        [source / "tester1/persister.go"], "type Persister struct {", "type Persister struct {\n\tAsked int"
    )
    raft = source / "raft1/raft.go"
    raft.write_text(f"{raft.read_text()}\nvar _, _ = labrpc.Retries, tester.MakePersister().IsEmpty()\n")
    result = run(source / "raft1", "TestInitialElection2A", mode=mode)
    assert result.verdict is Verdict.PASSED, result.reason


TESTER_WITH_HELPERS = """package raft

import (
	crand "crypto/rand"
	"encoding/hex"
	"math/big"
	"testing"

	"6.824/labrpc"
)

const seedBound = 1 << 62

var tested map[string]bool

var labels map[int]string

func init() { labels = map[int]string{} }

// makeSeed is for the testing of Raft.
func makeSeed() int64 {
	seed, _ := crand.Int(crand.Reader, big.NewInt(seedBound))
	return seed.Int64()
}

func randstring(n int) string {
	data := make([]byte, n)
	crand.Read(data)
	return hex.EncodeToString(data)[:n]
}

func noteTested(name string) { tested[name] = true }

func make_config(t *testing.T) *labrpc.Network {
	tested = map[string]bool{labels[0]: true}
	return labrpc.NewNetwork()
}
"""
CONSTANTS_OF_TESTS = "package raft\n\nconst (\n\tunused = iota\n\tshift\n)\n"


def lab_that_uses(folder: Path, statement: str) -> Path:
    """Return a lab whose Make begins with a statement."""
    raft = copy_lab(folder) / "src/raft"
    (raft / "config.go").write_text(TESTER_WITH_HELPERS)
    (raft / "constants_test.go").write_text(CONSTANTS_OF_TESTS)
    (raft / "show.go").write_text('package raft\nimport "fmt"\nvar show = fmt.Println\n')
    rewrite([raft / "raft.go"], r"\trf := &Raft\{", f"\t{statement}\n\trf := &Raft{{")
    return raft


def test_a_lab_may_call_the_testers_helpers_and_its_seed_repeats(run: Run, tmp_path: Path) -> None:
    """It may also use a variable that the tester only reads, and that an init fills."""
    raft = lab_that_uses(tmp_path, 'labels[me] = "drawn"; show(labels[me], makeSeed(), randstring(8), shift)')

    def drawn(seed: int) -> list[str]:
        result = run(raft, "TestInitialElection2A", seed)
        assert result.verdict is Verdict.PASSED, result.reason
        return re.findall(r"drawn \d+ \w{8} \d", (tmp_path / "trace.jsonl").read_text())

    first = drawn(1)
    assert len(first) == 3
    assert first == drawn(1) != drawn(2)

    rewrite([raft / "constants_test.go"], r"\tshift", "\tother\n\tshift")
    assert drawn(1) == [f"{line[:-1]}2" for line in first]


def test_a_helper_whose_variable_the_tester_sets_is_refused(run: Run, tmp_path: Path) -> None:
    """Its map would be nil, and the panic would be a false failure."""
    raft = lab_that_uses(tmp_path, 'noteTested("Make")')

    with pytest.raises(ContractError, match="noteTested"):
        run(raft, "TestInitialElection2A")


def test_a_raft_may_call_a_helper_in_the_testers_package(run: Run, tmp_path: Path) -> None:
    source = copy_lab(tmp_path, NEWER_LAB) / "src"
    (source / "tester1/config.go").write_text(
        'package tester\nimport "testing"\nfunc Randstring(n int) string { return "x" }\nfunc Begin(*testing.T) {}\n'
    )
    raft = source / "raft1/raft.go"
    raft.write_text(f"{raft.read_text()}\nvar _ = tester.Randstring(8)\n")

    result = run(source / "raft1", "TestInitialElection2A")

    assert result.verdict is Verdict.PASSED, result.reason
