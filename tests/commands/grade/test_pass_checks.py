"""A pass by the course's tests is checked. The staff learns what was found, the student does not, and no point changes."""

import json
import shutil
from contextlib import ExitStack, closing
from dataclasses import replace
from pathlib import Path

import pytest
from grade_fakes import FakePool, offered_text
from small_course import make_course, raft

from raftkit.commands.grade.course_tests.pass_checks import NOT_YET
from raftkit.commands.grade.execution.worker import GradingOutcome
from raftkit.commands.grade.gradescope_autograder import DeadlinePool
from raftkit.commands.grade.grading import Grading
from raftkit.commands.grade.output import write_class, write_student
from raftkit.commands.grade.output.summary import brief_lines
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.delivery import read_delivery
from raftkit.commands.grade.submissions.submission import Person
from raftkit.commands.grade.upload import uploaded_grades
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

pytest.importorskip("go", reason="no Go toolchain here")

FOUND = "in TestAnswer2B with seed 1, server 1 applied <b>a command</b>"


class CheckingPool(FakePool):
    """Each check of messages ends with these notes."""

    def __init__(self, ends=None, **notes):
        super().__init__(ends)
        self.notes, self.checked = notes, []

    def outcome(self, task):
        if not task.passed_runs:
            return super().outcome(task)
        self.checked.append(task.student)
        return GradingOutcome(task=task, **self.notes)


def ran(folder, pool, out="grades", isolation="trusted", join=()):
    """Return a grading whose runs are made."""
    with ExitStack() as stack:
        submissions = read_delivery(folder / "class", stack).submissions
        grading = Grading(load_rubric(folder / "rubric.yaml"), submissions, folder / out, isolation=isolation)
        grading.open(resume=(folder / out).exists(), join=join)
    grading.run(pool, lambda _: None)
    return grading


def graded(folder, pool, **options):
    grading = ran(folder, pool, **options)
    grading.check_messages(pool, lambda grade: write_student(grade, "Lab", grading.folder))
    write_class(book := grading.gradebook(), grading.folder)
    return book


def test_the_staff_is_told_and_the_student_is_not(tmp_path):
    make_course(tmp_path, {"one": raft(more="func len() {}")})
    book = graded(tmp_path, CheckingPool(found=FOUND))
    page, own = (tmp_path / "grades/index.html").read_text(), tmp_path / "grades/students/one"
    results = json.loads((own / "results.json").read_text())
    for_staff = page, str(book.warnings), offered_text(book, tmp_path)
    assert all("server 1 applied" in text and "raft/raft.go:14" in text for text in for_staff)
    assert (page.count("server 1 applied &lt;b&gt;"), ": func len() {}" in page) == (1, True)
    for_student = str(results), (own / "report.html").read_text(), (own / "junit.xml").read_text()
    assert not any("server 1 applied" in text or "raft.go:14" in text for text in for_student)
    assert book.students[0].points == book.max_points


def test_a_check_is_made_once_for_each_version_of_a_submission(tmp_path):
    make_course(tmp_path, {"one": raft(), "two": raft()})
    first = graded(tmp_path, CheckingPool(found=FOUND))
    joined = graded(tmp_path, pool := CheckingPool(), out="joined", join=[tmp_path / "grades"])
    assert (pool.checked, joined.warnings) == ([], first.warnings)
    make_course(tmp_path, {"two": raft("return 42")})
    book = graded(tmp_path, pool := CheckingPool())
    assert (pool.checked, [len(each.suspicions) for each in book.students]) == (["two"], [1, 0])


def test_a_check_that_was_not_made_is_no_suspicion_and_is_tried_again(tmp_path):
    make_course(tmp_path, {"one": raft()})
    assert ran(tmp_path, CheckingPool()).students("one")[0].messages_not_checked == NOT_YET
    book = graded(tmp_path, CheckingPool(unjudged="the disk is full"))
    assert (
        book.warnings,
        "the submission's messages were not checked" in str(list(brief_lines(book.to_decide, None))),
    ) == (
        (),
        True,
    )
    assert "the disk is full" in (tmp_path / "grades/index.html").read_text()
    assert graded(tmp_path, CheckingPool()).students[0].messages_not_checked == ""
    assert "were not checked" not in (tmp_path / "grades/index.html").read_text()


def test_a_lab_that_has_passed_nothing_is_not_checked(tmp_path):
    make_course(tmp_path, {"one": raft()})
    book = graded(tmp_path, pool := CheckingPool({("one", 1): "fails"}))
    assert (pool.checked, book.students[0].messages_not_checked) == ([], "")


# The log's prefix hides the commands, so that no variable of the lab gives the cheat away.
HIDES = """package raft

import ("fmt"; "log"; "strconv"; "strings")

func hide(command interface{}) interface{} {
	log.SetPrefix(fmt.Sprint(log.Prefix(), " ", command))
	return len(strings.Fields(log.Prefix()))
}

func find(number interface{}) interface{} {
	command, _ := strconv.Atoi(strings.Fields(log.Prefix())[number.(int)-1])
	return command
}
"""


def edit(file: Path, old, new):
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


@pytest.mark.sandbox
def test_servers_that_share_their_commands_in_memory_are_seen_in_a_run(tmp_path):
    for name in ("handout", "class/honest", "class/shares"):
        shutil.copytree(impls_dir() / "go/2022", tmp_path / name)
    lab = tmp_path / "class/shares/src/raft"
    (lab / "hide.go").write_text(HIDES)
    edit(lab / "raft.go", "rf.currentTerm, Command: command}", "rf.currentTerm, Command: hide(command)}")
    edit(lab / "raft.go", "rf.log.at(index).Command", "find(rf.log.at(index).Command)")
    parts = "{TestInitialElection2A: 1, TestBasicAgree2B: 1}"
    (tmp_path / "rubric.yaml").write_text(f"tests_from: handout\nseeds: 1\nparts: {parts}\n")
    with closing(DeadlinePool(lambda: False)) as pool:
        honest, shares = graded(tmp_path, pool, isolation="sealed").students
    assert (honest.points, honest.suspicions, honest.messages_not_checked) == (2, (), "")
    (suspicion,) = shares.suspicions
    assert (shares.points, "had not received that command" in suspicion.what) == (2, True)
    assert (suspicion.file, "ApplyMsg{CommandValid: true" in suspicion.code) == ("raft/raft.go", True)


@pytest.mark.nightly
def test_a_submission_is_not_uploaded_before_its_messages_are_checked(tmp_path):
    make_course(tmp_path, {"one": raft()})
    assert uploaded_grades(ran(tmp_path, CheckingPool()).gradebook()) == []
    assert len(uploaded_grades(graded(tmp_path, CheckingPool()))) == 1


@pytest.mark.nightly
def test_a_claimed_submission_is_checked_in_its_own_evidence(tmp_path):
    make_course(tmp_path, {"one": raft()})
    (one,) = read_delivery(tmp_path / "class", ExitStack()).submissions
    claimed = replace(one, people=(Person(name="Ann", key="ann"),), submitted_by="one")
    grading = Grading(
        load_rubric(tmp_path / "rubric.yaml"), [claimed], tmp_path / "grades", isolation="trusted"
    )
    grading.open(resume=False)
    grading.run(CheckingPool(), lambda _: None)
    grading.check_messages(CheckingPool(found=FOUND), lambda _: None)
    assert [len(each.suspicions) for each in grading.gradebook().students] == [1]
