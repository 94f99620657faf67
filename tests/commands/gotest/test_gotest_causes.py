"""A failure of a lab's own test gets a trace, a cause and a line, from a second run of its seed."""

import json
import re
import shutil
import signal
import subprocess
import sys
import threading
from itertools import takewhile
from pathlib import Path

import pytest
from packages import LAB, gotest, make_package, needs_go, results
from raftkit_command import run_raftkit

from raftkit.trace import Logged, read_trace

pytestmark = [pytest.mark.slow, pytest.mark.same_path, needs_go]

KEEPS = 'if index <= rf.log.last() && (bug == "keeps" || rf.log.term(index) == entry.Term) {'
BREACH = 's.cfg.breach = fmt.Sprintf("server %d ", s.server) + fmt.Sprintf(format, values...)'
CHANGES = [
    ("replication.go", "if index <= rf.log.last() && rf.log.term(index) == entry.Term {", KEEPS),
    ("replication.go", "\trf.postponeElection()\n", "\trf.postponeElection(); if refuses(args) { return }\n"),
    ("election.go", "return term > own", 'return term > own || bug == "votes"'),
    (
        "service_test.go",
        BREACH,
        f'if fatal {{\n\t\tlog.Fatalf("apply error: "+format, values...)\n}}; {BREACH}',
    ),
    ("service_test.go", '"fmt"', '"fmt"; "log"'),
    ("elections_test.go", "if term < 1 {", 'if term < 1 || bug == "complains" {'),
]
BUGS = """package raft

import (
	"fmt"
	"log"
	"os"
	"time"
)

var bug, fatal = os.Getenv("BUG"), os.Getenv("FATAL") != ""

func refuses(args *AppendEntriesArgs) bool {
	if len(args.Entries) == 0 {
		return false
	}
	switch bug {
	case "exits":
		log.Fatal("this server gives up")
	case "locks":
		time.Sleep(time.Hour)
	case "varies":
		fmt.Printf("main.go:%d\\n", os.Getpid())
	case "prints":
		fmt.Println(os.Getpid())
	case "refuses":
		fmt.Println("no, thanks")
	}
	if bug != "refuses" && bug != "varies" && bug != "prints" {
		return false
	}
	time.Sleep(20 * time.Millisecond) // the leader tries again at once
	return true
}
"""
TEST = "TestRejoin2B"
ONCE = ("--seed", "1", "-j", "1")


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    """One build has all the bugs; the variable BUG chooses one."""
    lab = shutil.copytree(LAB, tmp_path_factory.mktemp("causes") / "lab")
    for name, old, new in CHANGES:
        text = (file := lab / "src/raft" / name).read_text()
        assert old in text
        file.write_text(text.replace(old, new, 1))
    (lab / "src/raft/bugs.go").write_text(BUGS)
    return lab


def said(lab, *arguments):
    done = run_raftkit(*arguments, cwd=lab, timeout=300)
    return done.returncode, done.stdout + done.stderr


def line_at(lab, file, line):
    return (lab / "src" / file).read_text().split("\n")[line - 1].strip()


@pytest.mark.nightly
def test_the_complaint_is_the_heading_of_a_cause_that_every_command_reads(lab, monkeypatch):
    monkeypatch.setenv("BUG", "keeps")
    monkeypatch.setenv("FATAL", "1")
    done = gotest(lab, TEST, *ONCE, "--json", "report.json")
    (test,) = json.loads((lab / "report.json").read_text())["tests"]
    failure, folder = test["failure"], Path(test["trace_file"]).parent
    assert (done.returncode, test["verdict"], failure["kind"]) == (1, "failed", "TestFailed")
    assert re.fullmatch(r"apply error: applied .* \(service_test.go:\d+\)", failure["summary"])
    assert line_at(lab, failure["code"]["file"], failure["code"]["line"]) == KEEPS
    assert line_at(lab, failure["where"]["suite"], failure["where"]["line"]).startswith("cfg.agree(104")
    assert done.stdout.count("apply error") == 1
    assert re.findall(r"(?m)^  (cause|code|try)  ", done.stdout)[-3:] == ["cause", "code", "try"]
    assert failure["advice"].startswith("truncate the log only")
    assert any(not fact["is_background"] for fact in failure["fields"])
    place = f"replication.go:{failure['code']['line']}"
    assert place in said(lab, "why")[1]
    assert re.search(r"S1  0 → 1 +raft/\w+.go:\d+ in ", said(lab, "why", "--field", "commitIndex")[1])
    assert place in (folder / "report.html").read_text()
    assert said(lab, "timeline")[0] == 0
    assert "applies 2: 102" in said(lab, "logs", folder)[1]
    assert json.loads(said(lab, "export", "--chrome-trace", folder)[1])["traceEvents"]
    assert "REPEATED  the same trace" in said(lab, "replay")[1]
    monkeypatch.delenv("BUG")
    assert "PASSES NOW" in said(lab, "replay", "--impl", ".")[1]


