"""What each earlier release has stored is listed, shown, drawn and exported, whole.

v1 to v4 are commits with the number 0.1.0, and v5 to v12 are the releases 1.0.0 to 1.7.0. The ``make.sh`` of each says
what it has. ``test_stored_seeds.py`` tests the commands that would run these seeds again.
"""

import json
import re
import subprocess
from pathlib import Path

import pytest
from stored_labs import RELEASES, files_in, folder_of

from raftkit.cli.commands import run
from raftkit.support.exit_codes import Exit
from raftkit.trace import read_trace

LOST = "LeaderCompletenessViolated: the leader of term 2 lacks the committed entry at index 1"
PYTHON, GO = ".raftkit/runs/2*/TestPersist12C-1", ".raftkit/runs/2*/TestPersist12C-2"
GOTEST, SERVICE = "failed/TestPersist12C-1", "service/TestAppend3A-1"
PYTHON_PAUSE, GO_PAUSE = ".raftkit/runs/2*/TestCrashStorm-1", ".raftkit/runs/2*/TestLateMessagesStorm-1"
HARSH = "failed/TestManyElections2A-1"
APP, FINDING = ".raftkit/runs/2*-25596/TestPersist12C-1", "hunt/TestManyElections2A-5+harsh"
STRESS_FINDING = "fields/TestReElection2A-1+checked+vote_cleared"
TEST_FINDING = ".raftkit/runs/2*/TestInitialElection2A-1+checked+vote_cleared"
SAVES_FINDING = "saves/TestCrashAfterEachSnapshot-3867432"
PAUSE_AT_CRASH = "failed/TestCrashUnderLoad-1000000000002"
"""In 1.5.0, ``gotest --harsh`` paused goroutines only around crashes if the seed was as large as this one."""
DELAYED_CALL, CONDITION_CRASHES = "hunt/TestShares-90000004+held-calls", "failed/TestCrashUnderLoad-2"
LOST_SNAPSHOT = "saves/TestCrashAfterEachSnapshot-7790141"
SHRUNK = ".raftkit/runs/2*/TestDelays-2"

RESTARTED = "with a log that ends at index 0, but it had term 1 at index 1"
TWO_GOROUTINES = "two goroutines use rf.currentTerm at the same time"
SHOWN = {
    ("v2", "hunt/TestCalm-1"): [LOST],
    ("v3", ".raftkit/runs/2*/TestRestart-11"): [LOST, RESTARTED, "forgets_its_log.py:18", "self.log = Log()"],
    ("v3", ".raftkit/runs/2*/TestRestart-12"): [
        LOST,
        RESTARTED,
        "persistence.go:36",
        "if err := d.Decode(value)",
    ],
    ("v3", ".raftkit/runs/2*/TestAppends-15"): [
        "C0 read k0 = x0.0;x0.0;x0.1;x0.2;x0.3;",
        "NotLinearizable in the service",
        "on raftkit's Raft, the test fails in this way, too (the same seed)",
    ],
    ("v4", ".raftkit/runs/2*/TestInitialElection2A-11"): [
        TWO_GOROUTINES,
        "raft.go:92",
        "hold rf.mu at both places",
    ],
    ("v4", ".raftkit/runs/2*/TestBlackout-1"): [
        "without a sync of wal",
        "wal.py:54 in write_record",
        "With this change restored",
    ],
    ("v4", "storms/TestSwarm1-5"): [
        "lacks the committed entry at index 1",
        "servers: 7, snapshot_every: 10",
    ],
    ("v5", PYTHON_PAUSE): ["the leader of term 4 lacks the committed entry at index 1", "self.log = Log()"],
    ("v5", ".raftkit/runs/2*/TestAimedElections1-4"): [
        "whose log lacks index 6",
        "self.log = Log()",
        "links: in minority, machines: all restart",
    ],
    ("v5", ".raftkit/runs/2*/TestEachOperationDisk1-2"): [
        "voted twice in term 1",
        "without a sync of wal",
        "wal.py:54 in write_record",
    ],
    ("v5", "tries/TestPersist12C-1"): [
        "applied 12 at index 1, where 11 had been applied",
        "restarted at t=0.450s with 135 saved bytes",
        "persistence.go:29 in readPersist",
    ],
    ("v5", SERVICE): [
        "took effect more than once",
        "at indexes 47 and 48",
        "no rule of Raft was broken in this run",
    ],
    ("v6", PYTHON): ["lacks the committed entry at index 1", "self.log = Log()"],
    ("v6", GO): ["lacks the committed entry at index 1", "persistence.go:36 in readPersist"],
    ("v6", GOTEST): ["applied 12 at index 1, where 11 had been applied", "persistence.go:36 in readPersist"],
    ("v6", SERVICE): ["took effect", "47 and 48"],
    ("v7", PYTHON_PAUSE): ["term 2 has two leaders", "S0 was held for 624 ms"],
    ("v7", GO_PAUSE): ["index out of range", "S3 was held for 49.1 ms"],
    ("v7", HARSH): ["index out of range", "S4 was held for 418 ms"],
    ("v8", APP): ["acknowledged index 1 without saving its log", "node.py"],
    ("v8", FINDING): ["term 7 has two leaders", "S6 read currentTerm and role at line 78"],
    ("v8", PYTHON_PAUSE): [
        "term 2 has two leaders",
        "partitions and a slow thread. This can cost you points",
    ],
    ("v8", GOTEST): ["applied 12 at index 1, where 11 had been applied", "with a log that ends at index 0"],
    ("v9", "app/TestPersist12C-1"): ["acknowledged index 1 without saving its log", "node.py"],
    ("v9", FINDING): ["term 7 has two leaders", "S6 read currentTerm and role at line 78"],
    ("v9", GOTEST): ["applied 12 at index 1, where 11 had been applied", "with a log that ends at index 0"],
    ("v9", STRESS_FINDING): ["S2 forgot its vote within a term", "clears_its_vote.py:417 in _follow"],
    ("v9", TEST_FINDING): ["S0 forgot its vote within a term", "clears_its_vote.py:417 in _follow"],
    ("v10", FINDING): ["term 7 has two leaders", "S6 read currentTerm and role at line 78"],
    ("v10", STRESS_FINDING): ["S2 forgot its vote within a term", "clears_its_vote.py:417 in _follow"],
    ("v10", SAVES_FINDING): ["S2 left a gap", "S2 crashed after the save at persistence.go:11"],
    ("v10", PAUSE_AT_CRASH): ["index out of range", "S1 was held for 242 ms", "Meanwhile it was killed"],
    ("v11", DELAYED_CALL): ["index out of range", "before the arguments of a call were encoded"],
    ("v11", STRESS_FINDING): ["S2 forgot its vote within a term", "clears_its_vote.py:417 in _follow"],
    ("v11", LOST_SNAPSHOT): ["S0 left a gap", "its saved snapshot is missing"],
    ("v11", CONDITION_CRASHES): ["index out of range", "S1 was held for 122 ms", "Meanwhile it was killed"],
    ("v12", DELAYED_CALL): ["index out of range", "before an RPC's arguments were serialized"],
    ("v12", STRESS_FINDING): ["forgot its vote within a term", "clears_its_vote.py:417 in _follow"],
    ("v12", LOST_SNAPSHOT): ["left a gap", "its saved snapshot is missing"],
    ("v12", CONDITION_CRASHES): ["index out of range", "S1 was paused for 122 ms", "Meanwhile it was killed"],
    ("v12", SHRUNK): [
        "leads term 1 without the votes of a majority",
        "only S0 and S1 of 5 servers had voted",
    ],
}
"""What the release said about each failure."""


