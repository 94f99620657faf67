"""raftkit's tests of a Go submission use the handout's Persister, or else raftkit's, and never the student's."""

import shutil
from pathlib import Path

import pytest

from raftkit.cli.commands import run
from raftkit.commands.grade.course_tests.graded_copy import lay_out
from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.submission import prepare, submission_at
from raftkit.contract import locate
from raftkit.runner.judging.service_threads import service_threads
from raftkit.support.paths import impls_dir
from raftkit.worlds import StuckThread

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


def graded_copy():
    Path("rubric.yaml").write_text("seeds: 1\ntests_from: handout\nparts: {2A: 1}\n")
    prepared = prepare(submission_at(Path("class/ada").resolve(), "ada"), Path("out/submission").resolve())
    return lay_out(load_rubric(Path("rubric.yaml")).handout, ["raft"], prepared)


def test_a_persister_from_a_package_that_the_handout_lacks_is_replaced_by_raftkits():
    assert graded_copy().raft is not None
    shutil.rmtree("class/ada")
    shutil.copytree(impls_dir() / "go/2025", "class/ada")
    assert graded_copy().raft is None


def test_a_lab_that_embeds_a_file_keeps_it_in_raftkits_tests():
    Path("class/ada/src/raft/more.go").write_text(
        'package raft\nimport _ "embed"\n//go:embed n.txt\nvar n string\n'
    )
    copy = graded_copy()
    assert copy.raft is None
    assert copy.notes[-1].endswith("raft/more.go")


def test_a_service_still_imports_its_raft_if_the_folder_had_another_name():
    Path("class/ada/src/raft").rename("class/ada/src/mine")
    Path("class/ada/src/store").mkdir()
    Path("class/ada/src/store/store.go").write_text('package store\nimport _ "6.824/mine"\n')
    assert '"6.824/raft"' in (graded_copy().root / "store/store.go").read_text()


def test_a_stuck_service_gets_its_own_lines_quoted_but_none_of_the_teachers():
    """A program can name any file and line in its stacks."""
    root = graded_copy().root
    own, teachers = root / "raft/raft.go", root / "raft/elections_test.go"
    stacks = [f"6.824/raft.wait()\n\t{file}:{first_function(file)}" for file in (own, teachers)]
    threads = [StuckThread(server=0, name="", waits_for="chan receive", stack=stack) for stack in stacks]
    service = locate(str(own), service=True).service
    places = service_threads(threads, service, 3, isolate=False)
    assert [(Path(each.file), bool(each.text)) for each in places] == [(own, True), (teachers, False)]


def first_function(file):
    return next(n for n, line in enumerate(file.read_text().split("\n"), 1) if line.startswith("func "))
