"""``raftkit gotest --dask`` gives the results of a run on this machine."""

import json
import os
import shutil
import signal
from pathlib import Path

import pytest
from dask_cluster import MARK
from packages import LAB, gotest, make_package, needs_go
from raftkit_command import without_first_build
from stress_fakes import start
from waiting import wait_for

pytestmark = [pytest.mark.slow, needs_go]

TESTS = """
func TestData(t *testing.T) {
	if _, err := os.ReadFile("testdata/input"); err != nil {
		t.Fatal(err)
	}
}

func TestHistory(t *testing.T) {
	os.CreateTemp("", "*.html")
	t.Fatal("history is not linearizable")
}

func TestFatal(t *testing.T) { log.Fatalf("apply error: server %d", 1) }
func TestPanic(t *testing.T) { new(Raft).At(3) }
func TestHang(t *testing.T)  { time.Sleep(time.Hour) }

func TestRace(t *testing.T) {
	rf := new(Raft)
	go rf.Raise()
	go rf.Raise()
	time.Sleep(time.Second)
}
"""
RAFT = """package raft

type Raft struct {
	term int
	log  []int
}

func (rf *Raft) At(index int) int { return rf.log[index] }
func (rf *Raft) Raise()           { rf.term++ }
"""
needs_c = pytest.mark.skipif(not shutil.which("gcc"), reason="the race detector needs a C compiler")


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    folder = make_package(tmp_path_factory.mktemp("go"), TESTS, "log os testing time")
    (folder / "src/raft/raft.go").write_text(RAFT)
    (folder / "src/raft/testdata").mkdir()
    (folder / "src/raft/testdata/input").write_bytes(bytes(10 << 20))  # so much that Dask would warn
    return folder


def results(folder: Path):
    report = json.loads(folder.with_suffix(".json").read_text())
    runs = [test | {"wall_seconds": 0, "cpu_seconds": 0} for test in report["tests"]]
    return runs, report["groups"], sorted(file.relative_to(folder) for file in folder.glob("*/*"))


def into(folder: Path) -> list[str]:
    return ["-o", str(folder), "--json", f"{folder}.json"]


@pytest.mark.nightly
@pytest.mark.parametrize("mode", ["--verbose", "--harsh", "--isolate", pytest.param("--race", marks=needs_c)])
@pytest.mark.sandbox
def test_each_ending_is_the_same_as_here(cluster, lab, tmp_path, mode):
    for name, where in (("here", ["-j", "1"]), ("far", ["--dask", cluster.address])):
        done = gotest(lab, "--seed", "1", mode, *where, *into(tmp_path / name))
        assert (done.returncode, without_first_build(done.stderr)) == (1, ""), done.stdout
    assert results(tmp_path / "far") == results(tmp_path / "here")
    assert ("DataRace" in done.stdout) is (mode == "--race")


@pytest.mark.nightly
def test_a_hunt_has_the_same_findings_as_here(cluster, tmp_path):
    folder = shutil.copytree(LAB, tmp_path / "lab")
    file = folder / "src/raft/replication.go"
    file.write_text(file.read_text().replace("rf.isMajority(count)", "count >= 2"))
    for name, where in (("here", ["-j", "1"]), ("far", ["--dask", cluster.address])):
        gotest(folder, "TestUnreliableAgree2C", "--seeds", "1..10", *where, *into(tmp_path / name))
    here, far = (json.loads((tmp_path / f"{name}.json").read_text()) for name in ("here", "far"))
    assert here["findings"]
    assert (far["findings"], far["checked"]) == (here["findings"], here["checked"])


@pytest.mark.nightly
def test_a_killed_worker_loses_no_result(cluster, lab, tmp_path):
    what = ["TestData", "TestPanic", "--seeds", "1..40"]
    running = start("gotest", *what, "--dask", cluster.address, *into(tmp_path / "far"), cwd=lab)
    wait_for(lambda: list(tmp_path.glob("far/Test*")))
    os.kill(cluster.workers()[0], signal.SIGKILL)
    running.communicate(timeout=300)
    gotest(lab, *what, *into(tmp_path / "here"))
    assert results(tmp_path / "far") == results(tmp_path / "here")


@pytest.mark.nightly
def test_a_worker_that_cannot_run_the_program_gives_no_verdict(cluster, tmp_path):
    only_here = f'func init() {{ if os.Getenv("{MARK.partition("=")[0]}") != "" {{ os.Exit(127) }} }}'
    make_package(tmp_path, only_here + "\nfunc TestOne(t *testing.T) {}", "os testing")
    done = gotest(tmp_path, "--dask", cluster.address, *into(tmp_path / "far"))
    assert (done.returncode, results(tmp_path / "far")) == (3, ([], [], []))
    assert "cannot run this lab's tests" in done.stdout
    assert gotest(tmp_path, "--resume", "far").returncode == 0
