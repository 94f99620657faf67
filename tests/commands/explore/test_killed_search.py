"""``raftkit explore`` is killed in the middle: nothing is left behind, and ``--resume`` comes to the same end."""

import os
import signal
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest
from runner_children import runner_children
from waiting import children, is_alive, wait_for

from raftkit.cli.commands import run
from raftkit.commands.shrink.candidate_check import TreeRunner
from raftkit.model import Verdict

pytestmark = pytest.mark.slow

SEARCH = ["explore", "2A", "--servers", "2", "--only", "lost,late", "--impl", "reference", "-j", "1"]


@pytest.mark.nightly
def test_nothing_is_left_and_the_search_goes_on(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """First a worker is killed, which is no fault of the implementation; then the search itself."""
    monkeypatch.chdir(tmp_path)
    scratch = tmp_path / "scratch"
    scratch.mkdir()

    def runs() -> int:
        journals = tmp_path.glob(".raftkit/explore/*.jsonl")
        return sum(file.read_bytes().count(b"\n{") for file in journals)

    search = subprocess.Popen(
        [sys.executable, "-m", "raftkit", *SEARCH], env={**os.environ, "TMPDIR": str(scratch)}
    )
    wait_for(lambda: runs() > 2)
    (folder,) = scratch.iterdir()
    os.kill(runner_children(search.pid)[0], signal.SIGKILL)
    wait_for(lambda: runs() > 6)
    left = children(search.pid)
    search.kill()
    search.wait()
    wait_for(lambda: not any(map(is_alive, left)) and not folder.exists())
    assert run([*SEARCH, "--resume"]) == 0
    assert f"none of these {runs()} runs failed" in capsys.readouterr().out  # each was made once


@pytest.mark.nightly
@pytest.mark.parametrize("lost", [1, 2], ids=["while-timeouts-are-measured", "in-the-search"])
def test_a_worker_that_dies_before_its_first_event_changes_nothing(
    tmp_path, monkeypatch, capsys, lost
) -> None:
    """Its trace is empty, so the faults that could be added to that run are not known yet."""
    monkeypatch.chdir(tmp_path)
    assert run(SEARCH) == 0
    undisturbed = capsys.readouterr().out.partition("none of these ")[2].split()[0]
    usual, traced = TreeRunner.run, []

    def die_once(self, tree, request):
        result = usual(self, tree, request)
        traced.extend([request] if request.trace_file else [])
        if not request.trace_file or len(traced) != lost:
            return result
        Path(request.trace_file).write_bytes(b"")
        return replace(result, verdict=Verdict.ERROR, trace_digest="")

    monkeypatch.setattr(TreeRunner, "run", die_once)
    assert run(SEARCH) == 0
    assert f"none of these {undisturbed} runs failed" in capsys.readouterr().out
