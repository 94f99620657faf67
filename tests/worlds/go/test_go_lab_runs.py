"""Our Go lab passes, one seed is one run, and what a lab prints and writes stays where it belongs."""

import hashlib
import json
import os
from dataclasses import replace
from pathlib import Path

import pytest
from go_runs import Run
from variants import LAB, LIMITS, NEWER_LAB, RAFT, TICKER, Variant, copy_lab, make_variant, needs_go

from raftkit.cluster.network import Network
from raftkit.errors import ContractError
from raftkit.model import USUAL_MODE, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.side_runs.learn_fields import Lessons
from raftkit.suite import suites_dir

pytestmark = [pytest.mark.slow, pytest.mark.same_path, needs_go]

TESTS = (
    "TestManyElections2A",
    "TestBackup2B",
    "TestPersist22C",
    "TestUnreliableAgree2C",
    "TestSnapshotInstallUnCrash2D",
)


@pytest.mark.parametrize(("lab", "test"), [*((LAB, test) for test in TESTS), (NEWER_LAB, TESTS[-1])])
def test_our_labs_pass_and_a_seed_repeats_its_run(test: str, lab: Path, run: Run) -> None:
    """Elections, logs, crashes, loss and snapshots, in virtual time; the second run is the first, event by event."""
    first, second = (run(lab, test, 7) for _ in range(2))
    assert first.verdict is second.verdict is Verdict.PASSED, first.failure
    assert first.trace_digest == second.trace_digest
    assert first.not_judged == ()


def test_another_seed_is_another_run(run: Run) -> None:
    """The seed reaches the runtime's chance, from which math/rand draws election timeouts."""
    assert len({run(LAB, "TestInitialElection2A", seed).trace_digest for seed in (1, 2, 3)}) == 3


def test_servers_can_run_apart(run: Run) -> None:
    """Each server in a process of its own: they share nothing but the clock."""
    assert run(LAB, "TestPersist12C", mode=replace(USUAL_MODE, apart=True)).verdict is Verdict.PASSED


CHATTY = Variant(
    file=RAFT,
    old=TICKER,
    new=TICKER
    + '\tlog.SetFlags(0)\n\tlog.Printf("S%d sees VERBOSE=%s", rf.me, os.Getenv("VERBOSE"))\n'
    + '\ttime.AfterFunc(tick, func() { log.Printf("S%d has a timer", rf.me) })\n'
    + '\tos.WriteFile("debug.log", nil, 0o600)\n\t_, err := os.Stat("debug.log")\n\tfmt.Println("wrote", err)\n',
    test="TestInitialElection2A",
    verdict="passed",
    phrase="",
)


def test_what_a_lab_prints_is_its_servers_log(tmp_path: Path, run: Run) -> None:
    """log and fmt go into the trace, under the server that printed; files go to a folder that is gone afterwards."""
    lab = make_variant(CHATTY, tmp_path)
    file = lab / "src" / "raft" / RAFT
    file.write_text(file.read_text().replace("import (\n", 'import (\n\t"fmt"\n\t"log"\n\t"os"\n'))
    assert run(lab, CHATTY.test).verdict is Verdict.PASSED
    events = [json.loads(line) for line in (tmp_path / "trace.jsonl").read_text().splitlines()]
    logged = [(event["server"], event["text"]) for event in events if event["event"] == "logged"]
    assert sorted(logged) == sorted(
        (server, text)
        for server in range(3)
        for text in (f"S{server} has a timer", f"S{server} sees VERBOSE=2", "wrote <nil>")
    )
    assert not list(tmp_path.rglob("debug.log"))


def test_log_lines_have_no_fake_date(tmp_path: Path, run: Run) -> None:
    lab = make_variant(replace(CHATTY, new=TICKER + '\tlog.Printf("born")\n'), tmp_path)
    file = lab / "src" / "raft" / RAFT
    file.write_text(file.read_text().replace("import (\n", 'import (\n\t"log"\n'))
    assert run(lab, CHATTY.test).verdict is Verdict.PASSED
    events = [json.loads(line) for line in (tmp_path / "trace.jsonl").read_text().splitlines()]
    texts = [event["text"] for event in events if event["event"] == "logged"]
    assert texts == ["born"] * 3


