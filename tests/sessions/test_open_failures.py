"""When a failure or a finding enters the record, and when it leaves."""

import json
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from raftkit.errors import NothingToRepeat
from raftkit.model import SECOND, DiskModel, Limits, OracleSet, RunMode, Verdict
from raftkit.sessions.open_failures import FailedRuns, Outcomes, find_repeats, open_entries, remember

FILE = Path(".raftkit/last-failed-test.json")
EDITED = {"files": {"raft.py": "new"}}
RACE, CHECKED, LAB = RunMode(race=True), RunMode(checks_rules=True), RunMode(oracles=OracleSet.LAB)
VERDICTS = {
    "+": Verdict.PASSED,
    "-": Verdict.FAILED,
    "?": Verdict.ERROR,
    "s": Verdict.NOT_APPLICABLE,
    "c": Verdict.NOT_RUN,
    "t": Verdict.TIMED_OUT,
    "f": Verdict.PASSED,
}


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path(".raftkit/runs").mkdir(parents=True)


def command(runs: str, warn=pytest.fail, lacks_checks=False, **settings) -> None:
    """``A1-`` is a failure of test A with seed 1. ``t`` crosses the total limit, and ``f`` has a finding."""
    usual = {
        "named": "raft.py",
        "spec": "/lab/raft.py",
        "files": {"raft.py": "old"},
        "limits": Limits(),
        "mode": RunMode(),
        "whole": runs,
        "tests": sorted({run[0] for run in runs.split()}),
    }
    own = FailedRuns(**usual | settings)
    outcomes = Outcomes(own, open_entries("test"))
    outcomes.lacks_checks = lacks_checks
    for test, seed, end in runs.split():
        outcomes.add(test, int(seed), VERDICTS[end], is_over_total_limit=end == "t")
        if end == "f":
            outcomes.add_finding(test, int(seed), replace(own.mode, checks_rules=True))
    remember("test", outcomes, warn)


def still_open() -> str:
    return " ".join(sorted(f"{test}{seed}" for entry in open_entries("test") for test, seed in entry.runs))


@pytest.mark.parametrize(
    ("first", "then", "settings", "left"),
    [
        pytest.param("A1- B1-", "A1+", {}, "B1", id="the-same-run-passes"),
        pytest.param("A1-", "A1-", {}, "A1", id="it-fails-again"),
        pytest.param("A1-", "A2+ B1+", {}, "A1", id="other-runs-pass"),
        pytest.param("A1-", "A2-", {}, "A1 A2", id="another-seed-fails"),
        pytest.param("A1-", "A1c B1c", {}, "A1", id="cancelled"),
        pytest.param("A1-", "A1+", {"mode": RACE}, "A1", id="another-mode"),
        pytest.param("A1-", "A1+", {"spec": "/lab/other.py"}, "A1", id="another-raft"),
        pytest.param("A1-", "A1+", {"limits": Limits(test_ns=200 * SECOND)}, "A1", id="higher-limit"),
        pytest.param("A1-", "A1+", {"limits": Limits(test_ns=SECOND)}, "", id="lower-limit"),
        pytest.param("A1-", "A1+", {"limits": Limits(total_ns=900 * SECOND)}, "", id="idle-total-limit"),
        pytest.param("A1-", "A2+", {"files": {"kv.py": "new"}}, "A1", id="other-files-are-no-edit"),
        pytest.param("A1- B1-", "A2+", EDITED, "B1", id="edit-and-as-many-seeds"),
        pytest.param("A1- A2+", "A3+", EDITED, "A1", id="edit-and-fewer-seeds"),
        pytest.param("A1- A2+", "A1+", EDITED | {"mode": RACE}, "", id="edit-and-more-options"),
        pytest.param("A1-", "A1+ A2+", EDITED | {"mode": LAB}, "A1", id="edit-and-fewer-oracles"),
        pytest.param("A1-", "A1+ A2+", EDITED | {"mode": RunMode(calm=True)}, "A1", id="edit-and-calm"),
        pytest.param("A1-", "A1+", EDITED | {"mode": RunMode(disk=DiskModel.KILL)}, "A1", id="milder-disk"),
        pytest.param("A1-", "A1+", EDITED | {"mode": RunMode(holds_calls=False)}, "A1", id="no-held-calls"),
        pytest.param("A1-", "A1+", EDITED | {"mode": RunMode(replace_persister=True)}, "A1", id="persister"),
        pytest.param("A1-", "A2s", EDITED, "A1", id="edit-and-a-skip"),
        pytest.param("A1-", "A2?", EDITED, "A1 A2", id="edit-and-an-error"),
        pytest.param("A1+ B1t", "B1+", {}, "A1 B1", id="total-limit-needs-all-tests"),
        pytest.param("A1+ B1t", "A1+ B1+", {}, "", id="total-limit-is-kept"),
        pytest.param(
            "A1t", "A1+", {"limits": Limits(total_ns=900 * SECOND)}, "A1", id="total-limit-is-raised"
        ),
        pytest.param(
            "A1t", "A1+", EDITED | {"limits": Limits(total_ns=900 * SECOND)}, "", id="edit-and-raised"
        ),
        pytest.param("A1f", "A1f", {"mode": RACE}, "A1 A1", id="finding-in-another-mode"),
        pytest.param("A1f", "A1+", EDITED, "A1", id="finding-is-not-checked"),
        pytest.param("A1f", "A1+", {"mode": CHECKED}, "", id="finding-is-gone"),
        pytest.param("A1f", "A1+", {"mode": CHECKED, "lacks_checks": True}, "A1", id="checks-are-cut-short"),
        pytest.param("A1f B1f", "A1f B1+", {"mode": CHECKED}, "A1 B1", id="finding-is-reported-once"),
        pytest.param("A1f A2+", "A3+", EDITED | {"mode": CHECKED}, "A1", id="rare-finding-and-fewer-seeds"),
        pytest.param("A1f A2+", "A3+ A4+", EDITED | {"mode": CHECKED}, "", id="rare-finding-and-as-many"),
        pytest.param("A1f A2+", "A3f", EDITED, "A1 A3", id="rare-finding-and-a-common-one"),
        pytest.param("A1f", "A2f", {}, "A1 A2", id="another-finding"),
        pytest.param("A1f B1f", "A2f", EDITED, "A2 B1", id="edit-and-another-finding"),
    ],
)
def test_what_a_later_command_leaves(first, then, settings, left):
    command(first)
    command(then, **settings)
    assert still_open() == left


