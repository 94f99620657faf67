"""Tab in a shell: tests and parts, past runs, and nothing where the shell had better offer files."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from raftkit.explain.instrumented.field_changes import FieldChanges, FieldHistory, write_states

pytestmark = pytest.mark.slow


def offered(words: str, cwd: Path) -> list[str]:
    """What bash is told when Tab is pressed behind ``words``."""
    asking = {
        "_RAFTKIT_COMPLETE": "complete_bash",
        "COMP_WORDS": words,
        "COMP_CWORD": str(len(words.split(" ")) - 1),
    }
    command = [sys.executable, "-P", "-m", "raftkit"]
    done = subprocess.run(
        command, env=os.environ | asking, cwd=cwd, capture_output=True, text=True, check=True, timeout=60
    )
    return done.stdout.split()


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("raftkit test TestBack", ["TestBackup2B"]),
        ("raftkit stress 2", ["2A", "2B", "2C", "2D"]),
        ("raftkit suites show TestReEl", ["TestReElection2A"]),
        ("raftkit test ./my", []),
        ("raftkit why 2026", ["20261224T101010Z-1", "20261223T101010Z-1"]),
        ("raftkit logs 20261224T101010Z-1/", ["20261224T101010Z-1/TestBackup2B-1"]),
    ],
)
def test_tab_offers_what_fits(words: str, expected: list[str], tmp_path: Path) -> None:
    for run in ("20261223T101010Z-1", "20261224T101010Z-1/TestBackup2B-1"):
        (tmp_path / ".raftkit" / "runs" / run).mkdir(parents=True)
    assert offered(words, tmp_path) == expected


def test_runs_are_none_where_nothing_has_run(tmp_path: Path) -> None:
    assert offered("raftkit why ", tmp_path) == []


def test_fields_are_those_of_the_named_failure_and_safe_for_a_shell(tmp_path: Path) -> None:
    (tmp_path / "failed").mkdir()
    (trace := tmp_path / "failed" / "trace.jsonl").touch()
    names = ("commitIndex", "c$(date)", "role")
    write_states(trace, [], FieldChanges([FieldHistory(name, 0, []) for name in names]))
    assert offered("raftkit why failed --field c", tmp_path) == ["commitIndex"]
    assert offered("raftkit why --field ", tmp_path) == []
