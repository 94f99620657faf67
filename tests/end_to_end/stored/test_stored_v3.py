"""What commit 9e15d63c left is opened, repeated and continued: watched failures, a service's, a ``gotest`` and an audit.

``whole/`` has what the same commands wrote when they were not interrupted.
"""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

Command = Callable[..., str]
LOST = "LeaderCompletenessViolated: the leader of term 2 lacks the committed entry at index 1"
PYTHON, GO, SERVICE = "TestRestart-11", "TestRestart-12", "TestAppends-15"


@pytest.fixture
def release() -> str:
    return "v3"


def failure(lab: Path, name: str) -> Path:
    (folder,) = lab.glob(f".raftkit/runs/2*/{name}")
    return folder


def entries(journal: Path) -> list[dict[str, Any]]:
    return [json.loads(line) for line in journal.read_text().split("\n") if line]


def words(text: str) -> str:
    """Without the line breaks of a layout."""
    return " ".join(text.split())


def test_all_runs_are_listed(said: Command) -> None:
    listed = said("runs", "list").splitlines()[1:]
    for name, line in zip((SERVICE, GO, PYTHON), listed, strict=True):
        assert {"FAIL", "0/1", f"{name}:"} <= set(line.split())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "place", "source"),
    [
        (PYTHON, "forgets_its_log.py:18", "self.log = Log()"),
        (GO, "persistence.go:36", "if err := d.Decode(value); err != nil {"),
    ],
    ids=["python", "go"],
)
def test_a_watched_failure_keeps_its_cause_and_its_line(
    lab: Path, said: Command, name: str, place: str, source: str
) -> None:
    """In the terminal and on the page, which also reads the servers' fields."""
    folder = failure(lab, name)
    told = words(said("why", str(folder)))
    said("timeline", str(folder), "-o", "page.html")
    page = (lab / "page.html").read_text()
    for text in (LOST, "with a log that ends at index 0, but it had term 1 at index 1", place, source):
        assert text in told
        assert text in page
    (folder / "trace.states").unlink()
    said("timeline", str(folder), "-o", "page.html")
    assert len((lab / "page.html").read_text()) < len(page)


@pytest.mark.slow
def test_a_failure_of_a_service_keeps_its_blame(lab: Path, said: Command) -> None:
    told = words(said("why", str(failure(lab, SERVICE))))
    assert "NotLinearizable in the service: C0 read k0 = x0.0;x0.0;x0.1;x0.2;x0.3;" in told
    assert "on raftkit's Raft, the test fails in this way, too (the same seed)" in told
    assert "FAILED  NotLinearizable" in said("logs", str(failure(lab, SERVICE)), "-c", "0")


@pytest.mark.slow
@pytest.mark.parametrize("name", [PYTHON, GO, SERVICE])
def test_a_failure_is_repeated_byte_for_byte(
    lab: Path, raftkit: Command, request: pytest.FixtureRequest, name: str
) -> None:
    """Nothing is reported as changed."""
    if name == GO:
        request.getfixturevalue("same_go")
    folder = failure(lab, name)
    told = raftkit("replay", str(folder))
    assert "\nREPEATED  the same trace: " in told
    assert "note: " not in told
    assert (folder / "replay.jsonl").read_bytes() == (folder / "trace.jsonl").read_bytes()


@pytest.mark.slow
def test_a_failure_of_gotest_is_shown(said: Command) -> None:
    for command in ("why", "logs"):
        assert "applied 12 at index 1, where 11 had been applied" in words(
            said(command, "tries/TestPersist12C-1")
        )


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
def test_a_gotest_goes_on(lab: Path, raftkit: Command) -> None:
    """Each seed gives the run that the release gave it, and old and new failures are one group."""
    before = (lab / "tries/journal.jsonl").read_text()
    told = raftkit("gotest", "--resume", "tries", "-j", "1", "--json", "tries.json", code=1)

    assert "\nTestFailed at persistence_test.go:19" in told.partition("\n1 defect")[2]
    assert f"runs, {len(entries(lab / 'whole/tries.jsonl')) // 2} failed  " in told
    assert (lab / "tries/journal.jsonl").read_text().startswith(before)
    now, whole = (
        [
            [run["result"][field] for field in ("id", "seed", "verdict", "lab_ns", "rpcs", "bytes")]
            for run in entries(lab / journal)
        ]
        for journal in ("tries/journal.jsonl", "whole/tries.jsonl")
    )
    assert sorted(now) == sorted(whole)
    assert len(json.loads((lab / "tries.json").read_text())["tests"]) == len(whole) == 12
    assert "\nREPEATED  the same output: " in raftkit("replay", "tries/TestPersist12C-1")


@pytest.mark.slow
@pytest.mark.sandbox
def test_a_grading_goes_on_with_its_audit(lab: Path, raftkit: Command) -> None:
    """Two students have claims, of which some are accepted and some wait for the audit; the third has no run yet."""
    assert not json.loads((lab / "grades/grades.json").read_text())["is_complete"]
    told = raftkit(
        "grade",
        "class",
        "--rubric",
        "rubric.yaml",
        "--out",
        "grades",
        "--audit",
        "50%",
        "-j",
        "1",
        "--resume",
    )
    assert "the audit confirmed all sampled passes" in told
    assert json.loads((lab / "grades/grades.json").read_text())["is_complete"]
    assert (lab / "grades/grades.csv").read_text() == (lab / "whole/grades.csv").read_text()
