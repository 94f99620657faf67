"""Labs as the course hands them out, with whatever else lies in their folders."""

import shutil
from pathlib import Path

import pytest
from editions import edition_2026
from go_runs import Run
from variants import needs_go

from raftkit.model import Verdict

pytestmark = needs_go


@pytest.mark.slow
def test_the_edition_of_2026_runs_as_it_is(tmp_path: Path, run: Run) -> None:
    """Scripts and binaries in its folders do not matter, and nothing is said about its own harness."""
    lab = edition_2026(tmp_path)
    (lab / "main.py").write_text("print('hello')\n")
    (lab / "src" / "raft1" / "dslogs.py").write_text("import rich\n")
    (lab / "src" / "main" / "raft1d").write_bytes(b"\x7fELF")
    result = run(lab, "TestPersist12C")
    assert (result.verdict, result.warnings) == (Verdict.PASSED, ()), result.failure


@pytest.mark.nightly
def test_harness_files_of_an_unknown_edition_are_left_out_by_name(tmp_path: Path, run: Run) -> None:
    """The compiler tells them from the student's files: they need what the course's harness has."""
    lab = edition_2026(tmp_path)
    (lab / "src" / "raft1" / "monitor.go").write_text(
        'package raft\n\nimport tester "6.5840/tester1"\n\ntype Monitor struct{ clnt *tester.MonitorClnt }\n'
    )
    result = run(lab, "TestInitialElection2A")
    assert result.verdict is Verdict.PASSED, result.failure
    (warning,) = result.warnings
    assert "raft1/monitor.go was left out" in warning
    assert "tester.MonitorClnt" in warning


@pytest.mark.slow
def test_a_submission_need_not_have_the_testers_folder(tmp_path: Path, run: Run) -> None:
    """The folder tester1 holds the package tester, which a file may import without naming it."""
    lab = edition_2026(tmp_path)
    shutil.rmtree(lab / "src" / "tester1")
    file = lab / "src" / "raft1" / "raft.go"
    assert 'tester "' in file.read_text()
    file.write_text(file.read_text().replace('tester "', '"'))
    result = run(lab, "TestInitialElection2A")
    assert result.verdict is Verdict.PASSED, result.failure
