"""``--resume`` spends no runs of the course's tests in vain."""

import msgspec
import pytest
from small_course import RUBRIC, make_course, raft
from typer.testing import CliRunner

from raftkit.cli import app
from raftkit.commands.grade.execution.journal import JournalEntry
from raftkit.commands.grade.execution.run_conditions import RunConditions
from raftkit.model import CHECKS, SIMULATOR_VERSION
from raftkit.runner.explaining.failure_signature import FailureSignature

TERMS = RunConditions(python="3.13")
OLDER = JournalEntry(
    student="one",
    submission="",
    test="raft::TestAnswer2B",
    schedule=SIMULATOR_VERSION,
    checks=CHECKS - 1,
    terms=TERMS,
)


@pytest.mark.parametrize(
    ("fields", "is_repeated"),
    [
        pytest.param({}, False, id="passed"),
        pytest.param({"broke": FailureSignature(kind="TestFailed")}, False, id="failed"),
        pytest.param({"broke": FailureSignature(kind="ContractBroken")}, True, id="not-built"),
        pytest.param({"unjudged": "raftkit failed"}, True, id="not-judged"),
        pytest.param({"schedule": SIMULATOR_VERSION - 1}, True, id="other-schedule"),
        pytest.param({"test": "/suites/2B.yaml::TestBackup2B"}, True, id="raftkits-test"),
    ],
)
def test_new_checks_of_raftkit_leave_the_verdicts_of_the_courses_tests_alone(fields, is_repeated):
    assert bool(msgspec.structs.replace(OLDER, **fields).change(TERMS)) == is_repeated


def test_there_is_nothing_to_resume_before_the_solution_is_checked(tmp_path, monkeypatch):
    pytest.importorskip("go", reason="no Go toolchain here")
    make_course(tmp_path, {"one": raft()}, f"{RUBRIC}solution: handout\n")
    monkeypatch.chdir(tmp_path)
    options = ["--rubric", "rubric.yaml", "-o", "grades", "--trust", "-j1", "--resume"]
    done = CliRunner().invoke(app, ["grade", "class", *options])
    assert "has no grading run to continue" in str(done.exception)
    assert not (tmp_path / "grades/solution").exists()
