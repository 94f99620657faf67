"""What the releases since 1.1.0 left is opened and continued.

The failures of v6 (1.1.0, e9c85381) have the histories of fields, and above Raft the call that has failed. Those of v7
(1.2.0, 7ac66ea7) need a pause at a slow place, and its ``gotest --harsh`` has inconclusive runs. v8 (1.3.0, c3310c45)
has an app, a hunt with a finding, the lists of ``--last-failed``, what a defect needs, and a decision about a grade.
v9 (1.4.0, 9ad7921b) adds findings on fields, of ``stress`` and of ``test``.
v10 (1.5.0, 899d7988) adds a finding from the crashes after saves, and a failure that needs a pause at a crash.
v11 (1.6.0, cd20ad14) adds runs with ``--condition``, structured log records, and apps with TCP and XML-RPC.
v12 (1.7.0, 2b5bb052) has the same, and adds what ``test_stored_v12.py`` tests.
``whole/`` has what the same commands wrote when they made all their runs, and the digests of runs under the release's
schedule, for ``repeatability/test_seeds_of_releases.py``.
"""

import json
from collections.abc import Callable
from pathlib import Path

import pytest
from test_stored_v5 import entries, folder_of, runs

Command = Callable[..., str]
SCHEDULES = {"v6": 3, "v7": 4, "v8": 5, "v9": 6, "v10": 7, "v11": 8, "v12": 9}
PYTHON, GO = ".raftkit/runs/2*/TestPersist12C-1", ".raftkit/runs/2*/TestPersist12C-2"
GOTEST, SERVICE = "failed/TestPersist12C-1", "service/TestAppend3A-1"
PYTHON_PAUSE, GO_PAUSE = ".raftkit/runs/2*/TestCrashStorm-1", ".raftkit/runs/2*/TestLateMessagesStorm-1"
HARSH = "failed/TestManyElections2A-1"
APP, FINDING = ".raftkit/runs/2*-25596/TestPersist12C-1", "hunt/TestManyElections2A-5+harsh"
STRESS_FINDING = "fields/TestReElection2A-1+checked+vote_cleared"
TEST_FINDING = ".raftkit/runs/2*/TestInitialElection2A-1+checked+vote_cleared"
SAVES_FINDING = "saves/TestCrashAfterEachSnapshot-3867432"
PAUSE_AT_CRASH = "failed/TestCrashUnderLoad-1000000000002"
"""Under schedule 7, ``gotest --harsh`` holds goroutines only around crashes if the seed is as large as this one."""
DELAYED_CALL, CONDITION_CRASHES = "hunt/TestShares-90000004+held-calls", "failed/TestCrashUnderLoad-2"
LOST_SNAPSHOT = "saves/TestCrashAfterEachSnapshot-7790141"
SHRUNK = ".raftkit/runs/2*/TestDelays-2"

