"""The screens of a failure on a terminal of 80 columns and 24 rows."""

import os
import pty
import re
import subprocess
import sys
import termios
from contextlib import suppress
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]
ROWS, COLUMNS = 24, 80


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder in which a test has failed."""
    folder = tmp_path_factory.mktemp("user")
    wrong = ROOT / "impls/mutants/forgets_its_log.py"
    assert run_raftkit("test", "TestPersist12C", "--impl", wrong, "--seed", "1", cwd=folder).returncode == 1
    return folder


def screen(folder: Path, *arguments: str, rows: int = ROWS, **environment: str) -> list[str]:
    """Return all lines that a command writes to the terminal, without colours."""
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, (rows, COLUMNS))
    inherited = {
        name: value for name, value in os.environ.items() if name not in ("COLUMNS", "LINES", "LESS")
    }
    with subprocess.Popen(
        [sys.executable, "-m", "raftkit", *arguments], stdin=theirs, stdout=theirs, stderr=theirs,
        cwd=folder, env={**inherited, "TERM": "xterm", **environment},
    ):  # fmt: skip
        os.close(theirs)
        shown = b""
        with suppress(OSError):  # the other end is closed
            while part := os.read(ours, 65536):
                shown += part
    os.close(ours)
    return re.sub(r"\x1b\[[\d;?]*[A-Za-z]", "", shown.decode()).splitlines()


@pytest.mark.nightly
def test_why_ends_with_the_cause_if_the_text_is_taller_than_the_screen(folder: Path) -> None:
    lines = screen(folder, "why")
    assert max(map(len, lines)) <= COLUMNS
    assert "In short:" in lines[1 - ROWS :]
    assert any(line.startswith("  cause ") for line in lines[1 - ROWS :])
    assert "In short:" not in screen(folder, "why", rows=200)


@pytest.mark.nightly
def test_a_failing_run_ends_with_a_whole_report_and_the_verdict(tmp_path: Path) -> None:
    wrong = str(ROOT / "impls/mutants/forgets_its_log.py")
    rows = screen(
        tmp_path, "test", "TestPersist12C", "TestPersist32C", "--impl", wrong, "--seed", "1", "-j", "1"
    )
    assert any(row.endswith(", 2 failed tests") or ", 2 failed tests: " in row for row in rows[2 - ROWS :])
    assert rows[-1].startswith("FAIL  0 passed, 2 failed")


@pytest.mark.nightly
def test_replay_of_a_fix_fits_on_the_screen(folder: Path) -> None:
    lines = screen(folder, "replay", "--impl", "reference")
    assert lines[0].startswith("PASSES NOW  ")
    assert len(lines) < ROWS
    assert max(map(len, lines)) <= COLUMNS


@pytest.mark.parametrize(
    ("options", "less"),
    [([], "FRX -j.6 +/FIRST VIOLATION"), (["--to", "1ms"], "FRX +G"), (["--from", "1s"], "FRX")],
)
def test_logs_opens_at_the_failure_unless_a_beginning_is_given(
    folder: Path, options: list[str], less: str
) -> None:
    assert screen(folder, "logs", *options, RAFTKIT_PAGER="printenv LESS") == [less]


def test_logs_marks_the_violation_in_the_order_of_time_but_not_in_a_pipe(folder: Path) -> None:
    lines = screen(folder, "logs", "-c", "0", PAGER="tee")
    (step,) = (number for number, line in enumerate(lines) if "FIRST VIOLATION" in line)
    times = [float(found[0]) for line in lines if (found := re.match(r" *\d+\.\d{6} ", line))]
    assert "restarted" in lines[step]
    assert times == sorted(times)
    piped = run_raftkit("logs", "last", cwd=folder).stdout
    assert "FAILED" in piped
    assert "FIRST VIOLATION" not in piped


def test_why_names_raftkits_own_suite_without_the_place_of_its_installation(folder: Path) -> None:
    assert "  where      suites/2C.yaml:" in run_raftkit("why", cwd=folder).stdout


def test_the_path_of_a_failure_may_have_the_name_of_another_edition(folder: Path) -> None:
    assert (
        "LeaderCompletenessViolated"
        in run_raftkit("why", ".raftkit/runs/last/TestPersist13C-1", cwd=folder).stdout
    )


def test_a_page_of_the_manual_is_laid_out_for_the_pager(folder: Path) -> None:
    assert screen(folder, "docs", "go#editions", PAGER="head -n 1") == ["Editions"]


@pytest.mark.nightly
@pytest.mark.parametrize("command", ["runs", "runs show", "suites list", "doctor", "test --for 1s"])
def test_no_line_is_wider_than_the_terminal(folder: Path, command: str) -> None:
    assert max(map(len, screen(folder, *command.split()))) <= COLUMNS
