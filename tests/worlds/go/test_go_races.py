"""``raftkit test --race`` on Go labs: races of the kinds that students write are reported, and nothing else."""

import json
import re
from dataclasses import replace
from pathlib import Path
from shutil import which

import pytest
from editions import edition_2026
from go_runs import Run
from raftkit_command import run_raftkit
from variants import LAB, RAFT, REPLICATION, edited, needs_go

from raftkit.model import USUAL_MODE, Verdict

pytestmark = [
    pytest.mark.slow,
    pytest.mark.same_path,
    needs_go,
    pytest.mark.skipif(not (which("gcc") or which("clang")), reason="no C compiler here"),
]
RACE = replace(USUAL_MODE, race=True)
LOCKED = "\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n"
SHARES_ITS_LOG = (
    "log.go",
    "append([]Entry{}, l.Entries[first-l.Base:last+1-l.Base]...)",
    "l.Entries[first-l.Base : last+1-l.Base]",
)


@pytest.mark.nightly
def test_a_getter_without_the_lock_is_reported_and_a_seed_repeats_that(tmp_path: Path, run: Run) -> None:
    """The driver's lock comes between every save and the next GetState. It must not order them."""
    lab = edited(
        tmp_path, (RAFT, f"{LOCKED}\treturn rf.currentTerm, rf.role", "\treturn rf.currentTerm, rf.role")
    )
    first, again = (run(lab, "TestInitialElection2A", mode=RACE) for _ in range(2))
    assert first.failure is not None
    assert (first.verdict, first.failure.kind) == (Verdict.FAILED, "DataRace")
    assert (
        "writes it, holding rf.mu; raft.go:91 `return rf.currentTerm, rf.role == leader`"
        in first.failure.observed
    )
    assert (first.failure, first.trace_digest) == (again.failure, again.trace_digest)
    assert run(lab, "TestInitialElection2A").verdict is Verdict.PASSED


@pytest.mark.nightly
def test_a_log_that_a_message_shares_is_reported(tmp_path: Path, run: Run) -> None:
    """The read is in gob, most of which is not watched."""
    failure = run(edited(tmp_path, SHARES_ITS_LOG), "TestRejoin2B", mode=RACE).failure
    assert failure is not None
    assert "use l.Entries at" in failure.summary
    assert failure.advice.startswith("give the message its own copy")


def test_a_seed_finds_the_same_race_in_every_folder(tmp_path: Path, run: Run) -> None:
    """The length of a lab's path moves the addresses in its program. Many goroutines read these entries."""
    found = set()
    for length in (1, 10, 20, 30, 40):
        result = run(edited(tmp_path / ("x" * length), SHARES_ITS_LOG), "TestRejoin2B", mode=RACE)
        assert result.failure is not None
        assert result.failure.kind == "DataRace", result.failure
        later, earlier = re.findall(r"by goroutine (\d+)", result.failure.details)
        found.add((later, earlier, result.trace_digest))
    assert len(found) == 1


@pytest.mark.nightly
@pytest.mark.parametrize("test", ["TestConcurrentStarts2B", "TestPersist22C", "TestSnapshotInstallCrash2D"])
def test_a_sound_lab_and_the_driver_have_no_race(test: str, run: Run) -> None:
    assert run(LAB, test, mode=RACE).verdict is Verdict.PASSED


@pytest.mark.nightly
def test_another_failure_still_gets_its_line(tmp_path: Path) -> None:
    """The instrumented run has no detector, and must have the same trace."""
    lab = edited(
        tmp_path,
        (REPLICATION, "\t\tif rf.isMajority(count) {", "\t\tif count == 2 && rf.log.at(n+9).Term > 0 {"),
    )
    run_raftkit(
        "test",
        "TestBasicAgree2B",
        "--impl",
        str(lab),
        "--race",
        "--json",
        "report.json",
        cwd=tmp_path,
        timeout=300,
    )
    (test,) = json.loads((tmp_path / "report.json").read_text())["tests"]
    assert (test["failure"]["kind"], test["failure"]["code"]["function"]) == ("Panic", "at")


@pytest.mark.nightly
def test_servers_of_2026_may_each_write_a_variable_of_the_package(tmp_path: Path, run: Run) -> None:
    """Each is a process of its own in that edition's tests."""
    lab = edition_2026(tmp_path)
    file = lab / "src" / "raft1" / "raft.go"
    locked = "\t\trf.mu.Lock()\n\t\tnow := time.Now()\n"
    assert locked in file.read_text()
    file.write_text(file.read_text().replace(locked, f"{locked}\t\tticks++\n") + "\nvar ticks int\n")
    assert run(lab, "TestInitialElection2A", mode=RACE).verdict is Verdict.PASSED
