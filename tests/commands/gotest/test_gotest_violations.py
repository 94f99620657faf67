"""A lab's own tests show what no message does: a wrong step in the fields, and what a killed Raft applies."""

import json
import shutil
from pathlib import Path

import pytest
from packages import LAB, needs_go, results
from raftkit_command import run_raftkit

from raftkit.model import SECOND
from raftkit.trace import read_trace

pytestmark = [needs_go, pytest.mark.slow, pytest.mark.same_path]

CHECKED = ("kvraft", "--oracles", "all", "--seed", "1", "-j", "1")


def edit(lab, name, old, new):
    file = lab / "src" / name
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new, 1))


def marked_line(failure):
    code = failure["code"]
    return next(each["text"] for each in code["lines"] if each["line"] == code["line"]).strip()


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    """Only in a group of five, a new leader clears its vote."""
    folder = shutil.copytree(LAB, tmp_path_factory.mktemp("steps") / "lab")
    shutil.copytree(Path(__file__).with_name("steps_lab"), folder, dirs_exist_ok=True)
    edit(folder, "labrpc/server.go", " && method[:dot] == s.name", "")
    edit(
        folder,
        "raft/election.go",
        "rf.role = leader",
        "rf.role = leader\nif len(rf.peers) == 5 {\nrf.votedFor = -1\nrf.persist()\n}",
    )
    return folder


@pytest.fixture(scope="module")
def checked(lab):
    return results(lab, *CHECKED, "-o", "checked")


@pytest.mark.nightly
def test_a_step_of_one_group_below_a_service_gets_its_line(lab, checked):
    failure = checked["TestBothGroups3A"]["failure"]
    assert (failure["kind"], failure["explanation"]["cause"]) == ("WrongStep", "vote_cleared")
    assert marked_line(failure) == "rf.votedFor = -1"
    assert "Put(" in failure["where"]["step"]
    assert "\nREPEATED" in run_raftkit("replay", "checked", cwd=lab, timeout=600).stdout


@pytest.mark.parametrize("test", ["TestSmallGroup3A", "TestLateGroup3A"])
def test_a_sound_group_passes_and_so_does_one_beyond_the_limit(checked, test):
    assert (checked[test]["verdict"], checked[test].get("warnings", [])) == ("passed", [])


@pytest.mark.nightly
def test_what_a_killed_raft_applies_to_its_successors_log_is_the_cause(tmp_path):
    lab = shutil.copytree(LAB, tmp_path / "lab")
    edit(lab, "raft/service_test.go", "s.apply(message.", "s.cfg.services[s.server].apply(message.")
    edit(lab, "raft/service_test.go", "old != nil && !cfg.snapshots", "old != nil && false")  # as in 2025
    edit(lab, "raft/service_test.go", "applied index %d after", "apply out of order %d after")
    edit(
        lab,
        "raft/raft.go",
        "for _, message := range",
        "time.Sleep(50 * time.Millisecond)\nfor _, message := range",
    )
    failure = results(lab, "TestFigure82C", "--seed", "1", "-j", "1")["TestFigure82C"]["failure"]
    assert (failure["explanation"]["cause"], marked_line(failure)) == (
        "applied_after_kill",
        "applyCh <- message",
    )


def test_the_trace_of_a_finding_ends_soon_after_its_step(tmp_path):
    lab = shutil.copytree(LAB, tmp_path / "lab")
    edit(lab, "raft/election.go", "rf.role = leader", "rf.role = leader\nrf.votedFor = -1\nrf.persist()")

    def seconds_after_step(folder):
        failure = json.loads((folder / "result.json").read_text())["failure"]
        assert marked_line(failure) == "rf.votedFor = -1"
        *_, last = read_trace(folder / "trace.jsonl")
        return (last.at_ns - failure["evidence"]["rule_broken_ns"]) / SECOND

    test = ("gotest", "TestReElection2A", "--seed", "1", "--calm")
    run_raftkit(*test, "-n", "10", "-j", "2", "-o", "hunt", cwd=lab)
    (finding,) = lab.glob("hunt/TestReElection2A-*+vote_cleared")
    assert seconds_after_step(finding) < 1.1
    assert "\nREPEATED" in run_raftkit("replay", "hunt", cwd=lab).stdout
    assert "The recording ends at" in run_raftkit("why", "hunt", "--field", "votedFor", cwd=lab).stdout


@pytest.mark.nightly
def test_a_step_without_evidence_fails_no_checked_run_and_stays_open(tmp_path):
    lab = shutil.copytree(LAB, tmp_path / "lab")
    lowers_term = "rf.currentTerm--\nrf.persist()\nrf.currentTerm++\nrf.persist()"
    edit(lab, "raft/election.go", "rf.role = leader", f"rf.role = leader\n{lowers_term}")

    def ending(*options):
        done = run_raftkit("gotest", *options, "-j", "1", "--json", "r.json", cwd=lab, timeout=600)
        report = json.loads((lab / "r.json").read_text())
        return done.returncode, report["counts"]["failed"], [each["confirmed"] for each in report["findings"]]

    checked = ("TestInitialElection2A", "--oracles", "all", "--seed", "1")
    assert ending(*checked) == (0, 0, [False])
    assert ending("--last-failed") == (0, 0, [False])
    assert ending("--last-failed") == (0, 0, [False])
    assert ending(*checked, "--fail-on-warnings") == (1, 0, [False])
