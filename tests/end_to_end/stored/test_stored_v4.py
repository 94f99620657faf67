"""What commit bc144d1a left is opened, repeated and continued: races, a drawn storm, a lost write, and a class that
the course's tests grade.

``whole/`` has what the same commands wrote when they were not interrupted.
"""

import json
import re
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from raftkit_command import run_raftkit

Command = Callable[..., str]
RACE, LOST_WRITE = ".raftkit/runs/2*/TestInitialElection2A-11", ".raftkit/runs/2*/TestBlackout-1"
STORM, GOTEST = "storms/TestSwarm1-5", "races/TestInitialElection2A-1"
GRADED = "grades/evidence/bob/traces/TestPersist12C-1"
TWO_GOROUTINES = "two goroutines use rf.currentTerm at the same time"


@pytest.fixture
def release() -> str:
    return "v4"


@pytest.fixture
def race_detector(same_go: None) -> None:
    if not shutil.which("cc"):
        pytest.skip("Go's race detector needs a C compiler")


def folder_of(lab: Path, pattern: str) -> Path:
    (folder,) = lab.glob(pattern)
    return folder


def words(text: str) -> str:
    """Without the line breaks of a layout."""
    return " ".join(text.split())


def runs(journal: Path) -> list[tuple[Any, ...]]:
    """What each seed gave. Of several races in a run, Go's detector does not always report the same."""
    lines = [json.loads(line) for line in journal.read_text().split("\n") if line]
    return sorted(
        (run["seed"], run["verdict"], run["lab_ns"], run.get("broke", {}).get("kind")) for run in lines
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "texts"),
    [
        (RACE, [TWO_GOROUTINES, "raft.go:92", "hold rf.mu at both places"]),
        (LOST_WRITE, ["without a sync of wal", "wal.py:54 in write_record", "With this change restored"]),
        (
            STORM,
            ["lacks the committed entry at index 1", "self.log = Log()", "servers: 7, snapshot_every: 10"],
        ),
    ],
    ids=["race", "lost write", "storm"],
)
def test_a_failure_with_a_trace_is_shown(lab: Path, said: Command, name: str, texts: list[str]) -> None:
    folder = str(folder_of(lab, name))
    told = words(said("why", folder))
    assert [text for text in texts if text not in told] == []
    said("timeline", folder, "-o", "page.html")
    assert texts[0] in (lab / "page.html").read_text()
    assert "── FAILED  " in said("logs", folder, "-c", "0").splitlines()[-1]


@pytest.mark.parametrize(
    ("name", "summary", "output"),
    [
        (GOTEST, TWO_GOROUTINES, "WARNING: DATA RACE"),
        (GRADED, "applied 12 at index 1, where 11 had been applied", "--- FAIL: TestPersist12C"),
    ],
    ids=["gotest", "graded"],
)
def test_a_failure_of_the_courses_test_is_shown(said: Command, name: str, summary: str, output: str) -> None:
    assert summary in words(said("why", name))
    assert output in said("logs", name)


@pytest.mark.slow
@pytest.mark.usefixtures("race_detector")
def test_a_race_is_repeated_up_to_the_detectors_report(lab: Path) -> None:
    """Go's detector may name either of two fields that race in the same step."""
    folder = folder_of(lab, RACE)
    run_raftkit("replay", str(folder), timeout=600)
    before, now = (
        re.sub(r"(?m)two goroutines use rf\.(currentTerm|role) .*$", "a race", (folder / name).read_text())
        for name in ("trace.jsonl", "replay.jsonl")
    )
    assert "a race" in now
    assert now == before


@pytest.mark.slow
@pytest.mark.parametrize("name", [LOST_WRITE, STORM], ids=["lost write", "storm"])
def test_a_failure_is_repeated_byte_for_byte(lab: Path, raftkit: Command, name: str) -> None:
    folder = folder_of(lab, name)
    told = raftkit("replay", str(folder))
    assert "\nREPEATED  the same trace: " in told
    changed = "note: swarm.yaml has changed since the failure: raftkit uses the saved copy"
    assert [line for line in told.splitlines() if "note: " in line] == [changed] * (name == STORM)
    assert (folder / "replay.jsonl").read_bytes() == (folder / "trace.jsonl").read_bytes()


@pytest.mark.slow
def test_a_stress_of_drawn_storms_goes_on(lab: Path, raftkit: Command) -> None:
    """Each seed draws the storm that the release drew."""
    before = (lab / "storms/journal.jsonl").read_text()
    assert len(runs(lab / "storms/journal.jsonl")) < 4
    raftkit("stress", "--resume", "storms", "-j", "1", code=1)
    assert (lab / "storms/journal.jsonl").read_text().startswith(before)
    assert runs(lab / "storms/journal.jsonl") == runs(lab / "whole/storms.jsonl")


@pytest.mark.slow
@pytest.mark.usefixtures("race_detector")
def test_a_gotest_with_races_goes_on(lab: Path, raftkit: Command) -> None:
    assert len(runs(lab / "races/journal.jsonl")) < 4
    raftkit("gotest", "--resume", "races", "-j", "1", code=1)
    assert runs(lab / "races/journal.jsonl") == runs(lab / "whole/races.jsonl")


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.sandbox
def test_a_grading_by_the_courses_tests_goes_on(lab: Path, raftkit: Command) -> None:
    """One student has most of his runs, with a failure; the other has none."""
    before = (lab / "grades/journal.jsonl").read_text()
    assert not json.loads((lab / "grades/grades.json").read_text())["is_complete"]
    assert "\nREPEATED  the same output: " in raftkit("replay", GRADED)
    raftkit("grade", "class", "--rubric", "rubric.yaml", "--out", "grades", "-j", "1", "--resume")
    assert (lab / "grades/journal.jsonl").read_text().startswith(before)
    assert json.loads((lab / "grades/grades.json").read_text())["is_complete"]
    assert (lab / "grades/grades.csv").read_text() == (lab / "whole/grades.csv").read_text()
