"""A failure by a check that the course's tester lacks names the command for the course's own tests."""

import shutil
from pathlib import Path

import pytest

from raftkit.model.failure_kinds import KINDS
from raftkit.sessions.course_tests import ONLY_IN_RAFTKIT, gotest_command
from raftkit.support.paths import impls_dir

LAB = impls_dir() / "go" / "2022" / "src" / "raft"


@pytest.mark.parametrize(
    ("kind", "test", "command"),
    [
        ("TermNotSaved", "TestPersist12C", "raftkit gotest TestPersist12C --impl mine -n 100"),
        ("VotedTwice", "TestCrashStorm", "raftkit gotest --impl mine -n 100"),
        ("NoLeader", "TestReElection2A", ""),
        ("ElectionSafetyViolated", "TestReElection2A", ""),
    ],
)
def test_only_a_check_that_the_tester_lacks_gets_the_command(kind: str, test: str, command: str) -> None:
    assert gotest_command(kind, test, str(LAB), "mine") == command


def test_the_command_names_only_tests_that_the_lab_has(tmp_path: Path) -> None:
    lab = shutil.copytree(LAB.parent, tmp_path / "src", ignore=shutil.ignore_patterns("*_test.go")) / "raft"
    for name, command in (
        ("TestOfMyOwn", ""),
        ("TestPersist13C", "raftkit gotest TestPersist13C --impl mine -n 100"),
    ):
        (lab / "a_test.go").write_text(
            f'package raft\n\nimport "testing"\n\nfunc {name}(t *testing.T) {{}}\n'
        )
        assert gotest_command("TermNotSaved", "TestPersist12C", str(lab), "mine") == command


def test_a_raft_in_python_has_no_tests_of_the_course() -> None:
    assert gotest_command("TermNotSaved", "TestPersist12C", str(impls_dir() / "reference"), "mine") == ""


def test_each_listed_kind_exists() -> None:
    assert set(KINDS) >= ONLY_IN_RAFTKIT
