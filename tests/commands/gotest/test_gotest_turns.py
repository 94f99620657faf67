"""The harsh runs of a hunt, and what it explains while it goes on."""

import json
import shlex
import shutil
import signal
import subprocess
import sys

import pytest
from packages import LAB, needs_go
from raftkit_command import run_raftkit
from waiting import wait_for

from raftkit.support.paths import impls_dir

pytestmark = [needs_go, pytest.mark.slow]

MISTAKES = """package raft

import "time"

// Each test chooses one, so that all share a build.
var mistake string

func (rf *Raft) Take(slot *[]int, reply *bool) { make([]bool, 1)[(*slot)[0]] = true }

// Share changes the array of a request that has long been sent, unless its call was held.
func (rf *Raft) Share() {
	slot := []int{0}
	time.AfterFunc(200*time.Millisecond, func() { slot[0] = 1 })
	rf.peers[1].Call("Raft.Take", &slot, new(bool))
}

// Hurry relies on quick messages.
func (rf *Raft) Hurry() {
	slow := 0
	for i := 0; i < 20; i++ {
		began := time.Now()
		rf.peers[1].Call("Raft.Take", &[]int{0}, new(bool))
		if time.Since(began) > 2*time.Millisecond {
			slow++
		}
	}
	if slow > 15 {
		panic("too late")
	}
}

// Stumble takes its lock twice if it was held in the gap.
func (rf *Raft) Stumble() {
	rf.mu.Lock()
	began := time.Now()
	rf.mu.Unlock()
	rf.mu.Lock()
	if time.Since(began) > 100*time.Millisecond {
		rf.mu.Lock()
	}
	rf.mu.Unlock()
}
"""
TESTS = """package raft

import ("testing"; "time")

func often(t *testing.T, times int, work func(*Raft)) {
	cfg := makeConfig(t, "a mistake", 3)
	for i := 0; i < times; i++ {
		work(cfg.server(0))
	}
}

func TestShares(t *testing.T) {
	mistake = "shares"
	often(t, 40, func(rf *Raft) { rf.Start(0); time.Sleep(time.Second) })
}

func TestHurries(t *testing.T)  { often(t, 1, (*Raft).Hurry) }
func TestStumbles(t *testing.T) { often(t, 20, (*Raft).Stumble) }

func TestBacklog(t *testing.T) {
	mistake = "sleeps"
	cfg := makeConfig(t, "a backlog", 3)
	cfg.agree(1, 3, true)
	for i := 0; i < 160; i++ {
		startEverywhere(cfg, cfg.isConnected)
	}
	cfg.agree(2, 3, true)
}

func TestNeverCommits(t *testing.T) {
	mistake = "miscounts"
	makeConfig(t, "no commit", 3).agree(1, 3, true)
}
"""
START = "Start(command interface{}) (int, int, bool) {"
SLOW_APPLIER = """			if mistake == "sleeps" {
				messages = messages[:1]
				rf.lastApplied++
			} else {
				rf.lastApplied = rf.commitIndex
			}
"""


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    lab = shutil.copytree(LAB, tmp_path_factory.mktemp("turns") / "lab")
    for name, old, new in (
        ("raft.go", START, START + '\nif mistake == "shares" { go rf.Share() }'),
        ("raft.go", "\t\t\trf.lastApplied = rf.commitIndex\n", SLOW_APPLIER),
        ("raft.go", "applyCh <- message\n", 'applyCh <- message\nif mistake == "sleeps" { time.Sleep(50 * time.Millisecond) }\n'),
        ("replication.go", "count := 1\n", 'count := 1\nif mistake == "miscounts" { count = -1 }\n'),
    ):  # fmt: skip
        file = lab / "src/raft" / name
        assert old in file.read_text()
        file.write_text(file.read_text().replace(old, new))
    (lab / "src/raft/mistakes.go").write_text(MISTAKES)
    (lab / "src/raft/mistakes_test.go").write_text(TESTS)
    return lab


