"""``raftkit gotest --race`` in virtual time: one processor hides no race, and raftkit's own code has none."""

import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from packages import LAB, gotest, make_package, needs_go, results
from raftkit_command import run_raftkit

pytestmark = [
    pytest.mark.slow,
    pytest.mark.same_path,
    needs_go,
    pytest.mark.skipif(not (shutil.which("gcc") or shutil.which("clang")), reason="no C compiler here"),
]

# In each test, a sleep comes between a write and a read. Both goroutines also use something that must not order them.
TESTS = """
func apart(first, second func()) {
	go first()
	go func() { time.Sleep(time.Second); second() }()
	time.Sleep(time.Minute)
}

func TestTimers2A(t *testing.T) {
	term := 0
	apart(func() { term++; <-time.After(1) }, func() { <-time.After(1); sink = term })
}

func TestPools2A(t *testing.T) {
	term := 0
	apart(func() { term++; _ = fmt.Sprint(1) }, func() { _ = fmt.Sprint(2); sink = term })
}

func TestGobReads2A(t *testing.T) {
	args := struct{ Terms []int }{[]int{1}}
	apart(func() { gob.NewEncoder(&bytes.Buffer{}).Encode(&args) }, func() { args.Terms[0]++ })
}

func TestGobWrites2A(t *testing.T) {
	var reply struct{ Success bool }
	var data bytes.Buffer
	gob.NewEncoder(&data).Encode(struct{ Success bool }{true})
	apart(func() { gob.NewDecoder(&data).Decode(&reply) }, func() { sink = reply.Success })
}

func TestRandom2A(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	apart(func() { random.Intn(9) }, func() { random.Intn(9) })
}

func TestSound2B(t *testing.T) {
	var pool sync.Pool
	term, fired := 0, make(chan bool)
	term++
	time.AfterFunc(time.Second, func() { term++; close(fired) })
	<-fired
	apart(func() { term++; pool.Put(&term) }, func() { *pool.Get().(*int)++ })
}

// As raftkit's own code does where the tester's clients rest. The timer reads time.Local when it fires.
func TestHiddenTimer2B(t *testing.T) {
	time.Local = time.UTC
	defer runtime.RaftkitHide()()
	<-time.After(time.Second)
}

var sink interface{}
"""
IMPORTS = "bytes encoding/gob fmt math/rand runtime sync testing time"


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return make_package(tmp_path_factory.mktemp("races"), TESTS, IMPORTS)


def kinds(found: dict[str, dict[str, Any]]) -> dict[str, str]:
    return {
        test: (result.get("failure") or {}).get("kind", result["verdict"]) for test, result in found.items()
    }


def test_what_goroutines_share_on_one_processor_hides_no_race(lab: Path) -> None:
    found = results(lab, "--race", "--seed", "1")
    racy = dict.fromkeys(
        ("TestTimers2A", "TestPools2A", "TestGobReads2A", "TestGobWrites2A", "TestRandom2A"), "DataRace"
    )
    assert kinds(found) == racy | {"TestSound2B": "passed", "TestHiddenTimer2B": "passed"}
    assert found["TestTimers2A"]["lab_seconds"] == 60
    assert found["TestTimers2A"]["repeat"] == "raftkit gotest TestTimers2A --impl . --race --seed 1"


def test_a_race_is_repeated_and_why_has_gos_own_text(lab: Path) -> None:
    done = gotest(lab, "TestTimers2A", "--race", "--seed", "1")
    assert done.returncode == 1
    assert "DataRace: two goroutines use" in done.stdout
    assert "WARNING: DATA RACE" not in done.stdout
    assert "WARNING: DATA RACE" in run_raftkit("why", cwd=lab).stdout
    assert "REPEATED" in run_raftkit("replay", cwd=lab, timeout=300).stdout


@pytest.mark.parametrize(("way", "clock"), [((), "virtual"), (("--real",), "real")])
def test_a_run_goes_on_as_it_began(tmp_path: Path, way: tuple[str, ...], clock: str) -> None:
    """Older versions stored ``--race`` with the real clock."""
    make_package(tmp_path, "func TestOne2A(t *testing.T) {}\n")
    assert gotest(tmp_path, "--race", *way, "-n", "2").returncode == 0
    done = gotest(tmp_path, "--resume", "-n", "3", "--json", "more.json")
    assert f"in {clock} time, with Go's race detector" in done.stdout
    assert len(json.loads((tmp_path / "more.json").read_text())["tests"]) == 3


@pytest.mark.nightly
def test_a_sound_lab_and_raftkits_timing_have_no_race(tmp_path: Path) -> None:
    tests = ("TestUnreliableChurn2C", "TestSnapshotInstallCrash2D")
    found = results(tmp_path, *tests, "--impl", str(LAB), "--race", "--seed", "1")
    assert kinds(found) == dict.fromkeys(tests, "passed")


SERVERS = """
func TestTwoServers3A(t *testing.T) {
	sockrpc.NewRPCSrv("tester").AddService(silent{})
	tester.StartDaemon("raft1d", "first")
	tester.StartDaemon("raft1d", "second")
	time.Sleep(time.Second)
}

func TestOneServer3A(t *testing.T) {
	sockrpc.NewRPCSrv("tester").AddService(silent{})
	tester.StartDaemon("raft1d", "first")
	go tester.StartDaemon("raft1d", "second").RPC("Count", nil)
	time.Sleep(time.Second)
}

type silent struct{}

func (silent) Handle(string, []byte) []byte { return nil }
"""


@pytest.mark.nightly
def test_only_goroutines_of_one_server_race_where_servers_are_processes(tmp_path: Path) -> None:
    """Each server's ticker writes a variable of the package. In the second test, a handler writes it, too."""
    package = shutil.copytree(Path(__file__).with_name("process_lab"), tmp_path / "lab") / "src" / "raft1"
    text = (package / "raft.go").read_text()
    text = text.replace('\t\t\ttester.RPC("Beat", nil)\n', "\t\t\tticks++\n").replace(
        "\tif method ==", "\tticks++\n\tif method =="
    )
    (package / "raft.go").write_text(f"{text}\nvar ticks int\n")
    (package / "raft_test.go").write_text((package / "raft_test.go").read_text() + SERVERS)
    found = results(tmp_path / "lab", "-k", "Server", "--race", "--seed", "1")
    assert kinds(found) == {"TestTwoServers3A": "passed", "TestOneServer3A": "DataRace"}
