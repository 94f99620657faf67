"""What raftkit remarks on in a Go lab without failing it, and what a lab prints when it dies."""

import json
import re
import shutil
from dataclasses import replace
from pathlib import Path

import pytest
from go_runs import Run
from variants import ELECTION, LAB, RAFT, REPLICATION, edited, needs_go

from raftkit.model import USUAL_MODE, Verdict
from raftkit.model.failure_kinds import rule_of

pytestmark = [pytest.mark.slow, pytest.mark.same_path, needs_go]

CALL = '\tisAnswered := rf.peers[peer].Call("Raft.AppendEntries", &args, &reply)\n'
BEGINS = "\tgo rf.ticker()\n"
FIELDS = "\tme        int\n"
COPY = "\tl.Base, l.Entries = index, kept\n"
RESLICE = "\tl.Base, l.Entries = index, l.Entries[index-l.Base:]\n"


@pytest.fixture(scope="module")
def careless(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Has all three habits. The lock is one of its own, so that it still passes."""
    return edited(
        tmp_path_factory.mktemp("careless"),
        (RAFT, FIELDS, f"{FIELDS}\tcalls [7]sync.Mutex\n"),
        (
            REPLICATION,
            CALL,
            f"\tvar isAnswered bool\n\tif len(rf.peers) == 3 && rf.me+peer == 1 {{\n\trf.calls[peer].Lock()\n"
            f"\tgo func() {{ rf.calls[peer].Lock(); rf.calls[peer].Unlock() }}()\n{CALL.replace(':=', '=')}"
            f"\trf.calls[peer].Unlock()\n\t}} else {{\n{CALL.replace(':=', '=')}\t}}\n",
        ),
        (RAFT, "\tfor !rf.killed() {\n", "\tfor {\n"),
        ("log.go", COPY, RESLICE),
    )


@pytest.fixture(scope="module")
def careful(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Only seems to have them."""
    return edited(
        tmp_path_factory.mktemp("careful"),
        (RAFT, FIELDS, f"{FIELDS}\tshared sync.RWMutex\n\thanded sync.Mutex\n\ttail []Entry\n"),
        # Readers share a lock over their calls, and another lock is released by another goroutine.
        (
            REPLICATION,
            CALL,
            "\trf.handed.Lock()\n\tdone := make(chan bool)\n\tgo func() { rf.handed.Unlock(); close(done) }()\n\t<-done\n"
            f"\trf.shared.RLock()\n{CALL}\trf.shared.RUnlock()\n",
        ),
        # One goroutine sleeps long and then ends, and one waits for ever.
        (
            RAFT,
            BEGINS,
            f"{BEGINS}\tgo func() {{ for !rf.killed() {{ time.Sleep(7 * time.Second) }} }}()\n"
            "\tgo func() { select {} }()\n",
        ),
        # The commands before the new start are cleared, and a second slice begins inside the log.
        (
            "log.go",
            COPY,
            f"\tfor i := range l.Entries[:index-l.Base] {{ l.Entries[i].Command = nil }}\n{RESLICE}",
        ),
        (
            RAFT,
            "\trf.replicateNew()\n",
            "\trf.replicateNew()\n\trf.tail = rf.log.Entries[len(rf.log.Entries)-1:]\n",
        ),
        ("snapshot.go", "\trf.snapshot = snapshot\n", "\trf.snapshot, rf.tail = snapshot, nil\n"),
        ("snapshot.go", "\trf.snapshot = args.Data\n", "\trf.snapshot, rf.tail = args.Data, nil\n"),
    )


def trace_events(folder: Path) -> list[dict]:
    return [json.loads(line) for line in (folder / "trace.jsonl").read_text().splitlines()]


@pytest.mark.parametrize("apart", [False, True])
def test_three_habits_are_named_and_traced(apart: bool, run: Run, careless: Path, tmp_path: Path) -> None:
    result = run(careless, "TestSnapshotInstall2D", seed=2, mode=replace(USUAL_MODE, apart=apart))
    assert result.verdict is Verdict.PASSED, result.failure
    locks = [text for text in result.warnings if "holds a lock" in text]
    assert re.fullmatch(
        r"server [01]: goroutine sendEntries holds a lock, taken at replication.go:123, while it waits for the reply of "
        r"S[01] to AppendEntries \(replication.go:125 in sendEntries\)\. Goroutine sendEntries\S* has waited \d+ ms for "
        r"this lock \(replication.go:12[34] in sendEntries\S*\)\. Release the lock before the call, "
        "and check the term again afterwards",
        locks[0],
    )
    (running,) = [text for text in result.warnings if text not in locks]
    assert running.startswith("goroutine ticker still runs after Kill(), in raft.go in ticker:")
    (warning,) = result.remarks
    assert (warning.kind, warning.summary.rpartition(" ")[2]) == ("EntriesKept", "Entries")
    assert {"lock_over_call", "ran_on", "warned"} <= {each["event"] for each in trace_events(tmp_path)}


@pytest.mark.sandbox
def test_isolation_changes_no_event_of_a_habit(run: Run, careless: Path, tmp_path: Path) -> None:
    run(careless, "TestSnapshotInstall2D", seed=2)
    plain = trace_events(tmp_path)
    run(careless, "TestSnapshotInstall2D", seed=2, mode=replace(USUAL_MODE, isolate=True))
    assert trace_events(tmp_path) == plain


def test_a_print_changes_no_event_of_a_habit(run: Run, careless: Path, tmp_path: Path) -> None:
    run(careless, "TestSnapshotInstall2D", seed=2)
    plain = trace_events(tmp_path)
    lab = shutil.copytree(careless, tmp_path / "printing")
    source = lab / "src" / "raft" / REPLICATION
    unlock = "rf.calls[peer].Unlock()\n"
    text = source.read_text().replace(unlock, f'fmt.Println("back"); {unlock}')
    source.write_text(text.replace("package raft", 'package raft; import "fmt"'))
    assert run(lab, "TestSnapshotInstall2D", seed=2).log_lines
    assert [event for event in trace_events(tmp_path) if event["event"] != "logged"] == plain


@pytest.mark.nightly
def test_kept_entries_fail_a_test_on_request(run: Run, careless: Path) -> None:
    result = run(careless, "TestSnapshotInstall2D", seed=2, mode=replace(USUAL_MODE, fail_on_remarks=True))
    assert (result.verdict, result.failure.kind) == (Verdict.FAILED, "EntriesKept")


def test_an_old_log_in_another_field_is_a_remark(run: Run, tmp_path: Path) -> None:
    lab = edited(
        tmp_path,
        (RAFT, FIELDS, f"{FIELDS}\told map[int][]Entry\n"),
        (RAFT, BEGINS, f"\trf.old = map[int][]Entry{{}}\n{BEGINS}"),
        (
            "snapshot.go",
            "\trf.log.compact(index,",
            "\trf.old[index] = rf.log.Entries\n\trf.log.compact(index,",
        ),
    )
    result = run(lab, "TestSnapshotBasic2D")
    assert result.verdict is Verdict.PASSED, result.failure
    (warning,) = result.remarks
    assert warning.kind == "EntriesKept"
    assert "log entries in memory" in warning.summary


@pytest.mark.nightly
@pytest.mark.parametrize("test", ["TestSnapshotInstall2D", "TestFailNoAgree2B"])
def test_what_only_looks_like_a_habit_is_not_named(test: str, run: Run, careful: Path) -> None:
    for lab in (careful, LAB):
        result = run(lab, test)
        assert (result.verdict, result.warnings, result.remarks) == (Verdict.PASSED, (), ())


@pytest.mark.parametrize(
    ("death", "kind"),
    [("_ = rf.nextIndex[9]", "Panic"), ("rf.mu.Unlock(); rf.mu.Unlock()", "FatalError")],
)
def test_what_is_printed_just_before_the_process_dies_is_in_the_trace(
    death: str, kind: str, run: Run, tmp_path: Path
) -> None:
    leads = "\trf.role = leader\n"
    lab = edited(
        tmp_path,
        (ELECTION, "package raft\n", 'package raft\n\nimport "fmt"\n'),
        (ELECTION, leads, f'{leads}\tfmt.Print("a whole line\\nhalf a line")\n\t{death}\n'),
    )
    result = run(lab, "TestInitialElection2A")
    assert (result.verdict, result.failure.kind) == (Verdict.CRASHED, kind)
    *_, whole, half, end = trace_events(tmp_path)
    assert (whole["text"], half["text"]) == ("a whole line", "half a line")
    assert (half["server"], half["at_ns"]) == (result.failure.servers[0], end["at_ns"])


def test_the_rule_that_os_exit_breaks_is_gos() -> None:
    assert rule_of("ProcessExit").source == "Go"
