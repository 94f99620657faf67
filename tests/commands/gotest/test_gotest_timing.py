"""Messages and loops take virtual time: no correct lab fails by it, and no test gets weaker."""

import re
import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

import pytest
from packages import needs_go, results

from raftkit.model import SECOND, Clock, Limits, RunMode
from raftkit.runner.gotest.build import Package, build_tests
from raftkit.runner.gotest.go_test_output import read_output
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.verdict import Ending, judge

pytestmark = [pytest.mark.slow, needs_go]

HERE = Path(__file__).parent
LIMITS = Limits(test_ns=20 * SECOND)


@dataclass(frozen=True)
class Service:
    """The tests of timing_package, built."""

    program: GoTestProgram
    root: Path

    def run(self, test: str, seed: int = 1) -> tuple[str, Ending | None]:
        ended = self.program.run_test(test, seed, Path(tempfile.mkdtemp(dir=self.root.parent)))
        return ended.output.read_text(), judge(
            test, ended, read_output(ended.output, has_stacks=ended.has_stacks), LIMITS, self.root
        )

    def figures(self, test: str, seed: int = 1) -> dict[str, int]:
        text, ending = self.run(test, seed)
        assert ending is None, text
        return {name: int(number) for name, number in re.findall(r"^(\w+)=(\d+)$", text, re.MULTILINE)}


def build(folder: Path) -> Service:
    root = shutil.copytree(HERE / "kv_lab" / "src", folder.resolve() / "src")
    package = Package(shutil.copytree(HERE / "timing_package", root / "service"), root, "6.824/service")
    program = build_tests(package, RunMode(), folder)
    return Service(GoTestProgram(program, Clock.VIRTUAL, LIMITS), root)


@pytest.fixture(scope="module")
def service(tmp_path_factory: pytest.TempPathFactory) -> Service:
    return build(tmp_path_factory.mktemp("timing"))


@pytest.mark.parametrize(
    "spin", ["Atomic", "HoldingTheLock", "TwoLocks", "TinySleep", "ClosedChannel", "Goto", "GotoAndContinue"]
)
def test_a_spinning_loop_is_cheap_and_leaves_its_lock_to_others(
    service: Service, spin: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """In real time, such a loop makes many million turns in these ten seconds."""
    monkeypatch.setenv("SPIN", spin)
    figures = service.figures("TestSpin")
    assert 10_000 < figures["turns"] < 100_000
    assert figures["lock_wait_ms"] < 10 + 8  # the whole process may also stand still, for up to 8 ms
    assert service.figures("TestSpin") == figures != service.figures("TestSpin", seed=2)


@pytest.mark.parametrize(
    ("test", "kind"),
    [("TestForeverAndWaits", "TestLimitExceeded"), ("TestForeverAndComplains", "TestFailed")],
)
def test_a_loop_without_end_is_named_in_the_failure(service: Service, test: str, kind: str) -> None:
    lines = (HERE / "timing_package" / "service.go").read_text().splitlines()
    line = next(number for number, text in enumerate(lines, 1) if "never ends" in text)
    _, ending = service.run(test)
    assert ending is not None
    assert ending.failure.kind == kind
    assert f"a loop at service/service.go:{line} " in repr(ending.failure)


def test_a_scan_of_a_long_log_is_no_spin(service: Service) -> None:
    assert service.figures("TestScan") == {"ms": 0}
    assert "spinning" not in service.run("TestScan")[0]


def test_the_clock_moves_a_little_in_a_long_loop_of_the_tester(service: Service) -> None:
    """A test whose clock stands for some real seconds counts as hung."""
    assert 100 <= service.figures("TestCleanUp")["ns"] < 110  # a reading takes time, too


def test_goroutines_begin_late_unless_the_test_measures(service: Service) -> None:
    assert 90 < service.figures("TestLateStarts")["late"] < 150  # of 400
    assert service.figures("TestSpeedOfStarts") == {"late": 0}


def test_a_test_of_memory_has_time_for_its_calls(service: Service) -> None:
    """The course's test makes 200,000 calls within 120 s, and a clerk may send a second message for each."""
    assert 0 < service.figures("TestMemManyClients")["call_us"] < 150


def test_a_clerk_that_asks_again_at_once_lets_time_pass_with_few_calls(service: Service) -> None:
    assert 100 < service.figures("TestNoLeader")["calls"] < 300


def test_two_readings_of_the_testers_clock_differ_and_a_sleep_ends_late(service: Service) -> None:
    figures = service.figures("TestReadings")
    assert 0 < figures["difference_ns"] < 100
    assert figures["overslept_ns"] > 0


def test_the_load_differs_by_seed_and_each_fault_meets_all_clients(service: Service) -> None:
    runs = [service.figures("TestLoad", seed) for seed in range(12)]
    operations = [run["operations"] for run in runs]
    assert 400 < min(operations) < max(operations) / 1.5 < 3000
    assert min(run["met_by_faults"] for run in runs) >= 45  # of 5 clients at 10 faults


def test_clients_rest_longer_if_the_saved_state_is_large(
    service: Service, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Else a long test with a growing log would exceed the limit of processor time."""
    usual = [service.figures("TestLoad", seed)["operations"] for seed in range(6)]
    monkeypatch.setenv("SAVED", "10000000")
    large = [service.figures("TestLoad", seed)["operations"] for seed in range(6)]
    assert min(large) > 500
    assert sum(large) < 0.9 * sum(usual)


def test_debug_output_does_not_change_a_run(service: Service, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("VERBOSE", raising=False)
    quiet = service.figures("TestDebugOutput")
    monkeypatch.setenv("VERBOSE", "1")
    assert "tick 199" in service.run("TestDebugOutput")[0]
    assert service.figures("TestDebugOutput") == quiet


def test_collecting_garbage_does_not_change_a_run(service: Service, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GARBAGE", "1")
    little = service.figures("TestGarbage")
    monkeypatch.setenv("GARBAGE", "500000")
    much = service.figures("TestGarbage")
    assert much["collections"] > little["collections"] + 3
    assert much["order"] == little["order"]


@pytest.mark.nightly
def test_a_failure_after_a_servers_memory_was_measured_needs_real_time(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """In one process, the heap of the tester and its clerks counts, too."""
    tester = shutil.copytree(HERE / "process_lab", tmp_path / "lab") / "src" / "tester1" / "tester.go"
    tester.write_text(tester.read_text().replace("select {}", "runtime.ReadMemStats(&runtime.MemStats{})"))
    arguments = ("kvsrv", "--impl", "lab")
    assert results(tmp_path, *arguments)["TestReliablePut"]["verdict"] == "passed"
    monkeypatch.setenv("KV_BUG", "lost")
    failed = results(tmp_path, *arguments)["TestReliablePut"]
    assert failed["verdict"] == "not_applicable"
    assert "needs --real: the test measures one server's memory" in failed["reason"]
