"""Tests of the newest edition start their servers as processes."""

import shutil
from pathlib import Path

import pytest
from packages import gotest, make_package, needs_go, results

pytestmark = pytest.mark.slow

TEST = """
func TestServer3A(t *testing.T) {
	here, _ := os.Getwd()
	said, err := exec.Command(here[:strings.LastIndex(here, "src")]+"src/main/raft1d", "--max-raft-state=1").Output()
	if err != nil || string(said) != "today's\\n" {
		t.Fatal(string(said), err)
	}
}
"""
DAEMON = """package main

import (
	"os"

	"6.824/raft"
	tester "6.824/tester1"
)

func main() { tester.InitDaemon(os.Args[1:], raft.Name) }
"""


@pytest.mark.nightly
@needs_go
def test_servers_are_built_anew_and_run_in_real_time(tmp_path: Path) -> None:
    """So it is for a tester without sockrpc. A program that lies there may be old; nothing is written beside it."""
    source = make_package(tmp_path, TEST, "os os/exec strings testing") / "src"
    with (source / "raft" / "raft.go").open("a") as file:
        file.write('\nconst Name = "today\'s"\n')
    for name, text in {
        "tester1/daemon.go": 'package tester\n\nimport "fmt"\n\nfunc InitDaemon(_ []string, name string) { fmt.Println(name) }\n',
        "main/raft1d.go": DAEMON,
        "main/other.go": "package main\n\nfunc main() { undefined() }\n",
        "main/raft1d": '#!/bin/sh\necho "yesterday\'s"\n',
    }.items():
        (source / name).parent.mkdir(exist_ok=True)
        (source / name).write_text(text)
    done = gotest(tmp_path, "2A")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "in real time; the tests start each server as a process" in done.stdout
    assert sorted(file.name for file in (source / "main").iterdir()) == ["other.go", "raft1d", "raft1d.go"]


@needs_go
def test_in_virtual_time_servers_share_a_process_and_a_seed_repeats_a_run(tmp_path: Path) -> None:
    """A kill stops a server's goroutines, timers and handlers; a panic shows the lab's line.

    The course builds a server by the name of its file, so a constraint in that file has no effect.
    """
    lab = str(shutil.copytree(Path(__file__).with_name("process_lab"), tmp_path / "lab"))
    program = Path(lab, "src/main/raft1d.go")
    program.write_text(f"//go:build ignore\n// +build ignore\n\n{program.read_text()}")
    done = gotest(tmp_path, "TestKill3A", "--impl", lab, "--seed", "1")
    # This lab lacks the package for sockets, which raftkit replaces.
    assert "1 passed, 0 failed, go test would refuse the lab" in done.stdout, done.stdout + done.stderr
    assert "the servers share one process" in done.stdout

    again = results(tmp_path, "--impl", lab, "--seed", "1")
    assert again["TestKill3A"]["rpcs"] > 3000
    assert f"... Passed --  42.0  1 {again['TestKill3A']['rpcs']} " in done.stdout
    panic = again["TestPanic3A"]["failure"]
    assert (panic["kind"], panic["summary"]) == ("Panic", "in a handler")
    assert "raft1/raft.go:" in panic["details"]
    assert "server " not in panic["details"]