@pytest.mark.slow
@pytest.mark.parametrize("release", RELEASES)
def test_everything_opens_and_no_file_changes(lab, capsys, tmp_path):
    def opened(*arguments, code=0):
        ended = run([str(argument) for argument in arguments])
        output = capsys.readouterr()
        assert ended == code, output.err
        return output.out + output.err

    before = files_in(lab)
    assert "damaged" not in opened("runs")
    sessions = [file.parent for file in before if file.name == "run.json"]
    failures = [file.parent for file in before if file.name == "result.json"]
    assert sessions
    assert failures
    for session in sessions:
        assert "\nverdict  " in opened("runs", "show", session)
    for folder in failures:
        stored = json.loads((folder / "result.json").read_text())
        shown = opened("why", folder)
        assert stored["failure"]["kind"].replace("WrongStep", "") in shown
        assert f" --schedule={stored['recipe']['mode'].get('schedule', 1)}\n" in shown
        assert re.search(r"this needs raftkit .*1\.7\.0\n", shown)
        assert opened("logs", folder)
        assert opened("logs", folder, "--log-level", "DEBUG")
        if (folder / "trace.jsonl").exists():
            opened("timeline", folder, "-o", tmp_path / "page.html")
            assert json.loads(opened("export", "--chrome-trace", folder))["traceEvents"]
        else:
            assert "has no trace" in opened("timeline", folder, code=Exit.USAGE)
            assert "has no trace" in opened("export", "--shiviz", folder, code=Exit.USAGE)
    assert files_in(lab) == before


@pytest.mark.slow
@pytest.mark.parametrize(("release", "name"), SHOWN)
def test_a_failure_is_shown_and_drawn(lab, said, release, name):
    folder = str(folder_of(lab, name))
    told = " ".join(said("why", folder).split())
    assert [text for text in SHOWN[release, name] if text not in told] == []
    said("timeline", folder, "-o", "page.html")
    assert SHOWN[release, name][0] in (lab / "page.html").read_text()
    verdict = json.loads(Path(folder, "result.json").read_text())["verdict"]
    # A finding on fields is stored as a failure, but its test has passed.
    ending = "PASSED\n" if name in (STRESS_FINDING, TEST_FINDING) else f"{verdict.upper()}  "
    assert f"── {ending}" in said("logs", folder, "-c", "0")


