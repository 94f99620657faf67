"""raftkit's tests of a Go submission use the handout's Persister, or else raftkit's, and never the student's."""

import shutil
from pathlib import Path

import pytest

from raftkit.cli.commands import run
from raftkit.commands.grade import read_gradebook
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

OWN_PART = "2C: {points: 2, tests_from: raftkit, tests: [TestPersist12C]}"
COPIES = "return append([]byte{}, p.state...)"
KEEPS_NIL = "return append([]byte(nil), p.state...)"


def change(file: str, old: str, new: str) -> None:
    text = Path(file).read_text()
    assert old in text
    Path(file).write_text(text.replace(old, new))


@pytest.fixture(autouse=True)
def lab_that_needs_nil(tmp_path, monkeypatch):
    """Its own Persister returns nil before the first save. The handout's and raftkit's do not."""
    monkeypatch.chdir(tmp_path)
    shutil.copytree(impls_dir() / "go/2022", "handout")
    shutil.copytree("handout", "class/ada")
    change("class/ada/src/raft/persistence.go", "if len(data) == 0 {", "if data == nil {")
    change("class/ada/src/raft/persister.go", COPIES, KEEPS_NIL)


def grade_of_own_part(rubric, *options):
    Path("rubric.yaml").write_text(f"seeds: 1\n{rubric}\n")
    assert (
        run(["grade", "class", "--rubric", "rubric.yaml", "-o", "out", "-j", "1", "--trust", *options]) == 0
    )
    (student,) = read_gradebook(Path("out")).students
    return student.tests[-1]


def test_the_handouts_persister_decides_and_a_new_one_runs_the_tests_again():
    rubric = f"tests_from: handout\nparts: {{TestInitialElection2A: 1, {OWN_PART}}}"
    test = grade_of_own_part(rubric)
    assert test.points == 0
    assert "--replace-persister" not in test.runs[0].repeat
    assert test.runs[0].failure.code.file == "src/raft/persistence.go"  # as the student has named it

    change("handout/src/raft/persister.go", COPIES, KEEPS_NIL)
    assert grade_of_own_part(rubric, "--resume").points == 2


def test_without_a_handout_the_repeat_command_chooses_raftkits_persister():
    test = grade_of_own_part(f"parts: {{{OWN_PART}}}")
    assert test.points == 0
    assert "--replace-persister" in test.runs[0].repeat
