"""A pass says why ``go test`` may still fail, and what has not run."""

import json
from xml.etree import ElementTree as xml

import pytest
from packages import gotest, make_package, needs_go, results

from raftkit.report.files.junit import junit_xml
from raftkit.worlds.go._plain_go_test import read_vet_complaints

pytestmark = [needs_go, pytest.mark.slow]

LOOPS = """package raft

import ("sync"; "time")

var mu sync.Mutex

func poll() { for { mu.Lock(); mu.Unlock() } }
func pollUntil(done <-chan time.Time) { for { select { case <-done: return; default: } } }
func nap() { for { time.Sleep(time.Millisecond) } }
func apply(ch chan int) { n := 0; for n < 30000 { mu.Lock(); n++; mu.Unlock(); ch <- n }; close(ch) }
"""
TESTS = """
func TestPolls(t *testing.T) { go poll(); time.Sleep(2 * time.Second) }
func TestOften(t *testing.T) { for i := 0; i < 8; i++ { pollUntil(time.After(300 * time.Millisecond)) } }
func TestOnce(t *testing.T) { pollUntil(time.After(300 * time.Millisecond)) }
func TestSleeps(t *testing.T) { go nap(); time.Sleep(2 * time.Second) }
func TestWorks(t *testing.T) { ch := make(chan int); go apply(ch); for range ch {} }
func TestTester(t *testing.T) { go func() { for { mu.Lock(); mu.Unlock() } }(); time.Sleep(2 * time.Second) }
"""
ONE_SEED = ("--seed", "1", "-j", "1")


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    folder = make_package(tmp_path_factory.mktemp("loops"), TESTS, "testing time")
    (folder / "src/raft/loops.go").write_text(LOOPS)
    return folder


@pytest.mark.nightly
def test_only_a_students_loop_that_polls_for_long_gets_a_remark(lab):
    found = results(lab, *ONE_SEED)
    assert {test["verdict"] for test in found.values()} == {"passed"}
    behaviour_warnings = [(name, each) for name, test in found.items() for each in test.get("remarks", ())]
    assert [(name, each["kind"], each["summary"].split()[3]) for name, each in behaviour_warnings] == [
        ("TestPolls", "PollingLoop", "raft/loops.go:7"),
        ("TestOften", "PollingLoop", "raft/loops.go:8"),
    ]


def test_each_loop_is_named_and_fails_only_on_request(lab):
    done = gotest(lab, *ONE_SEED, "-n", "2")
    assert (done.returncode, done.stdout.count("warning: the loop at raft/loops.go")) == (0, 2)
    found = results(lab, *ONE_SEED, "--fail-on-warnings")
    assert (found["TestPolls"]["failure"]["kind"], found["TestOnce"]["verdict"]) == ("PollingLoop", "passed")


@pytest.mark.nightly
def test_a_finding_of_the_checks_that_go_test_runs_fails_the_command_after_its_tests(tmp_path):
    make_package(tmp_path, "func TestOne(t *testing.T) {}")
    (tmp_path / "src/raft/debug.go").write_text(
        'package raft\nimport ("log"; "sync")\n'
        "func copiesLock(mu sync.Mutex) {}\n"  # only `go vet` itself objects to this
        "func DPrintf(format string, a ...interface{}) { log.Printf(format, a...) }\n"
        'func describe() { for { DPrintf("%d", "text") } }\n'
    )
    done = gotest(tmp_path, *ONE_SEED, "--json", "r.json")
    report = json.loads((tmp_path / "r.json").read_text())
    assert (done.returncode, report["verdict"]) == (1, "failed")
    assert done.stdout.splitlines()[-1].startswith("FAIL  1 passed, 0 failed, go test would refuse the lab")
    (test,) = report["tests"]
    (warning,) = test["remarks"]
    assert (test["verdict"], warning["kind"]) == ("passed", "VetFinding")
    assert " raft/debug.go:5," in warning["summary"]
    assert warning["observed"].endswith("of wrong type string")
    from_cache = results(tmp_path, *ONE_SEED, "--fail-on-warnings")["TestOne"]
    assert from_cache["failure"]["kind"] == "VetFinding"


@pytest.mark.parametrize(
    ("said", "count"),
    [
        ("# [lab/raft]\nraft/raft.go:3:1: wrong\nraft/raft.go:4: wrong", 2),
        ("# lab/raft [lab/raft.test]\nraft/raft.go:3:1: undefined: x", 0),
        ("# [lab/raft]\nraft/raftkit_added.go:3:1: wrong", 0),
        ("# [lab/raft]\nvet: raft/raft.go:3:1: could not import x", 0),
        ("# [lab/raft]\nraft/raft.go:3:1: slices.Concat requires go1.22 or later (module is go1.21)", 0),
    ],
)
def test_what_comes_from_the_compiler_or_from_raftkits_changes_is_no_finding(tmp_path, said, count):
    assert len(read_vet_complaints(said, make_package(tmp_path, "") / "src")) == count


def test_tests_that_the_time_left_out_have_not_passed(lab):
    """In turn and without ``-n``, the first test gets all the time, however fast the machine is."""
    done = gotest(lab, *ONE_SEED, "--sequential", "--for", "1ms", "--json", "r.json", "--junit", "r.xml")
    report, last = json.loads((lab / "r.json").read_text()), done.stdout.splitlines()[-1]
    assert (done.returncode, report["verdict"], report["not_run"]) == (3, "inconclusive", 5)
    assert last.startswith("INCONCLUSIVE  ")
    assert ", 5 not run  " in last
    skipped = xml.parse(lab / "r.xml").findall(".//testcase[skipped]")
    assert [case.get("name") for case in skipped] == report["tests_not_run"]


def test_no_earlier_report_outlives_a_compile_error(tmp_path):
    make_package(tmp_path, "func TestOne(t *testing.T) { missing() }")
    (tmp_path / "r.json").write_text('{"schema_version": 1, "raftkit": "1.7.0"}')
    (tmp_path / "r.xml").write_bytes(junit_xml("gotest", [], properties={"verdict": "passed"}))
    done = gotest(tmp_path, "--json", "r.json", "--junit", "r.xml")
    assert (done.returncode, list(tmp_path.glob("r.*"))) == (4, [])
    assert "undefined: missing" in done.stderr


def test_a_pass_says_that_a_file_was_saved_since_the_build(tmp_path):
    save = f'os.WriteFile(`{tmp_path}/src/raft/new.go`, []byte("package raft"), 0o600)'
    make_package(tmp_path, f"func TestOne(t *testing.T) {{ {save} }}", "os testing")
    assert "warning: src/raft/new.go changed during the session" in gotest(tmp_path).stdout
    assert "warning" not in gotest(tmp_path).stdout
