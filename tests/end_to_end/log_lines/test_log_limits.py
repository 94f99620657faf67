"""Log lines count towards no limit that decides what is learned, recorded or checked."""

from pathlib import Path

import pytest
from harmless_edits import ROOT

from raftkit.model import SCHEDULE, Limits, RunMode
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir

pytestmark = pytest.mark.slow

RAFT = (ROOT / "bench/ordinary_raft.py").read_text()
TICK = "                now = time.monotonic()\n"


def edited(source: str, old: str, new: str) -> str:
    assert old in source
    return source.replace(old, new, 1)


def with_prints(source: str, lines: int) -> str:
    """Return a Raft that prints so many lines at each tick of its timer."""
    return edited(source, TICK, f"{TICK}                for number in range({lines}): print(number)\n")


def request_for(folder: Path, source: str, test: str, schedule: int = SCHEDULE) -> RunRequest:
    folder.mkdir(exist_ok=True)
    (folder / "raft.py").write_text(source)
    return RunRequest(
        suite=str(suites_dir() / f"{test[-2:]}.yaml"),
        test=test,
        implementation=str(folder / "raft.py"),
        seed=1,
        limits=Limits(),
        mode=RunMode(schedule=schedule),
    )


@pytest.mark.parametrize(("schedule", "kind"), [(SCHEDULE, "CommittedWithoutMajority"), (8, None)])
def test_prints_do_not_end_the_run_that_learns_names(tmp_path: Path, schedule: int, kind: str | None) -> None:
    """Under schedule 8 they still do: a recorded run must repeat with the names that it had."""
    source = RAFT.replace("Success", "Outcome")
    source = edited(source, "if count > len(self.peers) // 2 and", "if count >= 2 and")
    request = request_for(tmp_path, with_prints(source, 100), "TestUnreliableAgree2C", schedule)
    result = run_and_explain(request)
    if kind is None:
        assert result.not_judged
    else:
        assert (result.failure.kind, result.not_judged) == (kind, ())