@pytest.mark.parametrize(
    ("release", "name", "field", "file"),
    [
        ("v6", PYTHON, "voted_for", "reference.py"),
        ("v6", GO, "votedFor", "election.go"),
        ("v6", GOTEST, "votedFor", "election.go"),
        ("v7", HARSH, "role", "raft.go"),
    ],
)
def test_the_changes_of_a_field_are_listed(lab, said, name, field, file):
    assert f"{file}:" in said("why", str(folder_of(lab, name)), "--field", field)


@pytest.mark.parametrize(
    ("release", "name", "summary", "output"),
    [
        ("v3", "tries/TestPersist12C-1", "applied 12 at index 1, where 11 had been applied", "--- FAIL"),
        ("v4", "races/TestInitialElection2A-1", TWO_GOROUTINES, "WARNING: DATA RACE"),
        ("v4", "grades/evidence/bob/traces/TestPersist12C-1", "applied 12 at index 1", "--- FAIL"),
    ],
)
def test_a_failure_without_a_trace_shows_its_output(said, name, summary, output):
    assert summary in " ".join(said("why", name).split())
    assert output in said("logs", name)


@pytest.mark.slow
@pytest.mark.parametrize("release", ["v3"])
def test_the_page_has_the_states_of_the_servers(lab, said):
    folder = folder_of(lab, ".raftkit/runs/2*/TestRestart-11")
    said("timeline", str(folder), "-o", "page.html")
    with_states = (lab / "page.html").read_text()
    (folder / "trace.states").unlink()
    said("timeline", str(folder), "-o", "page.html")
    assert len((lab / "page.html").read_text()) < len(with_states)


# -- The first release


def test_past_runs_are_listed_newest_first(said):
    """With their verdicts, and the failure of each that comes first."""
    listed = said("runs", "list").splitlines()[1:]
    assert [re.split(r"  +", line)[2:] for line in listed] == [
        ["FAIL", "1/3", "3.7", "13", f"TestCalm-13: {LOST} (and 1 more)"],
        ["FAIL", "0/1", "1.3", "15", f"TestCalm-15: {LOST}"],
        ["FAIL", "0/1", "1.4", "14", f"TestCalm-14: {LOST}"],
    ]


def test_a_run_is_shown_with_its_failures(said):
    """With the evidence, the story and the command that were noted."""
    shown = said("runs", "show", "last")
    assert "verdict  FAIL  1 of 3 passed, 2 failed\n" in shown
    assert shown.count(f"    {LOST}\n") == 2
    assert "where      weather.yaml:36  TestStorm, step 4, t=1.57073s\n" in shown
    command = "raftkit test weather.yaml::TestStorm --impl forgets_its_log.py --seed 13 --schedule=1"
    assert f"repeat     {command}\n" in shown
    assert "t=1.550043s   S1 accepted 12 at index 1, term 2\n" in shown


def test_a_trace_is_read_as_columns(said):
    """Who led, and what was applied."""
    lines = said("logs", "last/TestStorm-13", "-c", "0", "-j", "LEAD,CMIT").splitlines()
    leaders = [line for line in lines if "◆" in line]
    assert leaders == ["  0.551357 LEAD  S1 ◆ leader T1", "  1.548299 LEAD  S1 ◆ leader T2"]
    applied = [line for line in lines if "applies" in line]
    assert applied == ["  0.889103 CMIT  S1 applies 1: 11", "  0.998305 CMIT  S0 applies 1: 11"]
    assert lines[-1] == f"  1.570730 ── FAILED  {LOST}"


def test_a_trace_is_drawn_and_exported(lab, said):
    """Each of its events finds its place."""
    folder = lab / ".raftkit/runs/last/TestStorm-13"
    events = list(read_trace(folder / "trace.jsonl"))
    sent = [event for event in events if type(event).__name__ == "RpcSent"]
    assert (len(events), len(sent)) == (332, 19)

    said("timeline", "last/TestStorm-13", "-o", "page.html")
    page = (lab / "page.html").read_text()
    assert LOST in page
    assert "--seed 13 --schedule=1" in page
    assert "this needs raftkit 1.0.0 to 1.7.0" in page
    chrome = json.loads(said("export", "--chrome-trace", "last/TestStorm-13"))["traceEvents"]
    assert sum(event.get("cat") == "request" and event["ph"] == "s" for event in chrome) == len(sent)
    duplicates = [event for event in events if type(event).__name__ == "RpcDuplicated"]
    assert sum(event.get("cat") == "duplicate" and event["ph"] == "s" for event in chrome) == len(duplicates)
    shiviz = said("export", "--shiviz", "last/TestStorm-13")
    assert len(re.findall(r"^S\d \{", shiviz, re.MULTILINE)) > len(sent)


def test_two_traces_are_compared(said):
    """The same is the same, and another seed is another run."""
    said("diff", "last/TestCalm-13", "last")
    assert said("diff", "last", "hunt/TestCalm-1", code=1).startswith("setting: seed 13, now 1\n")


def test_the_script_beside_a_failure_runs_its_command_where_it_ran(lab):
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