def gotest(folder, *arguments):
    done = run_raftkit("gotest", *arguments, "-j", "1", "--json", "report.json", cwd=folder, timeout=600)
    assert (folder / "report.json").is_file(), done.stdout + done.stderr
    return done, json.loads((folder / "report.json").read_text())


def hunt(folder, lab, test, *options):
    return gotest(folder, test, "--impl", lab, "--seed", "1", "-n", "10", "-o", "hunt", *options)


@pytest.mark.nightly
def test_a_hunt_holds_a_call_before_its_arguments_are_encoded(lab, tmp_path):
    done, report = hunt(tmp_path, lab, "TestShares")
    (finding,) = report["findings"]
    assert (done.returncode, finding["condition"], finding["slow_places"]) == (1, "held-calls", False)
    assert (
        "before an RPC's arguments were serialized at mistakes.go:14" in finding["failure"]["pause"]["text"]
    )
    assert run_raftkit("replay", cwd=tmp_path).returncode == 0


@pytest.mark.nightly
def test_a_hunt_has_slower_messages_and_only_these_let_a_labs_own_panic_count(lab, tmp_path):
    _, report = hunt(tmp_path, lab, "TestHurries")
    (finding,) = report["findings"]
    assert "with slower messages" in finding["summary"]
    assert finding["count"] == report["checked"]["with_slow_messages"]
    done, report = gotest(tmp_path, *shlex.split(finding["repeat"])[2:])
    assert (done.returncode, report["tests"][0]["failure"]["kind"]) == (1, "Panic")


@pytest.mark.nightly
def test_a_known_hang_is_not_followed_to_the_time_limit_again(lab, tmp_path):
    _, report = hunt(tmp_path, lab, "TestStumbles", "--test-limit", "70s")
    assert [finding["failure"]["kind"] for finding in report["findings"]] == ["TestLimitExceeded"]
    entries = map(json.loads, (tmp_path / "hunt/journal.jsonl").read_text().split("\n")[1:])
    seeds = [entry["seed"] for entry in entries for check in entry.get("checks", ()) if "broke" in check]
    assert len(seeds) == len(set(seeds)) <= 3


@pytest.mark.nightly
def test_a_near_miss_shows_where_the_time_went_and_stays_a_pass(lab, tmp_path):
    done, report = gotest(
        tmp_path, "TestBacklog", "--impl", lab, "--seed", "1", "-n", "2", "--fail-on-warnings"
    )
    assert (done.returncode, report["findings"]) == (0, [])
    assert "rf.lastApplied++" in done.stdout
    assert "violation" not in done.stdout


@pytest.mark.nightly
def test_a_clean_hunt_names_the_race_detector(lab, tmp_path):
    done, _ = hunt(tmp_path, lab, "TestBasicAgree2B", "--calm")
    assert [line.split()[-1] for line in done.stdout.splitlines() if line.startswith("next")] == [
        "100",
        "--calm",
    ]
    assert "--race" in done.stdout


@pytest.mark.nightly
@pytest.mark.parametrize("command", ["gotest", "stress"])
def test_a_failure_is_explained_while_the_runs_go_on(lab, tmp_path, command):
    chosen = {
        "gotest": ["TestNeverCommits", "--impl", lab],
        "stress": ["TestFailNoAgree2B", "--impl", impls_dir() / "mutants/commits_alone.py"],
    }
    words = [command, *chosen[command], "--seed", "1", "-n", "1000000", "-j", "1", "--json", "report.json"]
    screen = tmp_path / "screen"
    with (
        screen.open("w") as output,
        subprocess.Popen(
            [sys.executable, "-m", "raftkit", *words],
            cwd=tmp_path,
            stdout=output,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        ) as batch,
    ):
        try:
            wait_for(lambda: "\n  code " in screen.read_text() or batch.poll() is not None)
        finally:
            batch.send_signal(signal.SIGINT)
    report = json.loads((tmp_path / "report.json").read_text())
    folder = tmp_path / report["folder"] / report["groups"][0]["folders"][0]
    assert json.loads((folder / "result.json").read_text())["failure"]["code"]["line"]
    assert screen.read_text().count("  code ") == 2  # at once, and on the last screen