@pytest.mark.nightly
@pytest.mark.skipif(not (shutil.which("gcc") or shutil.which("clang")), reason="no C compiler here")
def test_a_run_with_the_race_detector_is_repeated_without_it(lab, monkeypatch):
    monkeypatch.setenv("BUG", "keeps")
    test = results(lab, TEST, *ONCE, "--race")[TEST]
    assert test["warnings"] == []
    assert line_at(lab, test["failure"]["code"]["file"], test["failure"]["code"]["line"]) == KEEPS


@pytest.mark.nightly
def test_one_bug_is_one_defect(lab, monkeypatch):
    monkeypatch.setenv("BUG", "votes")
    text = gotest(lab, TEST, "TestBackup2B", *ONCE).stdout
    assert re.search(r"1 defect, 2 failed tests: S\d voted for an outdated log", text), text


@pytest.mark.nightly
def test_of_many_seeds_one_is_explained_and_the_others_on_request(lab, monkeypatch):
    monkeypatch.setenv("BUG", "votes")
    summary = gotest(lab, TEST, *ONCE, "-n", "3", "-o", "many").stdout
    assert "election.go:" in summary
    assert re.findall(r"(?m)^  (cause|code|try)  ", summary)[-3:] == ["cause", "code", "try"]
    first, second, third = (lab / "many" / f"{TEST}-{seed}" for seed in (1, 2, 3))
    assert [*lab.glob("many/*/trace.jsonl")] == [first / "trace.jsonl"]
    assert "election.go:" in said(lab, "why", second)[1]
    assert said(lab, "diff", first, second)[0] == 1
    moved = shutil.move(third, lab / "many" / "moved")  # as if from another person: its code is not run
    assert "has no trace" in said(lab, "timeline", moved)[1]


@pytest.mark.nightly
def test_a_missed_agreement_says_what_stood_still(lab, monkeypatch):
    monkeypatch.setenv("BUG", "refuses")
    test = results(lab, TEST, *ONCE)[TEST]
    failure = test["failure"]
    assert failure["summary"].startswith("failed to reach agreement")
    told = f"{failure['explanation']['broken_by']} {failure['observed']}"
    assert re.search(r"All servers were connected since .* S\d led term 1", told), told
    assert "no, thanks" in {each.text for each in read_trace(test["trace_file"]) if type(each) is Logged}


def test_an_unknown_complaint_is_no_step_of_a_suite(lab, monkeypatch):
    monkeypatch.setenv("BUG", "complains")
    (test,) = results(lab, "TestInitialElection2A", *ONCE).values()
    told = test["failure"]["explanation"]
    assert told["source"] == "the lab's test"
    assert "suite" not in str(told)


def test_the_labs_own_log_fatal_is_a_crash(lab, monkeypatch):
    monkeypatch.setenv("BUG", "exits")
    test = results(lab, TEST, *ONCE)[TEST]
    assert (test["verdict"], test["failure"]["kind"]) == ("crashed", "ProcessDied")
    failure = test["failure"]
    assert line_at(lab, failure["code"]["file"], failure["code"]["line"]).startswith("log.Fatal")
    assert (failure["code"]["path"], "replication.go" in failure["details"]) == ("src/raft/bugs.go", True)
    assert failure["last_output"][-1].endswith("this server gives up")


@pytest.mark.nightly
def test_a_hang_at_a_lock_is_explained_by_its_beginning(lab, monkeypatch):
    monkeypatch.setenv("BUG", "locks")
    gotest(lab, TEST, *ONCE, "--json", "report.json")
    (defect,) = json.loads((lab / "report.json").read_text())["defects"]
    failure = defect["failure"]
    assert (failure["kind"], failure["explanation"]["cause"]) == ("TestLimitExceeded", "lock_held")
    assert failure["watch_note"].startswith("shown up to t=8.")
    assert [(lab / each["path"]).is_file() for each in defect["places"]][:3] == [True] * 3


