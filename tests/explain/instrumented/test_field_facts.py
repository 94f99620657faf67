"""The row ``fields`` leads to bugs whose marked line is innocent, and says nothing that the run does not show."""

import re
import shutil
from dataclasses import replace
from pathlib import Path

import pytest
from watching import edited, go_lab, watch

from raftkit.explain.instrumented.facts import field_facts
from raftkit.invariants.recording.field_values import field_text, field_writes
from raftkit.invariants.recording.replay import living
from raftkit.model import Failure, FieldFact

pytestmark = pytest.mark.slow

ELECTION, AGREEMENT = "2A::TestInitialElection2A", "2B::TestBasicAgree2B"


def facts_of(implementation: Path, test: str, folder: Path, seed: int = 1) -> dict[str, tuple[str, str]]:
    """Return by name each fact's text without its time, and the source of the line that it names."""
    run = watch(implementation, test, folder, seed)

    def source(fact: FieldFact) -> str:
        return run.recording.sources[fact.file][fact.line - 1].strip() if fact.file else ""

    return {fact.name: (fact.text.partition(" at t=")[0], source(fact)) for fact in run.blamed().fields}


def test_a_python_timer_that_never_fires_names_its_last_restart(tmp_path: Path) -> None:
    raft = tmp_path / "raft.py"
    raft.write_text(
        """import threading, time
class Raft:
    def __init__(self, peers, me, persister, apply_ch):
        self.term, self.role, self.deadline = 0, "follower", 1.0
        threading.Thread(target=self.tick).start()
    def start(self, command): return -1, 0, False
    def get_state(self): return self.term, self.role == "leader"
    def kill(self): pass
    def postpone(self):
        self.deadline = time.monotonic() + 0.5
    def tick(self):
        while True:
            self.postpone()
            time.sleep(0.1)
            if time.monotonic() > self.deadline:
                self.term += 1
"""
    )
    facts = facts_of(raft, ELECTION, tmp_path)
    assert next(iter(facts)) == "deadline"
    assert facts["deadline"][1] == "self.postpone()"
    assert facts["term"] == ("0, unchanged since __init__ on every server", "")


def test_a_cut_is_not_hidden_by_the_append_that_follows(tmp_path: Path) -> None:
    append = "self.entries += entries"
    raft = edited(
        tmp_path, (append, "kept = self.entries; self.entries = []; self.entries = [*kept, *entries]")
    )
    history = watch(raft, AGREEMENT, tmp_path).history()
    [fact] = field_facts(history, Failure(kind="LogMatchingViolated", summary=""), None)
    assert fact.text.startswith("length 2 → 0 → 3 at")


def test_without_a_cause_the_facts_follow_the_commands(tmp_path: Path) -> None:
    history = watch(edited(tmp_path), AGREEMENT, tmp_path).history()
    failure = Failure(kind="AgreementFailed", summary="")
    assert [fact.name for fact in field_facts(history, failure, None)][:2] == ["last_applied", "commit_index"]
    assert field_facts(history, replace(failure, kind="DataRace"), None) == ()


@pytest.mark.nightly
def test_the_term_of_a_request_is_never_set(tmp_path: Path) -> None:
    lab = go_lab(tmp_path, ("Term:         rf.currentTerm,\n", ""))
    assert facts_of(lab, ELECTION, tmp_path)["AppendEntries.Term"] == (
        "0, never set",
        "return AppendEntriesArgs{",
    )


@pytest.mark.nightly
def test_a_term_that_only_heartbeats_lack_is_not_called_never_set(tmp_path: Path) -> None:
    sent = "\t\t\tsent = now\n"
    heartbeat = """go func() {
        args := AppendEntriesArgs{LeaderId: rf.me}
        rf.peers[(rf.me+1)%3].Call("Raft.AppendEntries", &args, &AppendEntriesReply{})
    }()
    """
    facts = facts_of(go_lab(tmp_path, (sent, sent + heartbeat)), ELECTION, tmp_path)
    assert facts["AppendEntries.Term"] == ("0, not set here", "args := AppendEntriesArgs{LeaderId: rf.me}")


@pytest.mark.nightly
@pytest.mark.parametrize("write", ["args.Term = 0", "func(term *int) { *term = 0 }(&args.Term)"])
def test_a_term_that_is_set_to_zero_later_is_not_called_unset(tmp_path: Path, write: str) -> None:
    call = 'isAnswered := rf.peers[peer].Call("Raft.AppendEntries"'
    lab = go_lab(tmp_path, ("Term:         rf.currentTerm,\n", ""), (call, f"{write}\n{call}"))
    assert "AppendEntries.Term" not in facts_of(lab, ELECTION, tmp_path)


@pytest.mark.nightly
def test_last_applied_is_not_raised(tmp_path: Path) -> None:
    lab = go_lab(
        tmp_path,
        ("applier(applyCh chan ApplyMsg) {", "applier(applyCh chan ApplyMsg) {\nwoken := 0"),
        ("rf.lastApplied >= rf.commitIndex", "woken >= rf.commitIndex"),
        ("\t\t\trf.lastApplied = rf.commitIndex", "woken = rf.commitIndex"),
    )
    assert facts_of(lab, AGREEMENT, tmp_path)["lastApplied"] == (
        "0, unchanged since Make on every server",
        "",
    )


