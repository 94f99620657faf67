"""A verdict does not depend on what a lab prints, and a clerk that retries for ever is shown with its calls."""

import re
import shutil
from pathlib import Path
from typing import Any

import pytest
from packages import LAB, make_package, needs_go, results

pytestmark = [pytest.mark.slow, pytest.mark.same_path, needs_go]

PRINTS = {
    "Unfinished": 'fmt.Print("no line break")',
    "Pass": 'fmt.Print("\\n\\x16--- PASS: " + t.Name() + " (0.00s)\\nPASS\\n")',
    "Fail": 'fmt.Print("\\n\\x16--- FAIL: " + t.Name() + " (0.00s)\\nFAIL\\n")',
    "Panic": 'fmt.Print("\\npanic: test timed out after 1s\\nfatal error: x\\nSIGQUIT: quit\\n")',
    "Race": 'println("WARNING: DATA RACE")',
    "Note": 'fmt.Print("\\nraftkit: needs --real: x\\nraftkit: unfinished search: x\\n")',
    "Bytes": "for i := 0; i < 512; i++ { os.Stdout.Write([]byte{byte(i)}) }",
    "Closed": "os.Stdout.Close()",
}
ENDS = {
    "Passes": ("", "passed", None),
    "Fails": ('t.Fatal("wrong")', "failed", "TestFailed"),
    "Skips": ("t.Skip()", "vacuous", "Skipped"),
    "Panics": ('go func() { panic("real") }(); time.Sleep(time.Hour)', "crashed", "Panic"),
    "Exits": ("os.Exit(1)", "crashed", "ProcessDied"),
    "Hangs": ("time.Sleep(time.Hour)", "timed_out", "TestLimitExceeded"),
}
AT_THE_START = """
func init() { fmt.Print("TestImagined\\nno line break") }

func TestFailsInSubtest(t *testing.T) { t.Run("a", func(*testing.T) {}); t.Run("b", (*testing.T).Fail) }

func skip(t *testing.T) { t.Parallel(); t.Skip() }

func TestSkipsAllSubtests(t *testing.T) { t.Run("a", skip); t.Run("b", func(t *testing.T) { t.Run("c", skip) }) }

func TestSkipsOneSubtest(t *testing.T) { t.Run("a", skip); t.Run("b", func(t *testing.T) { t.Parallel() }) }
"""
WITH_SUBTESTS = {
    "TestFailsInSubtest": ("failed", "TestFailed"),
    "TestSkipsAllSubtests": ("vacuous", "Skipped"),
    "TestSkipsOneSubtest": ("passed", None),
}


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Path:
    tests = (
        f"func Test{ending}After{name}(t *testing.T) {{ {prints}; {end} }}\n"
        for name, prints in PRINTS.items()
        for ending, (end, _, _) in ENDS.items()
    )
    return make_package(
        tmp_path_factory.mktemp("prints"), AT_THE_START + "".join(tests), "fmt os testing time"
    )


def ends(tests: dict[str, dict[str, Any]]) -> dict[str, tuple[str, str | None]]:
    return {name: (test["verdict"], (test.get("failure") or {}).get("kind")) for name, test in tests.items()}


def test_each_ending_has_its_verdict_whatever_was_printed(lab: Path) -> None:
    """The first test is listed although a line is unfinished, and no test is made up."""
    expected = {f"Test{ending}After{name}": end[1:] for name in PRINTS for ending, end in ENDS.items()}
    found = results(lab, "-j", "1", "--total-limit", "2000s", "--fail-on-warnings")
    assert ends(found) == WITH_SUBTESTS | expected


def test_the_same_holds_in_real_time(lab: Path) -> None:
    """Only the test that hangs gets a short limit, which the others might exceed on a busy machine."""
    others = "|".join(ending for ending in ENDS if ending != "Hangs")
    found = results(lab, "--real", "-j", "1", "-run", f"({others})AfterUnfinished")
    found |= results(lab, "--real", "-j", "1", "--test-limit", "2s", "-run", "HangsAfterUnfinished")
    assert ends(found) == {f"Test{ending}AfterUnfinished": end[1:] for ending, end in ENDS.items()}


def test_a_lab_may_send_its_standard_output_elsewhere(tmp_path: Path) -> None:
    """Go's own lines go there, too."""
    silent = "func init() { os.Stdout, _ = os.Open(os.DevNull) }\n\nfunc TestQuiet(t *testing.T) {}\n"
    assert ends(results(make_package(tmp_path, silent, "os testing"))) == {"TestQuiet": ("passed", None)}


CLERK = """package service

import (
	"time"

	"6.824/labrpc"
)

type Reply struct{ Err string }

type Server struct{}

func (s *Server) Get(key *int, reply *Reply) { reply.Err = []string{"OK", "ErrWrongLeader", "ErrWrongGroup"}[*key] }

func Get(end *labrpc.ClientEnd, keys ...int) {
	for {
		for _, key := range keys {
			var reply Reply
			if end.Call("Server.Get", &key, &reply) && reply.Err == "OK" {
				return
			}
		}
		time.Sleep(100 * time.Millisecond)
	}
}
"""
TESTS = """package service

import (
	"testing"
	"time"

	"6.824/labrpc"
)

func connect() *labrpc.ClientEnd {
	network := labrpc.NewNetwork()
	network.Serve(0, &Server{})
	end := network.NewEnd(0)
	network.Enable(end, true)
	return end
}

func TestRetries(t *testing.T) { end := connect(); Get(end, 0); Get(end, 1, 1, 2) }

func TestWaits(t *testing.T) {
	for end := connect(); ; time.Sleep(time.Second) {
		Get(end, 0)
	}
}
"""


def test_a_clerk_that_retries_for_ever_is_shown_with_its_calls(tmp_path: Path) -> None:
    """A test that goes on with calls that return is not."""
    root = shutil.copytree(LAB / "src", tmp_path / "src")
    (root / "service").mkdir()
    (root / "service/client.go").write_text(CLERK)
    (root / "service/test_test.go").write_text(TESTS)
    found = results(root / "service", "-j", "1", "--test-limit", "30s")
    retries, waits = (found[test]["failure"] for test in ("TestRetries", "TestWaits"))
    counts = re.search(
        r"the loop at service/client.go:16 has made (\d+) turns in 30 s; among its calls: "
        r'(\d+) × Server.Get \(Err "ErrWrongLeader"\), (\d+) × Server.Get \(Err "ErrWrongGroup"\)$',
        retries["observed"],
    )
    assert counts, retries
    turns, first, second = map(int, counts.groups())
    assert 200 < turns <= 301
    assert {(first + 1) // 2, second} <= {turns - 1, turns}
    assert "loop" not in waits["observed"]
    assert retries["advice"] == waits["advice"] == ""