SHOWN = {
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
@pytest.mark.parametrize(("release", "name"), SHOWN)
def test_a_failure_is_shown_and_drawn(lab: Path, said: Command, release: str, name: str) -> None:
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
def test_the_changes_of_a_field_are_listed(
    lab: Path, said: Command, name: str, field: str, file: str
) -> None:
    assert f"{file}:" in said("why", str(folder_of(lab, name)), "--field", field)


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize(("command", "name"), [("stress", "storms"), ("chaos", "drawn"), ("gotest", "tries")])
@pytest.mark.parametrize("release", SCHEDULES)
def test_an_interrupted_batch_goes_on(
    lab: Path, raftkit: Command, command: str, name: str, release: str
) -> None:
    journal, whole = lab / name / "journal.jsonl", runs(lab / f"whole/{name}.jsonl")
    before = journal.read_text()
    assert len(runs(journal)) < len(whole)
    is_corrected = (release, command) == ("v7", "gotest")
    if is_corrected:  # the --harsh of 1.2.0 has excused a test that also fails without pauses
        left = {(test, seed) for test, seed, *_ in set(whole) - set(runs(journal)) if test == "TestLate2A"}
        whole = [(test, seed, "failed" if (test, seed) in left else was, ns) for test, seed, was, ns in whole]
    raftkit(command, "--resume", name, "-j", "1", code=int(is_corrected))
    assert journal.read_text().startswith(before)
    assert runs(journal) == whole
    if release in (
        "v10",
        "v11",
        "v12",
    ):  # their hunts have every kind of further run that their schedules know
        assert further_runs(journal) == further_runs(lab / f"whole/{name}.jsonl")


def further_runs(journal: Path) -> dict[tuple[str, int], list[dict[str, object]]]:
    """Return the further runs that have followed each run of a batch, without the time that they took."""
    return {
        (run["test"], run["seed"]): [check | {"wall_seconds": 0} for check in run.get("checks", [])]
        for run in entries(journal)
    }


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.sandbox
@pytest.mark.parametrize("release", SCHEDULES)
def test_an_interrupted_grading_goes_on(lab: Path, raftkit: Command, release: str) -> None:
    before = (lab / "grades/journal.jsonl").read_text()
    assert not json.loads((lab / "grades/grades.json").read_text())["is_complete"]
    raftkit("grade", "class", "--rubric", "rubric.yaml", "--out", "grades", "-j", "1", "--resume")
    assert (lab / "grades/journal.jsonl").read_text().startswith(before)
    gradebook = json.loads((lab / "grades/grades.json").read_text())
    assert (gradebook["is_complete"], gradebook["schedule"]) == (True, SCHEDULES[release])
    assert (lab / "grades/grades.csv").read_text() == (lab / "whole/grades.csv").read_text()


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize(("command", "test"), [("test", "TestCrashStorm"), ("gotest", "TestPersist12C")])
@pytest.mark.parametrize("release", ["v8"])
def test_the_last_failed_tests_are_repeated(lab: Path, raftkit: Command, command: str, test: str) -> None:
    before = set(lab.glob(".raftkit/runs/2*/*/result.json"))
    raftkit(command, "--last-failed", "-j", "1", code=1)
    made = set(lab.glob(".raftkit/runs/2*/*/result.json")) - before
    assert [each.parent.name for each in made] == [f"{test}-1"]


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize("release", ["v8", "v9", "v10"])
def test_a_hunt_keeps_its_finding(raftkit: Command) -> None:
    screen = raftkit("gotest", "--resume", "hunt", "-j", "1")
    assert "term 7 has two leaders" in screen
    assert "10 runs, 1 finding" in screen


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize("release", ["v10"])
def test_the_crashes_of_a_hunt_stay_in_their_batch_and_on_the_list(lab: Path, raftkit: Command) -> None:
    assert "10 runs, 1 finding" in raftkit("gotest", "--resume", "saves", "-j", "1")
    for test, seed in (("TestCrashUnderLoad", 1000000000002), ("TestCrashAfterEachSnapshot", 3867432)):
        raftkit("gotest", test, "--last-failed", "--impl", "torn", "-j", "1", "--json", "again.json", code=1)
        repeated = json.loads((lab / "again.json").read_text())["tests"]
        assert [(run["id"], run["seed"]) for run in repeated] == [(test, seed)]


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize("release", ["v11", "v12"])
def test_a_condition_stays_in_its_batch_and_on_the_list(lab: Path, raftkit: Command) -> None:
    assert "10 runs, 1 finding" in raftkit("gotest", "--resume", "hunt", "-j", "1")
    for test, impl, seed in (("TestShares", "shares", 90000004), ("TestCrashUnderLoad", "torn", 2)):
        raftkit("gotest", test, "--last-failed", "--impl", impl, "-j", "1", "--json", "again.json", code=1)
        repeated = json.loads((lab / "again.json").read_text())["tests"]
        assert [(run["id"], run["seed"]) for run in repeated] == [(test, seed)]


@pytest.mark.slow
@pytest.mark.parametrize("release", ["v9"])
def test_a_finding_on_fields_stays_in_its_batch_and_on_the_list(raftkit: Command) -> None:
    assert "10 runs, 1 finding" in raftkit("stress", "--resume", "fields", "-j", "1")
    screen = raftkit(
        "test", "--last-failed", "--impl", "clears_its_vote.py", "--fail-on-remarks", "-j", "1", code=1
    )
    assert "forgot its vote within a term" in screen
