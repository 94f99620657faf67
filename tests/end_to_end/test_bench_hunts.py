"""The comparison of hunts counts CPU time without builds, and dates the first mistake."""

import importlib
import json
import subprocess
import sys
from pathlib import Path

import pytest

BENCH = Path(__file__).parents[2] / "bench"
REPORT = {
    "counts": {"passed": 2, "failed": 1, "inconclusive": 0},
    "groups": [{"kind": "TestFailed", "place": "config.go:539", "summary": "no agreement", "count": 1}],
    "findings": [
        {
            "headline": "an old term",
            "count": 2,
            "failure": {"kind": "WrongStep", "code": {"file": "a.go", "line": 7}},
        }
    ],
}
BUILDS_AND_HUNTS = """#!{python}
import json, pathlib, subprocess, sys, time
if "-o" in sys.argv:
    subprocess.run([{go!r}, "-c", "import time\\nwhile time.process_time() < 0.6: pass\\ntime.sleep(0.5)"])
    folder = pathlib.Path(sys.argv[sys.argv.index("-o") + 1])
    folder.mkdir()
    (folder / "journal.jsonl").write_text('{{"seed": 1, "verdict": "passed"}}')
    try:
        while True:
            pass
    except KeyboardInterrupt:
        pathlib.Path(sys.argv[-1]).write_text(json.dumps({report}))
        print(time.process_time())
"""


@pytest.fixture
def hunts(monkeypatch):
    monkeypatch.syspath_prepend(BENCH)
    return importlib.import_module("hunts")


def test_a_lab_has_its_listed_tests_or_the_default(hunts, tmp_path):
    for name in ("plain", "service"):
        (tmp_path / name).mkdir()
    (tmp_path / "tests.txt").write_text("service Snapshot src/kvraft\n")
    assert hunts.labs_in(tmp_path, "Churn") == [
        hunts.Lab(tmp_path / "plain", "Churn"),
        hunts.Lab(tmp_path / "service", "Snapshot", "src/kvraft"),
    ]
    with pytest.raises(SystemExit, match="plain has no tests"):
        hunts.labs_in(tmp_path, None)


def test_the_first_mistake_has_the_time_of_its_line(hunts):
    moment = importlib.import_module("hunt_recording").Moment
    entries = [
        {"seed": 1, "verdict": "passed", "checks": [{"rules": 16}]},
        {"seed": 1, "verdict": "not_applicable", "broke": {"kind": "Inconclusive"}},
        {"seed": 2, "verdict": "passed", "checks": [{"wrong_steps": [{"kind": "WrongStep"}]}]},
    ]
    lines = [b"\n" + json.dumps(entry).encode() for entry in entries]
    journal = b"".join(lines)
    heading = b"raftkit: raft/   1 test\nwarning: it is slow\n"
    screen = heading + b"TestFailed at config.go:539: no agreement\n"
    moments = [
        moment(1.0, len(heading), len(lines[0] + lines[1])),
        moment(2.0, len(heading), len(journal)),
        moment(3.0, len(screen), len(journal)),
    ]
    outcome = hunts.outcome_of(REPORT, journal, screen, moments)
    assert (outcome.seeds, outcome.runs, outcome.first_stored, outcome.first_shown) == (2, 3, 2.0, 3.0)
    assert [(finding.kind, finding.place, finding.count) for finding in outcome.findings] == [
        ("WrongStep", "a.go:7", 2)
    ]
    assert hunts.outcome_of(REPORT, lines[0], heading, moments).first_mistake is None


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="only on Linux does a link give a process its name")
def test_a_hunt_gets_its_time_beside_the_build_and_is_made_once(tmp_path):
    (tmp_path / "labs/one").mkdir(parents=True)
    go = tmp_path / "go"
    go.symlink_to(Path(sys.executable).resolve())
    fake = tmp_path / "raftkit"
    fake.write_text(BUILDS_AND_HUNTS.format(python=sys.executable, go=str(go), report=REPORT))
    fake.chmod(0o755)
    command = [
        sys.executable,
        BENCH / "hunts.py",
        "labs",
        "a=./raftkit",
        "-o",
        "out",
        "--run",
        "X",
        "--cpu",
        "0.4",
    ]
    first = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    stored = tmp_path / "out/a/one"
    measurement = (stored / "measurement.json").read_text()
    assert json.loads(measurement)["recording"]["build_seconds"] >= 0.55
    assert float((stored / "screen.txt").read_text()) >= 0.3

    fake.write_text("#!/bin/sh\nexit 1\n")
    second = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    assert second.stdout == first.stdout
    assert (stored / "measurement.json").read_text() == measurement
