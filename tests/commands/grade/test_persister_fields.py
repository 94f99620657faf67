"""A lab may add fields to its Persister. They work with both kinds of tests, and keep nothing across a crash."""

import shutil
from pathlib import Path

import pytest
from raftkit_command import run_raftkit
from small_course import make_course, raft, write

from raftkit.cli.commands import run
from raftkit.commands.grade.course_tests.graded_copy import lay_out
from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.submission import prepare, submission_at
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

FIELDS = "type Persister struct {\n\tkept []byte\n\tsaved map[string]tally\n\tclock"
ADDED = """
type tally int
type clock struct{ at time.Time }

func (p *Persister) Keep(data []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.saved["state"]++
	p.kept, p.at = data, time.Now()
}
"""
RUBRIC = """tests_from: handout
seeds: 1
apart: false
students_see: points
parts: {TestPersist12C: 1, 2C: {points: 2, tests_from: raftkit, tests: [TestPersist12C]}}
"""


def change(file: Path, old: str, new: str) -> None:
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


def test_added_fields_work_and_do_not_survive_a_crash(tmp_path, monkeypatch):
    """Not even if the teacher's Copy takes all fields along."""
    monkeypatch.chdir(tmp_path)
    shutil.copytree(impls_dir() / "go/2022", "handout")
    by_fields = "return &Persister{state: p.ReadRaftState(), snapshot: p.ReadSnapshot()}"
    whole = "p.mu.Lock(); defer p.mu.Unlock(); all := *p; all.mu = sync.Mutex{}; return &all"
    change(Path("handout/src/raft/persister.go"), by_fields, whole)
    honest = shutil.copytree("handout", Path("class/honest")) / "src/raft"
    change(honest / "persister.go", "type Persister struct {", FIELDS)
    change(honest / "persister.go", 'import "sync"', f'import "sync"\nimport "time"\n{ADDED}')
    change(honest / "persister.go", "&Persister{}", "&Persister{saved: map[string]tally{}}")
    cheat = shutil.copytree("class/honest", Path("class/cheat")) / "src/raft"
    save, keep = "rf.persister.SaveRaftState(rf.encoded())", "rf.persister.Keep(rf.encoded())"
    change(honest / "persistence.go", save, f"{save}; {keep}")
    change(cheat / "persistence.go", save, keep)
    (reader,) = (file for file in cheat.glob("*.go") if "persister.ReadRaftState()" in file.read_text())
    change(reader, "persister.ReadRaftState()", "persister.kept")
    Path("rubric.yaml").write_text(RUBRIC)
    assert run(["grade", "class", "--rubric", "rubric.yaml", "-o", "out", "-j", "1", "--trust"]) == 0
    grades = read_gradebook(Path("out")).students
    assert [(one.student, one.points, one.suspicions) for one in grades] == [
        ("cheat", 0, ()),
        ("honest", 3, ()),
    ]
    assert "ContractBroken" not in [test.runs[0].broke.kind for test in grades[0].tests]
    assert grades[0].notes[-1].endswith("added fields of the Persister: kept, saved, clock")
    # The run that learns the names in messages builds a world of the graded copy.
    graded = "out/evidence/honest/graded/raft"
    done = run_raftkit(
        "test", "TestInitialElection2A", "--impl", graded, "--seed", "1", "-j", "1", cwd=tmp_path, timeout=600
    )
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(("fields", "is_kept"), [("state, more []byte", True), ("more []byte", False)])
def test_a_field_is_named_if_the_tester_never_copies_and_a_renamed_one_is_no_addition(
    tmp_path, fields, is_kept
):
    name, text = "raft/persister.go", "package raft\n\ntype Persister struct{ %s }\n"
    own = {name: text % fields} | raft(more="func _(p *Persister) { p.more = nil }")
    rubric = make_course(tmp_path, {"a": own})
    write(tmp_path / "handout/src", {name: text % "state []byte"})
    prepared = prepare(submission_at(tmp_path / "class/a", "a"), tmp_path / "out/submission")
    copy = lay_out(load_rubric(rubric).handout, ["raft"], prepared)
    assert ("more" in (copy.root / name).read_text()) is is_kept
    assert [each.place for each in copy.suspicions] == [f"{name}:3"] * is_kept