WAITS_FOR_THE_TICK = Variant(
    file=RAFT,
    old=TICKER,
    new=TICKER
    + "\tfor end := time.Now().Add(50 * time.Millisecond); ; {\n"
    + "\t\tif left := time.Until(end); left > 0 {\n\t\t\ttime.Sleep(left)\n"
    + "\t\t} else if left < 0 {\n\t\t\tbreak\n\t\t}\n\t}\n",
    test="TestInitialElection2A",
    verdict="passed",
    phrase="",
)


def test_a_loop_that_ends_behind_its_moment_does_not_stand_still_on_it(tmp_path: Path, run: Run) -> None:
    """In real time a clock that is looked at often enough moves on; so it does here."""
    assert run(make_variant(WAITS_FOR_THE_TICK, tmp_path), WAITS_FOR_THE_TICK.test).verdict is Verdict.PASSED


def test_nothing_is_written_beside_the_lab(tmp_path: Path, run: Run) -> None:
    """A folder that cannot be written to will do, and is afterwards what it was; the lab's own harness is not needed."""
    lab = copy_lab(tmp_path)
    (lab / "src" / "raft" / "config.go").write_text(
        'package raft\n\nimport "6.824/nowhere"\n\nfunc make_config() { nowhere.Be() }\n'
    )
    go_mod = lab / "src" / "go.mod"
    go_mod.write_text(f"{go_mod.read_text()}\nrequire example.com/not/there v1.0.0\n")
    folders = [lab, *(path for path in lab.rglob("*") if path.is_dir())]
    before = _contents(lab)
    for folder in folders:
        folder.chmod(0o500)
    try:
        assert run(lab, "TestInitialElection2A").verdict is Verdict.PASSED
    finally:
        for folder in folders:
            folder.chmod(0o700)
    assert _contents(lab) == before


def _contents(folder: Path) -> dict[str, str]:
    return {
        os.fspath(path): hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else ""
        for path in sorted(folder.rglob("*"))
    }


def test_a_change_in_assembly_is_a_change_of_the_lab(tmp_path: Path, run: Run) -> None:
    """What was built before it is not taken for it."""
    lab = copy_lab(tmp_path)
    assembly = lab / "src" / "raft" / "sum.s"
    assembly.write_text("// nothing yet\n")
    assert run(lab, "TestInitialElection2A").verdict is Verdict.PASSED
    assembly.write_text("NO SUCH INSTRUCTION\n")
    with pytest.raises(ContractError, match=r"does not compile"):
        run(lab, "TestInitialElection2A")


def test_the_check_after_restarts_does_not_run_a_test_twice(monkeypatch: pytest.MonkeyPatch) -> None:
    """It hands in requests as gob, in which no names can be read. That is no reason to learn them and begin again."""
    handed_in, learned = [], []
    hand_in, learn = Network.hand_in, Lessons.learn
    monkeypatch.setattr(Network, "hand_in", lambda *call: handed_in.append(call) or hand_in(*call))
    monkeypatch.setattr(Lessons, "learn", lambda *call: learned.append(call) or learn(*call))
    suite = str(suites_dir() / "2C.yaml")
    request = RunRequest(
        suite=suite, test="TestPersist12C", implementation=str(LAB), seed=1, limits=LIMITS, mode=USUAL_MODE
    )
    assert (run_and_explain(request).verdict, bool(handed_in), learned) == (Verdict.PASSED, True, [])


@pytest.mark.parametrize(
    ("who", "summary"), [("rf.me == 0", None), ("true", "used more than 128 MiB of memory")]
)
def test_servers_apart_share_the_limit_on_memory(
    who: str, summary: str | None, run: Run, tmp_path: Path
) -> None:
    """One of three servers may use half of it, but not all three."""
    hoard = "{ hoard := make([]byte, 64<<20); for i := 0; i < len(hoard); i += 4096 { hoard[i] = 1 }; defer func() { hoard[0]++ }() }"
    lab = make_variant(replace(CHATTY, new=f"{TICKER}\tif {who} {hoard}\n"), tmp_path)
    limits = replace(LIMITS, memory_bytes=128 << 20)
    failure = run(lab, "TestReElection2A", mode=replace(USUAL_MODE, apart=True), limits=limits).failure
    assert (failure and failure.summary.partition(" (")[0]) == summary