@pytest.mark.parametrize("settings", [{"mode": RACE}, {"check_determinism": True}])
def test_a_run_that_checks_less_closes_nothing_even_after_an_edit(settings):
    command("A1-", **settings)
    command("A1+ A2+", **EDITED)
    assert still_open() == "A1"


def test_a_seed_that_fails_again_stays_as_rare_as_it_was():
    command("A1- A2+ B1+ B2+")
    command("A1-")
    command("A3+", **EDITED)
    assert [(each.runs, each.whole) for each in find_repeats("test")] == [({("A", 1)}, "A1- A2+ B1+ B2+")]


@pytest.mark.parametrize("larger", ["A1- A2+", "A1- B1+"])
def test_a_larger_command_becomes_the_whole_run(larger):
    command("A1-")
    command(larger)
    assert [each.whole for each in find_repeats("test")] == [larger]


def test_a_failure_in_the_repeat_of_a_finding_is_a_failure():
    command("A1f")
    command("A1-", mode=CHECKED, **EDITED)
    assert [each.is_finding for each in open_entries("test")] == [False]


@pytest.mark.parametrize("is_finding", [False, True])
def test_in_gotest_a_run_that_fails_again_stays_what_it_was(is_finding):
    command("A1f" if is_finding else "A1-", mode=CHECKED)
    entries = open_entries("test")
    outcomes = Outcomes(entries[0].with_runs(()), entries)
    outcomes.add("A", 1, Verdict.FAILED)
    assert [each.is_finding for each in outcomes.applied_to(entries, findings_fail=True)] == [is_finding]


def test_a_finding_that_is_repeated_stays_as_rare_as_it_was():
    command("A1f A2+")
    command("A1f", mode=CHECKED)
    command("A3+", mode=CHECKED, **EDITED)
    assert still_open() == "A1"


def test_a_finding_replaces_no_failure():
    command("A1-", mode=CHECKED)
    command("A2f", **EDITED)
    assert still_open() == "A1 A2"


def test_the_newest_failures_are_repeated_first_and_findings_last():
    command("A1-")
    command("B2-", mode=RACE)
    command("C3- D3f")
    assert [each.failed for each in find_repeats("test")] == [{"A": [1], "C": [3]}, {"B": [2]}, {"D": [3]}]


def test_a_folder_below_keeps_the_list_above_it_up_to_date(monkeypatch):
    command("A1- B1-")
    Path("below/.raftkit/runs").mkdir(parents=True)
    monkeypatch.chdir("below")
    command("A1+ B1-")
    command("C1-", spec="/other/raft.py")
    monkeypatch.chdir("..")
    assert still_open() == "B1"


def test_the_list_of_release_1_3_0_opens_and_is_continued():
    stored = {
        "named": "raft.py",
        "spec": "/lab/raft.py",
        "limits": {"test_ns": 120 * SECOND},
        "mode": {"schedule": 5},
        "whole": "raftkit test --impl raft.py",
        "tests": ["A", "B"],
        "failed": {"A": [1], "B": [1, 2]},
        "started_in": str(Path.cwd()),
    }
    FILE.write_text(json.dumps(stored))
    command("A1+", mode=RunMode(schedule=5))
    (left,) = find_repeats("test")
    assert (left.failed, left.mode.schedule, left.whole) == ({"B": [1, 2]}, 5, stored["whole"])


def test_a_damaged_list_is_replaced_with_one_warning():
    FILE.write_text("[]")
    command("A1+", warn=(warnings := []).append)
    command("A1-")
    assert (len(warnings), still_open()) == (1, "A1")


@pytest.mark.slow
def test_any_damage_gives_a_list_or_a_refusal():
    command("A1- B1t A2f")
    whole, refused = FILE.read_bytes(), 0
    for random in map(Random, range(300)):
        at = random.randrange(len(whole))
        FILE.write_bytes(
            whole[:at] + random.randbytes(random.randrange(2)) + whole[at + random.randrange(30) :]
        )
        try:
            assert find_repeats("test")
        except NothingToRepeat:
            refused += 1
    assert 0 < refused < 300