@pytest.mark.nightly
def test_a_second_run_may_print_other_numbers(lab, monkeypatch):
    monkeypatch.setenv("BUG", "prints")
    test = results(lab, TEST, *ONCE)[TEST]
    assert test["failure"]["code"]


@pytest.mark.nightly
def test_a_second_run_that_differs_is_not_used(lab, monkeypatch):
    monkeypatch.setenv("BUG", "varies")
    test = results(lab, TEST, *ONCE)[TEST]
    assert (test["verdict"], test["trace_file"], test["failure"]["explanation"]) == ("failed", "", None)
    assert "printed different lines" in test["warnings"][0]
    assert "no source is shown" in test["failure"]["watch_note"]
    assert "printed different lines" in said(lab, "timeline")[1]
    assert gotest(lab, TEST, *ONCE, "-n", "2").stdout.count("printed different lines") == 1


@pytest.mark.nightly
def test_a_start_that_leaves_the_entry_to_a_goroutine_is_not_blamed(lab, tmp_path, monkeypatch):
    monkeypatch.setenv("BUG", "keeps")
    file = shutil.copytree(lab / "src", tmp_path / "src") / "raft/raft.go"
    append = "rf.log.append(Entry{Term: rf.currentTerm, Command: command})"
    later = f"go func() {{ rf.mu.Lock(); {append}; rf.persist(); rf.mu.Unlock() }}()"
    first = f"if rf.log.last() == 0 {{ {later}; return 1, rf.currentTerm, true }}"
    assert append in file.read_text()
    file.write_text(file.read_text().replace(append, f"{first}; {append}"))
    failure = results(tmp_path, TEST, *ONCE)[TEST]["failure"]
    assert line_at(tmp_path, failure["code"]["file"], failure["code"]["line"]) == KEEPS
    assert "put the command at" not in str(failure["explanation"])


@pytest.mark.nightly
def test_a_pass_is_traced_only_on_request_and_other_names_cause_no_objection(tmp_path):
    lab = shutil.copytree(LAB, tmp_path / "lab")
    for file in lab.glob("src/raft/*.go"):
        file.write_text(re.sub(r"\bPrevLogTerm\b", "Before", file.read_text()))
    assert gotest(lab, "TestPersist12C", *ONCE, "--archive", "-o", "kept").returncode == 0
    folder = lab / "kept/TestPersist12C-1"
    assert not (folder / "trace.jsonl").exists()
    assert "prev=1/1" in said(lab, "logs", folder)[1]
    result = json.loads((folder / "result.json").read_text())
    assert (result["verdict"], result["warnings"], result.get("not_judged", [])) == ("passed", [], [])


PLAIN = 'func TestPlain(t *testing.T) { t.Fatal("wrong") }\n'


@pytest.mark.nightly
def test_tests_without_a_part_are_named_after_the_lab_and_an_endless_run_says_so(tmp_path):
    make_package(tmp_path, PLAIN)
    once, endless = (gotest(tmp_path, *way).stdout for way in (ONCE, ("-x", "-j", "1")))
    assert "Test (raft): TestPlain" in once
    assert ["seeds until a test fails" in text for text in (once, endless)] == [False, True]


@pytest.mark.nightly
def test_watch_runs_the_failed_test_first_after_a_save(tmp_path):
    tests = make_package(tmp_path, f"func TestFine(t *testing.T) {{}}\n{PLAIN}") / "src/raft/test_test.go"
    command = [sys.executable, "-m", "raftkit", "gotest", "--watch", "-j", "1"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, text=True) as process:
        (timer := threading.Timer(300, process.kill)).start()

        def verdicts():
            text = "".join(takewhile(lambda line: not line.startswith("watching:"), process.stdout))
            return re.findall(r"(?m)^(\w+  \d passed).* seed (\d+)", text)

        try:
            ((first, seed),) = verdicts()
            (draft := tmp_path / "draft").write_text(tests.read_text().replace('t.Fatal("wrong")', ""))
            draft.replace(tests)
            assert (first, verdicts()) == (
                "FAIL  1 passed",
                [("PASS  1 passed", seed), ("PASS  2 passed", seed)],
            )
            process.send_signal(signal.SIGINT)
            assert process.wait() == 2
        finally:
            timer.cancel()
            process.kill()
