"""``raftkit stress`` and ``raftkit bisect`` as commands, over the fake runner child."""

import json
import re
from pathlib import Path

import pytest
from stress_fakes import FAIL

from raftkit.sessions.batch.record.journal import Entry, read_journal

pytestmark = pytest.mark.slow


def lines(folder: Path) -> list[Entry]:
    return list(read_journal(folder / "journal.jsonl", Entry))


def test_a_clean_run_ends_with_a_bound_on_the_rate(lab, raftkit):
    lab()
    done = raftkit("stress", "2A.yaml", "-n", "20", "-j", "2", "-o", "out", "--json", "o.json")
    assert (done.returncode, done.stderr) == (0, "")
    assert "\nfor each test, the failure rate is below 14%, with 95% confidence" in done.stdout
    assert "PASS  40 runs  raft.py" in done.stdout
    assert len(lines(Path("out"))) == 40
    report = json.loads(Path("o.json").read_text())
    assert (report["all"]["runs"], report["all"]["failed"], report["verdict"]) == (40, 0, "passed")
    assert sorted(path.name for path in Path("out").iterdir()) == [
        ".lock",
        "journal.jsonl",
        "run.json",
        "stress.json",
    ]


def test_failures_are_grouped_and_kept_and_repeatable(lab, raftkit):
    lab(
        "if 'First' in request.test and request.seed % 2:",
        f"    {FAIL}",
        "if request.seed == 8:",
        "    os._exit(3)",
    )
    done = raftkit("stress", "2A.yaml", "--seeds", "1..10", "-j", "2", "-o", "out", "--json", "o.json")
    assert done.returncode == 1
    for rate in ("20 runs, 7 failed", "TestFirst2A +10 +6 .* 60%", "TestSecond2A +10 +1 .* 10%"):
        assert re.search(rate, done.stdout)
    report = json.loads(Path("o.json").read_text())
    assert report["not_judged"] == []
    assert [(group["kind"], group["count"]) for group in report["groups"]] == [
        ("Broken", 5),
        ("ProcessDied", 2),
    ]
    assert re.search(r"raftkit test 2A\.yaml::TestFirst2A --impl raft\.py --seed [13579]\n", done.stdout)
    kept = sorted(path.name for path in Path("out").glob("Test*"))
    assert len(kept) == 5  # three of the one kind, both of the other
    case = Path("out") / next(name for name in kept if "First" in name and name != "TestFirst2A-8")
    assert {path.name for path in case.iterdir()} == {"trace.jsonl", "result.json", "repeat.sh", "suite.yaml"}


def test_what_is_inconclusive_is_counted_apart(lab, raftkit):
    lab("return {'verdict': Verdict.VACUOUS} if request.seed % 2 else None")
    done = raftkit("stress", "2A.yaml", "-n", "2", "-j", "1", "-o", "out")
    assert done.returncode == 3
    assert "vacuous: no check failed, but the situation under test never occurred" in done.stdout
    assert "INCONCLUSIVE" in done.stdout


def test_what_cannot_be_plugged_in_is_refused(lab, raftkit):
    folder = lab()
    (folder / "raft.py").write_text("nothing = 0\n")
    done = raftkit("stress", "2A.yaml", "-n", "2", "-o", "out")
    assert done.returncode == 4
    assert done.stderr.startswith("ContractError: no class here has the lab's methods")


def test_bisect_says_what_was_fixed_and_what_broke(lab, raftkit):
    lab("if request.seed % 2 and request.conditions.network_salt % 2 == 0:", f"    {FAIL}")
    lab("if request.seed == 4 and 'Second' in request.test:", f"    {FAIL}", file="new.py")
    done = raftkit(
        *("bisect", "raft.py", "new.py", "2A.yaml", "--seeds", "1..10", "--neighbourhood", "4"),
        "--json",
        "o.json",
    )
    assert (done.returncode, done.stderr) == (0, "")
    report = json.loads(Path("o.json").read_text())
    first, second = report["tests"]
    assert [case["seed"] for case in first["fixed"]] == [1, 3, 5, 7, 9]
    assert [case["seed"] for case in second["broke"]] == [4]
    assert [(near["old"]["failed"], near["old"]["of"], near["new"]["failed"]) for near in report["neighbourhood"]] == [
        (10, 20, 0), (10, 20, 0),
    ]  # fmt: skip
    assert "fixed  TestFirst2A 1,3,5,7,9" in done.stdout
    assert "BETTER" in done.stdout


def test_bisect_ends_with_1_when_something_broke(lab, raftkit):
    lab()
    lab("if request.seed % 2:", f"    {FAIL}", file="new.py")
    done = raftkit("bisect", "raft.py", "new.py", "2A.yaml", "--seeds", "1..20", "-j", "1")
    assert done.returncode == 1
    assert "WORSE" in done.stdout


def test_the_first_and_the_last_line_say_that_the_reference_is_tested(lab, raftkit, monkeypatch):
    """Who forgets --impl in a folder without a Raft learns it before thousands of runs."""
    lab()
    Path("raft.py").unlink()
    monkeypatch.delenv("RAFTKIT_CHILD_MODULE")
    said = raftkit("stress", "2A.yaml", "-n", "1", "-j", "1").stdout.strip().splitlines()
    assert said[0].startswith("raftkit: the reference, not your code   ")
    assert "  the reference, not your code  " in said[-1]