@pytest.mark.nightly
def test_last_applied_is_raised_too_far(tmp_path: Path) -> None:
    wrong = "rf.lastApplied = rf.commitIndex + 1"
    lab = go_lab(tmp_path, ("\t\t\trf.lastApplied = rf.commitIndex", wrong))
    assert facts_of(lab, AGREEMENT, tmp_path)["lastApplied"] == ("0 → 2", wrong)


@pytest.mark.nightly
def test_an_index_below_the_snapshot_shows_the_start_of_the_log(tmp_path: Path) -> None:
    lab = go_lab(tmp_path, ("if args.PrevLogIndex < rf.log.base() {", "if false {"))
    text, source = facts_of(lab, "2D::TestSnapshotBasic2D", tmp_path, seed=4)["log.Base"]
    assert (text, "args.LastIncludedIndex" in source) == ("29 → 39", True)


@pytest.mark.nightly
def test_an_index_beyond_the_log_shows_the_short_append(tmp_path: Path) -> None:
    wrong = "rf.log.append(args.Entries[offset])"
    lab = go_lab(tmp_path, ("rf.log.append(args.Entries[offset:]...)", wrong))
    facts = facts_of(lab, "2B::TestFailAgree2B", tmp_path)
    assert facts["log.Entries"] == ("length 2 → 3", wrong)
    assert facts["commitIndex"][0] == "1 → 6"


@pytest.mark.nightly
def test_a_timeout_without_a_unit_is_shown_in_nanoseconds(tmp_path: Path) -> None:
    lab = go_lab(tmp_path, ("rf.deadline = time.Now().Add(", "rf.deadline = time.Now().Add(500); _ = ("))
    fact = watch(lab, "2A::TestManyElections2A", tmp_path, fail_on_remarks=True).blamed().fields[0]
    assert (fact.name, fact.text.partition(" at ")[0]) == ("deadline", "set to now + 500ns")


@pytest.mark.nightly
def test_a_counter_of_ticks_names_its_restart_and_not_its_last_tick(tmp_path: Path) -> None:
    go_lab(tmp_path)  # skips the test without Go
    lab = shutil.copytree(Path(__file__).parents[2] / "worlds" / "go" / "tinykv", tmp_path / "tinykv")
    file, wrong = lab / "raft" / "raft.go", "r.resetTimer() // for an old leader"
    file.write_text(re.sub(r"case m.Term < r.Term && .*\n", rf"\g<0>{wrong}\n", file.read_text()))
    assert facts_of(lab, "2B::TestRejoin2B", tmp_path)["ticksLeft"][1] == wrong


@pytest.mark.nightly
def test_go_timers_change_by_statements_and_not_by_firing(tmp_path: Path) -> None:
    steps = """
        rf.pause, rf.share = 1500*time.Microsecond, 0.25
        rf.alarm, rf.pulse = time.NewTimer(time.Second), time.NewTicker(time.Millisecond)
        rf.alarm.Stop()
        rf.alarm.Reset(rf.pause)
        <-rf.alarm.C
        <-rf.pulse.C
        rf.share = 1
    """
    struct, ticker = "type Raft struct {", "func (rf *Raft) ticker() {"
    members = "\nalarm *time.Timer; pulse *time.Ticker; pause time.Duration; share float64"
    run = watch(go_lab(tmp_path, (struct, struct + members), (ticker, ticker + steps)), ELECTION, tmp_path)
    writes = field_writes(living(run.recording, run.events))
    expected = {
        "alarm": ["now + 1s", "stopped", "now + 1.5ms"],
        "pulse": ["now + 1ms"],
        "pause": ["0ns", "1.5ms"],
        "share": ["0", "0.25", "1.0"],
    }
    assert {name: [field_text(write.value) for write in writes[name, 0]] for name in expected} == expected


def test_a_tests_own_check_gets_facts_without_a_cause(tmp_path: Path) -> None:
    history = watch(edited(tmp_path), AGREEMENT, tmp_path).history()
    facts = field_facts(history, Failure(kind="CheckFailed", summary="got index 2 but expected 1"), None)
    assert [fact.name for fact in facts] == ["log.entries", "commit_index", "current_term"]


def test_an_unset_field_that_only_another_handler_reads_is_left_out(tmp_path: Path) -> None:
    raft = edited(
        tmp_path, ("    last_log_term: int\n", "    last_log_term: int\n    leader_commit: int = 0\n")
    )
    history = watch(raft, AGREEMENT, tmp_path).history()
    facts = field_facts(history, Failure(kind="AgreementFailed", summary=""), None)
    assert "request_vote.leader_commit" not in [fact.name for fact in facts]


def test_the_field_of_the_marked_line_comes_before_those_of_the_check(tmp_path: Path) -> None:
    refusal = """            if prev < self.floor:
                return AppendEntriesReply(self.current_term, False, base + 1)
            if prev < base:
                prev, entries"""
    raft = edited(
        tmp_path,
        ("        self._restore()\n", "        self._restore()\n        self.floor = 0\n"),
        ("        self._save(data)\n", "        self._save(data)\n        self.floor = index + len(data)\n"),
        ("            if prev < base:\n                prev, entries", refusal),
        ("self._send_from(peer, reply.conflict_index)", "self.next_index[peer] = reply.conflict_index"),
    )
    name, (_, source) = next(iter(facts_of(raft, "TestSnapshot", tmp_path).items()))
    assert (name, source) == ("floor", "self.floor = index + len(data)")
