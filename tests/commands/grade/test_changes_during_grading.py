"""The teacher edits the handout or the solution while a class is graded. An edited suite is in ``end_to_end``."""

from contextlib import ExitStack

import pytest
from grade_fakes import FakePool
from packages import needs_go
from small_course import make_course, raft

from raftkit.commands.grade.grading import Grading, guard_of
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.staff_solution import warn_if_changed
from raftkit.commands.grade.submissions.delivery import read_delivery
from raftkit.runner.repeating.one_version import SourceChanged


def grade_after_an_edit(folder, name):
    rubric = load_rubric(make_course(folder, {"ada": raft()}))
    with ExitStack() as stack, guard_of(rubric):
        submissions = read_delivery(folder / "class", stack).submissions
        grading = Grading(rubric, submissions, folder / "out", isolation="trusted")
        grading.open(resume=False)
        with (folder / "handout/src" / name).open("a") as file:
            file.write("// edited\n")
        grading.run(FakePool(), lambda grade: None)
        return grading.gradebook()


@needs_go
@pytest.mark.slow
@pytest.mark.parametrize("name", ["raft/test_test.go", "check/check.go", "go.mod"])
def test_a_change_of_the_handout_stops_the_runs(tmp_path, name):
    with pytest.raises(SourceChanged) as change:
        grade_after_an_edit(tmp_path, name)
    assert change.value.paths == (str(tmp_path / "handout/src" / name),)


@needs_go
@pytest.mark.slow
def test_a_file_of_the_handout_that_no_run_uses_may_change(tmp_path):
    assert grade_after_an_edit(tmp_path, "raft/raft.go").is_complete


@pytest.mark.parametrize(("text", "is_told"), [("old", False), ("new", True)])
def test_the_teacher_is_told_of_a_changed_solution(tmp_path, capsys, text, is_told):
    (tmp_path / "raft.py").write_text("old")
    with warn_if_changed(tmp_path):
        (tmp_path / "raft.py").write_text(text)
        (tmp_path / "notes.txt").touch()
    assert ("raft.py changed" in capsys.readouterr().out) is is_told
