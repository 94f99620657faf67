"""What raftkit left unfinished at format version 1 goes on as it began: what is added is what that version would have added.

``whole/`` has what the same commands came to there when nobody interrupted them: digests of all traces, and the grades.
"""

import json
import re
import shlex
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path
from typing import Any

import pytest
from typer.main import get_command

from raftkit import __version__
from raftkit.cli import app
from raftkit.model import Verdict
from raftkit.runs.batch.plan.spec import load_spec
from raftkit.runs.batch.record.journal import Entry
from raftkit.runs.batch.record.run_folder import repeat_run

Command = Callable[..., str]


def lines(journal: Path) -> list[str]:
    return journal.read_text().strip("\n").split("\n")


def digests(folder: Path) -> dict[str, str]:
    """SHA-256 of each trace in a run's folder, by its name as ``whole/traces.sha256`` has it."""
    return {
        f"{folder.name}/{trace.parent.name}/trace.jsonl": sha256(trace.read_bytes()).hexdigest()
        for trace in folder.glob("*/trace.jsonl")
    }


def whole(lab: Path, begins: str) -> dict[str, str]:
    """The digests that version 1 came to."""
    listed = (line.split() for line in (lab / "whole/traces.sha256").read_text().splitlines())
    return {name: digest for digest, name in listed if name.startswith(begins)}


@pytest.mark.slow
def test_a_stress_run_goes_on(lab: Path, raftkit: Command) -> None:
    """Three of twelve runs are done, and two left their traces."""
    before = lines(lab / "hunt/journal.jsonl")
    assert len(before) == 3
    told = raftkit("stress", "--resume", "hunt", "--keep", "all", "-j", "1", "--json", "hunt.json", code=1)

    assert "3 tests, seeds 1..4, 1 at a time, 3 runs done already\n" in told
    assert lines(lab / "hunt/journal.jsonl")[:3] == before
    expected = whole(lab, "hunt/")
    del expected["hunt/TestRain-1/trace.jsonl"]  # it had passed, and left nothing
    assert digests(lab / "hunt") == expected
    report = json.loads((lab / "hunt.json").read_text())
    assert report["raftkit"] == json.loads((lab / "hunt/run.json").read_text())["raftkit"] == __version__
    assert [(test["test"], test["runs"], test["failed"]) for test in report["tests"]] == [
        ("TestCalm", 4, 4),
        ("TestRain", 4, 0),
        ("TestStorm", 4, 4),
    ]
    assert [(group["kind"], group["count"]) for group in report["groups"]] == [
        ("LeaderCompletenessViolated", 8)
    ]


@pytest.mark.slow
def test_a_chaos_run_goes_on(lab: Path, raftkit: Command) -> None:
    """Its seeds draw the scenarios that they drew."""
    told = raftkit("chaos", "--resume", "drawn", "--keep", "all", "-j", "1")
    assert "TestChaos, seeds 1..3, 1 at a time, 1 run done already\n" in told
    expected = whole(lab, "drawn/")
    del expected["drawn/TestChaos-1/trace.jsonl"]
    assert digests(lab / "drawn") == expected


def test_the_command_that_repeats_a_run_of_chaos_is_understood(lab: Path) -> None:
    """It names the schedule, as that is no longer the usual one."""
    asked = load_spec(lab / "drawn")
    _, name, *arguments = shlex.split(
        repeat_run(asked, Entry(test=asked.tests[0].name, seed=1, verdict=Verdict.FAILED))
    )
    chaos: Any = get_command(app).commands[name]  # type: ignore[attr-defined]
    assert chaos.make_context(name, arguments).params["schedule"] == 1


@pytest.mark.slow
def test_a_grading_goes_on(lab: Path, raftkit: Command) -> None:
    """What was judged under an older schedule may be judged again; everybody gets the same points."""
    told = raftkit(
        "grade", "class", "--rubric", "rubric.yaml", "--out", "grades", "--trust", "-j", "1", "--resume"
    )
    assert "4 submissions, 48 runs, " in told
    assert "bob                           15 of 20  small 15/20  6 × ElectionSafetyViolated\n" in told
    assert (lab / "grades/grades.csv").read_text() == (lab / "whole/grades.csv").read_text()
    book = json.loads((lab / "grades/grades.json").read_text())
    assert book["is_complete"]
    assert {student["student"]: student["points"] for student in book["students"]} == {
        "ada": 20, "bob": 15, "carol": 5, "dan": 0,
    }  # fmt: skip


@pytest.mark.slow
def test_a_shrunk_suite_fails_as_it_did(lab: Path, raftkit: Command) -> None:
    """With the seed and the weather that belong to it; its comment has the command."""
    command = re.search(r"^#   raftkit (test .*)$", (lab / "small.yaml").read_text(), re.MULTILINE)
    assert command
    told = raftkit(*command[1].split(), "--trace", "small", code=1)
    assert "ElectedWithoutMajority: S2 leads term 1 without the votes of a majority\n" in told
    trace = (lab / "small/TestDelays-1.jsonl").read_bytes()
    assert whole(lab, "small/") == {"small/TestDelays-1.jsonl": sha256(trace).hexdigest()}
