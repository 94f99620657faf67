"""No last line says PASS if nothing ran, or if the exit code is an error."""

import errno
import json
import shutil
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.cli.commands import run
from raftkit.runs.batch.journal import Journal
from raftkit.support.paths import impls_dir

SUITE = """
part: mine
tests:
  TestShort: {servers: 1, steps: [sleep: 1ms]}
  TestReads: {servers: 1, needs: [reads], steps: [sleep: 1ms]}
"""
GO = str(impls_dir() / "go/2022")


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "my.yaml").write_text(SUITE)
    shutil.copy(impls_dir() / "reference/raft.py", tmp_path)
    (tmp_path / "other.txt").write_text((tmp_path / "raft.py").read_text() + "# another version\n")
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_tests_that_are_not_applicable_have_not_passed(folder: Path) -> None:
    """They have not failed either, so the exit code is 0."""
    for test, word, listed in (("TestReads", "NOTHING RUN", "EMPTY"), ("TestShort", "PASS", "PASS")):
        done = run_raftkit("stress", f"my.yaml::{test}", "-n", "1", "-j", "1")
        assert (done.returncode, done.stdout.splitlines()[-1].split("  ")[0]) == (0, word)
        assert ("\nnext" in done.stdout) is (word == "PASS")
        assert listed in run_raftkit("runs").stdout.splitlines()[1].split()


@pytest.mark.parametrize(
    "command",
    [
        "stress my.yaml::TestShort -n 1",
        "bisect raft.py other.py my.yaml::TestShort -n 1",
        pytest.param(f"gotest TestInitialElection2A --impl {GO}", marks=pytest.mark.slow, id="gotest"),
    ],
)
def test_a_run_whose_report_is_lost_has_not_passed(folder: Path, command: str) -> None:
    (folder / "other.txt").rename("other.py")
    done = run_raftkit(*command.split(), "-j", "1", "--json", "/dev/full")
    assert done.returncode == 3, done.stdout + done.stderr
    assert "/dev/full could not be written: No space left on device\n" in done.stdout
    assert done.stdout.splitlines()[-1].startswith("INCONCLUSIVE  ")


@pytest.mark.slow
@pytest.mark.parametrize("runs", [["2A"], ["TestInitialElection2A", "-n", "3"]])
def test_a_run_that_a_full_disk_ends_has_not_passed(
    folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], runs: list[str]
) -> None:
    """Also not for programs that read its folder."""

    def append_once(journal: Journal, entry: object, append=Journal.append) -> None:
        if (folder / "out/journal.jsonl").read_text().strip():
            raise OSError(errno.ENOSPC, "No space left on device")
        append(journal, entry)

    monkeypatch.setattr(Journal, "append", append_once)
    assert run(["gotest", *runs, "--impl", GO, "-j", "1", "-o", "out"]) == 3
    lines = capsys.readouterr().out.splitlines()
    assert "error: out of system resources: [Errno 28] No space left on device" in lines
    assert lines[-1].startswith("INCONCLUSIVE  1 ")
    assert json.loads((folder / "out/run.json").read_text())["verdict"] == "inconclusive"
