"""What a test costs, counted and not timed: events, and calls of Python functions. No machine or load changes them.

python tests/end_to_end/cost/counting.py stores today's counts; test_cost.py holds the next changes against them.
"""

import gc
import json
import subprocess
import sys
from pathlib import Path
from types import FrameType
from typing import NamedTuple

from raftkit.model import Limits
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain

ROOT = Path(__file__).parents[3]
STORED = Path(__file__).with_name("counts.json")
TESTS = {"TestPersist22C": "2C", "TestUnreliableAgree2C": "2C", "TestSnapshotInit2D": "2D"}
"""Elections and restarts; many entries at a time; snapshots."""


class Counts(NamedTuple):
    """Of one run with seed 1 on the reference."""

    events: int
    calls: int


def count(test: str) -> Counts:
    """Run a test twice, and count the second time: the first fills what a process keeps."""
    request = RunRequest(
        suite=str(ROOT / "suites" / f"{TESTS[test]}.yaml"),
        test=test,
        implementation=str(ROOT / "impls/reference"),
        seed=1,
        limits=Limits(),
    )
    run_and_explain(request)
    calls = 0

    def on_call(frame: FrameType, event: str, argument: object) -> None:
        nonlocal calls
        calls += event == "call"

    gc.collect()
    gc.disable()
    before = sys.getprofile()
    sys.setprofile(on_call)
    try:
        result = run_and_explain(request)
    finally:
        sys.setprofile(before)
        gc.enable()
    return Counts(result.events, calls)


def stored() -> dict[str, Counts]:
    """The counts that are stored, by test."""
    return {test: Counts(*counts) for test, counts in json.loads(STORED.read_text()).items()}


def count_afresh(test: str) -> Counts:
    """Count in a new process: what earlier tests have left in this one costs calls, too."""
    command = [sys.executable, __file__, test]
    done = subprocess.run(command, capture_output=True, text=True, check=True, timeout=120)
    return Counts(*json.loads(done.stdout))


if __name__ == "__main__":
    if sys.argv[1:]:
        print(json.dumps(count(sys.argv[1])))
    else:
        found = {test: count_afresh(test) for test in TESTS}
        STORED.write_text(json.dumps(found, indent=2) + "\n")
        for name, each in found.items():
            print(f"{name}: {each.events:,} events, {each.calls:,} calls")
