"""Failures that raftkit left at format version 1 are listed, shown, repeated byte for byte, and made smaller."""

import json
import re
import subprocess
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

import pytest

from raftkit.trace import read_trace

Command = Callable[..., str]
LOST = "LeaderCompletenessViolated: the leader of term 2 lacks the committed entry at index 1"


def test_past_runs_are_listed_newest_first(said: Command) -> None:
    """With their verdicts, and the failure of each that comes first."""
    listed = said("runs", "list").splitlines()[1:]
    assert [re.split(r"  +", line)[2:] for line in listed] == [
        ["FAIL", "1/3", "3.7", "13", f"TestCalm-13: {LOST} (and 1 more)"],
        ["FAIL", "0/1", "1.3", "15", f"TestCalm-15: {LOST}"],
        ["FAIL", "0/1", "1.4", "14", f"TestCalm-14: {LOST}"],
    ]


def test_a_run_is_shown_with_its_failures(said: Command) -> None:
    """With the evidence, the story and the command that were noted."""
    shown = said("runs", "show", "last")
    assert "verdict  FAIL  1 of 3 passed\n" in shown
    assert shown.count(f"    {LOST}\n") == 2
    assert "where      weather.yaml:36  TestStorm, step 4, t=1.57073s\n" in shown
    command = "raftkit test weather.yaml::TestStorm --impl forgets_its_log.py --seed 13 --schedule=1"
    assert f"repeat     {command}\n" in shown  # the schedule that was then the only one
    assert "t=1.550043s   S1 accepted 12 at index 1, term 2\n" in shown


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        pytest.param("last/TestCalm-13", id="calm"),
        pytest.param("last/TestStorm-13", id="storm"),
        pytest.param("20261218T233320Z-14", id="race"),
        pytest.param("20261218T233324Z-15", id="apart"),
        pytest.param("hunt/TestStorm-1", id="stress"),
        pytest.param("grades/evidence/bob/traces/TestLeads-1", id="grade"),
    ],
)
def test_a_failure_is_repeated_byte_for_byte(lab: Path, said: Command, name: str) -> None:
    """Whatever has become the usual way to draw pauses and weather since."""
    told = said("replay", name)
    assert "\nREPEATED  the same trace: " in told
    assert "note: " not in told  # nothing is taken for changed
    (replayed,) = lab.rglob("replay.jsonl")
    trace = replayed.with_name("trace.jsonl").read_bytes()
    assert replayed.read_bytes() == trace
    assert (
        json.loads(replayed.with_name("result.json").read_bytes())["trace_digest"]
        == sha256(trace).hexdigest()
    )


def test_a_trace_is_read_as_columns(said: Command) -> None:
    """Who led, and what was applied."""
    lines = said("logs", "last/TestStorm-13", "-c", "0", "-j", "LEAD,CMIT").splitlines()
    leaders = [line for line in lines if "◆" in line]
    assert leaders == ["  0.551357 LEAD  S1 ◆ leader T1", "  1.548299 LEAD  S1 ◆ leader T2"]
    applied = [line for line in lines if "applies" in line]
    assert applied == ["  0.889103 CMIT  S1 applies 1: 11", "  0.998305 CMIT  S0 applies 1: 11"]
    assert lines[-1] == f"  1.570730 ── FAILED  {LOST}"


def test_a_trace_is_drawn_and_exported(lab: Path, said: Command) -> None:
    """Each of its events finds its place."""
    folder = lab / ".raftkit/runs/last/TestStorm-13"
    events = list(read_trace(folder / "trace.jsonl"))
    sent = [event for event in events if type(event).__name__ == "RpcSent"]
    assert (len(events), len(sent)) == (332, 19)

    said("timeline", "last/TestStorm-13", "-o", "page.html")
    page = (lab / "page.html").read_text()
    assert LOST in page
    assert "--seed 13 --schedule=1" in page
    chrome = json.loads(said("export", "--chrome-trace", "last/TestStorm-13"))["traceEvents"]
    assert sum(event.get("cat") == "request" and event["ph"] == "s" for event in chrome) == len(sent)
    duplicates = [event for event in events if type(event).__name__ == "RpcDuplicated"]
    assert sum(event.get("cat") == "duplicate" and event["ph"] == "s" for event in chrome) == len(duplicates)
    shiviz = said("export", "--shiviz", "last/TestStorm-13")
    assert len(re.findall(r"^S\d \{", shiviz, re.MULTILINE)) > len(sent)


def test_two_traces_are_compared(said: Command) -> None:
    """The same is the same, and another seed is another run."""
    said("diff", "last/TestCalm-13", "last")
    assert said("diff", "last", "hunt/TestCalm-1", code=1).startswith("setting: seed 13, now 1\n")


@pytest.mark.slow
def test_a_failure_is_made_smaller(lab: Path, raftkit: Command) -> None:
    """What is left fails in the same way: with the step at which it broke, and nothing else."""
    told = raftkit(
        "shrink", "grades/evidence/bob/traces/TestLeads-1", "--for", "10m", "-j", "1", "-o", "less.yaml"
    )
    assert "TestLeads, seed 1\n    ElectionSafetyViolated: term 1 has two leaders\n" in told
    assert "\nwritten   less.yaml\n" in told
    left = (lab / "less.yaml").read_text()
    assert left.startswith("# ElectionSafetyViolated: term 1 has two leaders\n")
    steps, _, _ = left.rpartition("\n#")  # the last line has the checksum
    assert steps.endswith("    steps:\n      - check_one_leader\n")


def test_the_script_beside_a_failure_runs_its_command_where_it_ran(lab: Path) -> None:
    """It finds the folder from anywhere."""
    (lab / "bin").mkdir()
    (lab / "bin/raftkit").write_text('#!/bin/sh\npwd -P; echo "$@"\n')
    (lab / "bin/raftkit").chmod(0o755)
    done = subprocess.run(
        [lab / ".raftkit/runs/20261218T233320Z-14-11651/TestCalm-14/repeat.sh", "-q"],
        cwd="/", env={"PATH": f"{lab}/bin:/usr/bin:/bin"}, capture_output=True, text=True, timeout=60, check=True,
    )  # fmt: skip
    command = "test weather.yaml::TestCalm --impl forgets_its_log.py --seed 14 --race -q"
    assert done.stdout == f"{lab.resolve()}\n{command}\n"


@pytest.mark.slow
def test_the_moment_of_an_old_failure_is_searched(said: Command) -> None:
    """By the schedule of that time."""
    told = said("replay", "last/TestCalm-13", "--when-decided", "-j", "1")
    assert "This failure does not depend on chance: 20 of 20 runs" in told
