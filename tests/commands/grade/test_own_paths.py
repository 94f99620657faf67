"""What a grade says names the student's own files, and no folder of the machine that graded."""

import shlex
import sys
from pathlib import Path

import pytest

from raftkit.commands.grade.execution.evidence import localize_signature, own_failure, own_paths
from raftkit.commands.grade.gradescope_autograder import grade_one
from raftkit.commands.grade.grading import TRUSTED
from raftkit.commands.grade.output.pages import write_student_page
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.model import Code, Failure, FailureLocation
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.suite import suites_dir

FOLDER = Path("/home/staff/my grades/evidence/ada/submission")
RAISES = """
class Raft:
    def __init__(self, peers, me, persister, apply_ch):
        raise ValueError(me)
    def start(self, command): ...
    def get_state(self): ...
    def kill(self): ...
"""


@pytest.mark.parametrize(
    ("text", "told"),
    [
        pytest.param(f"{FOLDER}/raft.py:7 in start", "raft.py:7 in start", id="absolute"),
        pytest.param("grades/evidence/ada/submission/raft.py:7", "raft.py:7", id="shortened"),
        pytest.param("'../evidence/ada/submission/a/b.py'", "'a/b.py'", id="quoted"),
        pytest.param(
            "evidence/ben/submission/raft.py", "evidence/ben/submission/raft.py", id="another-student's"
        ),
        pytest.param(
            f"{shlex.quote(sys.executable)} -m pip install x", "python -m pip install x", id="interpreter"
        ),
        pytest.param("/usr/lib/python3/queue.py:3", "/usr/lib/python3/queue.py:3", id="not-handed-in"),
    ],
)
def test_a_path_is_relative_to_what_was_handed_in(text, told):
    """Wherever the run was made."""
    assert own_paths(text, FOLDER) == told


def test_nothing_of_a_failure_names_the_machine():
    """Neither where, nor what was seen, nor the stacks, nor the line that groups it."""
    path = f"{FOLDER}/raft.py"
    where = FailureLocation(suite="/opt/raftkit/suites/2A.yaml", line=3, test="TestA", step="1", at_ns=0)
    failure = Failure(
        kind="K",
        summary=path,
        where=where,
        expected=path,
        observed=path,
        advice=path,
        details=f"{path}:1\n{path}:2",
    )
    told = repr(own_failure(failure, FOLDER, "raft.py")) + repr(
        localize_signature(FailureSignature(kind="K", shape=path, summary=path), FOLDER)
    )
    assert "/home" not in told
    assert "/opt" not in told
    assert told.count("raft.py") == 8
    assert "2A.yaml" in told


@pytest.mark.slow
def test_a_grades_texts_are_such(tmp_path):
    """In Gradescope's file as on the page: the stack names the file that was handed in, and nothing the grading's folder."""
    submission = tmp_path / "handed-in"
    submission.mkdir()
    (submission / "raft.py").write_text(RAISES)
    (tmp_path / "rubric.yaml").write_text("title: small\nseeds: 1\nparts: {TestInitialElection2A: 10}\n")
    grade = grade_one(
        load_rubric(tmp_path / "rubric.yaml"), submission, tmp_path / "results.json", tmp_path / "grading",
        isolation=TRUSTED, is_over=lambda: False,
    )  # fmt: skip
    write_student_page(grade, "small", tmp_path / "grading")
    for file in (
        "results.json",
        "grading/students/submission/report.html",
        "grading/students/submission/timeline.html",
    ):
        text = (tmp_path / file).read_text()
        assert "raft.py:4 in __init__" in text
        assert str(tmp_path) not in text
        assert str(suites_dir()) not in text


@pytest.mark.parametrize(
    ("graded", "submitted"),
    [
        ("raft/log.go", "log.go"),
        ("raft/log.go", "lab/mine/log.go"),
        ("raft1/log.go", "src/raft/log.go"),
        ("raft/raftkit_added_persister.go", "src/raft/persister.go"),
    ],
)
def test_a_file_of_the_graded_copy_gets_the_name_that_the_student_has_given_it(graded, submitted, tmp_path):
    (tmp_path / submitted).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / submitted).touch()
    failure = Failure(kind="K", summary="s", code=Code(file=graded, line=1, function="f"))
    spec = str(Path(submitted).with_name("raft.go"))
    assert own_failure(failure, tmp_path, spec).code.file == submitted
