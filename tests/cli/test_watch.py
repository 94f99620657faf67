"""``raftkit test --watch``, as a user runs it: with a real watcher and real saves."""

import json
import os
import re
import select
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from waiting import children, wait_until_ended

from raftkit.cli.commands import run
from raftkit.runner.repeating.tested_source import TRUSTED
from raftkit.sessions.batch.saved_files import SavedFiles, WatchedFiles
from raftkit.support.file_stamps import scan_folders
from raftkit.support.paths import impls_dir

SOUND = (impls_dir() / "reference" / "raft.py").read_text()
NEVER_COMMITS = SOUND + "\nRaft._commit = lambda self, index: None\n"
HANGS = (
    SOUND
    + "\nRaft.start = lambda self, command: any(sum(range(10**7)) and time.sleep(1e-6) for _ in range(10**9))\n"
)
"""It lets time pass, so that no limit ends the run before the next save does."""
TESTS = ("TestInitialElection2A", "TestBasicAgree2B")


class Watching:
    def __init__(self, folder: Path, *arguments: str) -> None:
        self.process = subprocess.Popen(
            [sys.executable, "-m", "raftkit", "test", "--watch", *arguments],
            cwd=folder,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )
        self.timer = threading.Timer(300, self.process.kill)
        self.timer.start()

    def until(self, beginning: str = "watching:") -> str:
        lines = []
        for line in self.process.stdout:
            lines.append(line)
            if line.startswith(beginning):
                return "".join(lines)
        pytest.fail("".join(lines))

    def close(self) -> None:
        self.timer.cancel()
        self.process.kill()
        self.process.communicate()


def save(file: Path, text: str) -> None:
    """In one step: the watcher might take an empty file for a save of its own."""
    (draft := file.with_suffix(".draft")).write_text(text)
    draft.replace(file)


def results(file: Path) -> list[tuple[object, ...]]:
    tests = json.loads(file.read_text())["tests"]
    return [(test["id"], test["seed"], test["verdict"], test["trace_digest"]) for test in tests]


@pytest.mark.nightly
def test_the_failure_goes_first_and_results_are_those_of_a_fresh_start(tmp_path):
    raft = tmp_path / "raft.py"
    raft.write_text(NEVER_COMMITS)
    with closing(Watching(tmp_path, *TESTS, "--json", "watched.json")) as watching:
        assert "1 passed, 1 failed" in watching.until()
        first = results(tmp_path / "watched.json")

        save(raft, "def (")
        assert "does not compile" in watching.until()

        save(raft, NEVER_COMMITS)
        assert "0 passed, 1 failed" in watching.until()
        assert results(tmp_path / "watched.json") == first[1:]

        save(raft, SOUND)
        retry, everything = watching.until().split("--- now all tests")
        assert "PASS  1 passed" in retry
        assert "PASS  2 passed" in everything
    fresh = [
        sys.executable,
        "-m",
        "raftkit",
        "test",
        *TESTS,
        "--seed",
        str(first[0][1]),
        "--json",
        "fresh.json",
    ]
    subprocess.run(fresh, cwd=tmp_path, check=True, capture_output=True)
    assert results(tmp_path / "watched.json") == results(tmp_path / "fresh.json")


@pytest.mark.nightly
def test_it_begins_with_the_open_failures_of_its_own_tests(lab, raftkit):
    folder = lab(
        "return dict(verdict=Verdict.FAILED, reason='no', failure=Failure(kind='NoLeader', summary='no'))"
    )
    raftkit("test", "2A.yaml::TestFirst2A", "--impl", "raft.py", "--seed", "47")
    raftkit("test", "2A.yaml::TestThird2A", "--impl", "raft.py", "--seed", "48")
    lab()
    with closing(Watching(folder, "2A.yaml::TestFirst2A", "--impl", "raft.py", "--seed", "1")) as watching:
        assert re.findall(r"(?m)^PASS .* seed (\d+)", watching.until()) == ["47", "1"]
    assert re.findall(r"(?m)^PASS .* seed (\d+)", raftkit("test", "--lf").stdout) == ["48"]


