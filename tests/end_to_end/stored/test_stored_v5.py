"""What release 1.0.0 (68350087) left is opened, repeated and continued: explained failures of ``gotest`` in Raft and
above it, storms, an aimed fault, a crash at an operation on files, and a class whose rubric names a solution.

``whole/`` has what the same commands wrote when they made all their runs.
"""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

pytestmark = pytest.mark.slow

Command = Callable[..., str]
STORM, AIMED = ".raftkit/runs/2*/TestCrashStorm-1", ".raftkit/runs/2*/TestAimedElections1-4"
EACH_OPERATION = ".raftkit/runs/2*/TestEachOperationDisk1-2"
GOTEST, SERVICE = "tries/TestPersist12C-1", "service/TestAppend3A-1"

SHOWN = {
    STORM: ["the leader of term 4 lacks the committed entry at index 1", "self.log = Log()"],
    AIMED: ["whose log lacks index 6", "self.log = Log()", "links: in minority, machines: all restart"],
    EACH_OPERATION: ["voted twice in term 1", "without a sync of wal", "wal.py:54 in write_record"],
    GOTEST: [
        "applied 12 at index 1, where 11 had been applied",
        "restarted at t=0.450s with 135 saved bytes",
        "persistence.go:29 in readPersist",
    ],
    SERVICE: ["took effect more than once", "at indexes 47 and 48", "no rule of Raft was broken in this run"],
}
"""What the release said about each failure."""


@pytest.fixture
def release() -> str:
    return "v5"


def folder_of(lab: Path, pattern: str) -> Path:
    (folder,) = lab.glob(pattern)
    return folder


def entries(journal: Path) -> list[dict[str, Any]]:
    return [json.loads(line) for line in journal.read_text().split("\n") if line]


def runs(journal: Path) -> list[tuple[str, int, str, int]]:
    """The virtual time, in nanoseconds, tells whether a seed gave the same run."""
    return sorted(
        (run["test"], run["seed"], run["verdict"], run.get("lab_ns", 0)) for run in entries(journal)
    )


@pytest.mark.parametrize("name", SHOWN, ids=lambda name: Path(name).name)
def test_a_failure_is_shown_and_drawn(lab: Path, said: Command, name: str) -> None:
    folder = str(folder_of(lab, name))
    told = " ".join(said("why", folder).split())
    assert [text for text in SHOWN[name] if text not in told] == []
    said("timeline", folder, "-o", "page.html")
    assert SHOWN[name][0] in (lab / "page.html").read_text()
    assert "── FAILED  " in said("logs", folder, "-c", "0")


@pytest.mark.parametrize(
    "name",
    [AIMED, *(name for name in (STORM, EACH_OPERATION))],
    ids=lambda name: Path(name).name,
)
def test_a_failure_is_repeated_byte_for_byte(lab: Path, said: Command, name: str) -> None:
    folder = folder_of(lab, name)
    assert "\nREPEATED  the same trace: " in said("replay", str(folder))
    assert (folder / "replay.jsonl").read_bytes() == (folder / "trace.jsonl").read_bytes()


def test_a_stress_of_storms_and_a_failing_disk_goes_on(lab: Path, raftkit: Command) -> None:
    before = (lab / "storms/journal.jsonl").read_text()
    assert len(runs(lab / "storms/journal.jsonl")) < len(runs(lab / "whole/storms.jsonl"))
    raftkit("stress", "--resume", "storms", "-j", "1")
    assert (lab / "storms/journal.jsonl").read_text().startswith(before)
    assert runs(lab / "storms/journal.jsonl") == runs(lab / "whole/storms.jsonl")


@pytest.mark.usefixtures("same_go")
def test_a_gotest_is_repeated_and_goes_on_with_more_seeds(lab: Path, raftkit: Command) -> None:
    assert "\nREPEATED  the same trace: " in raftkit("replay", GOTEST)
    before = (lab / "tries/journal.jsonl").read_text()
    told = raftkit("gotest", "--resume", "tries", "-n", "3", "-j", "1", code=1)
    assert "\nTestFailed at persistence_test.go:19" in told.partition("\n1 defect")[2]
    assert " runs, 3 failed  " in told
    assert (lab / "tries/journal.jsonl").read_text().startswith(before)
    assert runs(lab / "tries/journal.jsonl") == runs(lab / "whole/tries.jsonl")


@pytest.mark.usefixtures("same_go")
def test_a_failure_above_raft_is_repeated(raftkit: Command) -> None:
    assert "\nREPEATED  the same trace: " in raftkit("replay", SERVICE)


@pytest.mark.usefixtures("same_go")
@pytest.mark.sandbox
def test_a_grading_with_a_solution_goes_on(lab: Path, raftkit: Command) -> None:
    """The solution has all its runs, and the student has two of six."""
    before = (lab / "grades/journal.jsonl").read_text()
    assert not json.loads((lab / "grades/grades.json").read_text())["is_complete"]
    raftkit("grade", "class", "--rubric", "rubric.yaml", "--out", "grades", "-j", "1", "--resume")
    assert (lab / "grades/journal.jsonl").read_text().startswith(before)
    assert json.loads((lab / "grades/grades.json").read_text())["is_complete"]
    assert (lab / "grades/grades.csv").read_text() == (lab / "whole/grades.csv").read_text()
