"""Students add helpers and methods to the packages that raftkit replaces. Such a lab runs."""

import re
from pathlib import Path

import pytest
from go_runs import Run
from variants import NEWER_LAB, copy_lab, needs_go

from raftkit.model import Verdict

pytestmark = [needs_go, pytest.mark.slow, pytest.mark.same_path]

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


def test_a_method_that_writes_the_persisters_field_has_saved(run: Run, tmp_path: Path) -> None:
    raft = copy_lab(tmp_path) / "src/raft"
    (raft / "persister.go").write_text((raft / "persister.go").read_text() + WRITES_THE_FIELD)
    rewrite([raft / "persistence.go"], r"SaveRaftState\(", "SaveState(")
    result = run(raft, "TestPersist12C")
    assert result.verdict is Verdict.PASSED, result.reason


def test_a_package_of_the_students_with_the_persister_stays_whole(run: Run, tmp_path: Path) -> None:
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
    result = run(raft, "TestPersist12C")
    assert result.verdict is Verdict.PASSED, result.reason


def test_helpers_in_the_tester_and_in_labrpc_stay(run: Run, tmp_path: Path) -> None:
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
    result = run(source / "raft1", "TestInitialElection2A")
    assert result.verdict is Verdict.PASSED, result.reason
