"""What commit 23021c73 left is opened, repeated and continued under its own schedule, 2.

``whole/`` has what the same commands wrote when they were not interrupted.
"""

import json
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

import pytest

Command = Callable[..., str]
LOST = "LeaderCompletenessViolated: the leader of term 2 lacks the committed entry at index 1"


@pytest.fixture
def release() -> str:
    return "v2"


def test_a_run_is_shown_with_the_command_that_repeats_it(said: Command) -> None:
    """The command names the schedule, which was the default then."""
    shown = said("runs", "show", "last")
    assert "verdict  FAIL  1 of 3 passed\n" in shown
    assert "raftkit test weather.yaml::TestStorm --impl forgets_its_log.py --seed 13 --schedule=2\n" in shown
    assert said("logs", "last/TestCalm-13", "-c", "0").splitlines()[-1].endswith(f"FAILED  {LOST}")


@pytest.mark.slow
@pytest.mark.parametrize("name", ["last/TestCalm-13", "last/TestStorm-13", "hunt/TestCalm-1"])
def test_a_failure_is_repeated_byte_for_byte(lab: Path, said: Command, name: str) -> None:
    """Nothing is reported as changed."""
    told = said("replay", name)
    assert "\nREPEATED  the same trace: " in told
    assert "note: " not in told
    (replayed,) = lab.rglob("replay.jsonl")
    assert replayed.read_bytes() == replayed.with_name("trace.jsonl").read_bytes()


@pytest.mark.slow
def test_a_stress_run_goes_on(lab: Path, raftkit: Command) -> None:
    """The new runs have the traces that the release gave them."""
    before = (lab / "hunt/journal.jsonl").read_text()
    done = [json.loads(line) for line in before.split("\n") if line]
    told = raftkit("stress", "--resume", "hunt", "--keep", "all", "-j", "1", code=1)

    assert f"3 tests, seeds 1..4, 1 at a time, {len(done)} runs done already\n" in told
    assert (lab / "hunt/journal.jsonl").read_text().startswith(before)
    no_trace = {f"hunt/{run['test']}-{run['seed']}/trace.jsonl" for run in done if "folder" not in run}
    whole = (line.split() for line in (lab / "whole/traces.sha256").read_text().splitlines())
    assert {
        str(trace.relative_to(lab)): sha256(trace.read_bytes()).hexdigest()
        for trace in lab.glob("hunt/*/trace.jsonl")
    } == {name: digest for digest, name in whole if name not in no_trace}


@pytest.mark.slow
def test_a_search_goes_on(lab: Path, raftkit: Command) -> None:
    """It finds its journal, and adds the runs that are missing."""
    (journal,) = lab.glob(".raftkit/explore/*.jsonl")
    whole = (lab / "whole/explore.jsonl").read_text()
    assert 0 < len(journal.read_text()) < len(whole)
    told = raftkit(
        "explore", "2A", "--impl", "reference.py", "--servers", "2", "--only", "cut", "-j", "1", "--resume"
    )
    assert "none of these 15 runs failed" in told
    assert sorted(journal.read_text().split("\n")) == sorted(whole.split("\n"))


@pytest.mark.slow
def test_a_grading_goes_on_with_its_roster_and_decisions(lab: Path, raftkit: Command) -> None:
    """Runs of an older raftkit are made again, so that one class is judged by one set of checks."""
    assert not json.loads((lab / "grades/grades.json").read_text())["is_complete"]
    told = raftkit(
        "grade", "class", "--rubric", "rubric.yaml", "--out", "grades", "--trust", "-j", "1", "--resume"
    )
    assert "decided: 3 points less: copied a part\n" in told
    assert json.loads((lab / "grades/grades.json").read_text())["is_complete"]
    assert (lab / "grades/grades.csv").read_text() == (lab / "whole/grades.csv").read_text()