@pytest.mark.nightly
@pytest.mark.parametrize(("end", "code"), [(signal.SIGINT, 2), (signal.SIGKILL, -9)])
def test_a_save_restarts_a_run_and_no_process_is_left(tmp_path, end, code):
    raft = tmp_path / "raft.py"
    raft.write_text(HANGS)
    with closing(Watching(tmp_path, *TESTS, "-j", "2")) as watching:
        watching.until("  ... Passed")
        # The session looks for changed contents, too, and either it or the watcher may be the first to stop the run.
        save(raft, HANGS + "# again\n")
        assert "1 passed, 1 not run" in watching.until("  ... Passed")
        # Only the watcher stops it for a save of the same contents.
        save(raft, HANGS + "# again\n")
        assert "INTERRUPTED  1 passed, 1 not run" in watching.until("  ... Passed")
        others = children(watching.process.pid, recursive=True)
        assert len(others) >= 4  # the watcher, the session, a worker and its child
        os.kill(watching.process.pid, end)
        assert watching.process.wait() == code
        wait_until_ended(others)


@pytest.fixture
def saves(tmp_path: Path) -> Iterator[SavedFiles]:
    (tmp_path / "raft.py").write_text("1")
    with closing(SavedFiles(WatchedFiles(str(tmp_path / "raft.py"), TRUSTED))) as saves:
        assert saves.wait() == []
        yield saves


@pytest.mark.slow
def test_every_way_to_save_counts_and_other_files_do_not(tmp_path, saves):
    raft = tmp_path / "raft.py"
    for other in ("raft.log", "other.py", ".#raft.py", "raft.py~", ".raftkit/runs/x.py"):
        (tmp_path / other).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / other).write_text("from parts import log")
    (tmp_path / "raft.py~").replace(raft)
    assert saves.wait() == [str(raft)]
    for _ in range(2):  # the second time, it is a new folder with the old name
        (tmp_path / "parts").mkdir()
        (tmp_path / "parts/log.py").touch()
        assert saves.wait() == [str(tmp_path / "parts/log.py")]
        (tmp_path / "parts/log.py").unlink()
        (tmp_path / "parts").rmdir()
        assert saves.wait() == [str(tmp_path / "parts/log.py")]


@pytest.mark.slow
@pytest.mark.parametrize("events", ["polled", "none"])
def test_a_save_is_seen_without_an_event(tmp_path, monkeypatch, events):
    """watchfiles polls by itself on WSL, and then compares whole seconds. A network folder may send nothing."""
    monkeypatch.setenv("WATCHFILES_FORCE_POLLING", "1")
    monkeypatch.setenv("WATCHFILES_POLL_DELAY_MS", "300" if events == "polled" else "3600000")
    raft = tmp_path / "raft.py"
    raft.write_text("1")
    with closing(SavedFiles(WatchedFiles(str(tmp_path / "raft.py"), TRUSTED))) as saves:
        assert saves.wait() == []
        for text, seconds in (("saved", 2e9), ("formatted", 2e9 + 0.5), ("an older copy", 1e9)):
            (tmp_path / "next").write_text(text)
            os.utime(tmp_path / "next", (seconds, seconds))
            (tmp_path / "next").replace(raft)
            assert select.select([saves], [], [], 60)[0], text
            assert saves.wait() == [str(raft)]


def test_a_scan_leaves_out_venvs_and_hidden_folders(tmp_path):
    for name in ("go.mod", "raft/raft.go", ".git/a.go", "env/pyvenv.cfg", "env/a.go"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    folders, files = scan_folders(tmp_path, (".go", "go.mod"))
    assert set(folders) == {str(tmp_path), str(tmp_path / "raft")}
    assert set(files) == {str(tmp_path / "go.mod"), str(tmp_path / "raft/raft.go")}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "said"), [(["-s"], "does not work with -s"), (["2Z"], "no test or suite")]
)
def test_a_wrong_command_ends_at_once(capsys, arguments, said):
    assert run(["test", "--watch", *arguments]) == 4
    assert said in capsys.readouterr().err
