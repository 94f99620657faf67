"""The same seed gives the same bytes, wherever the implementation runs."""

import re
import shutil
from pathlib import Path

import pytest

from raftkit.model import Limits, Result, RunMode
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.suite import suites_dir

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[3]
TESTS = (
    "TestInitialElection2A",
    "TestManyElections2A",
    "TestRejoin2B",
    "TestPersist22C",
    "TestUnreliableAgree2C",
    "TestSnapshotInstallUnCrash2D",
)


def run(
    test: str,
    implementation: Path,
    seed: int,
    trace: Path,
    *,
    isolate: bool,
    apart: bool = False,
    suite: Path | None = None,
) -> Result:
    request = RunRequest(
        suite=str(suite or suites_dir() / f"{test[-2:]}.yaml"),
        test=test,
        implementation=str(implementation),
        seed=seed,
        limits=Limits(),
        trace_file=str(trace),
        mode=RunMode(isolate=isolate, apart=apart),
    )
    return CHILD.run(request, RunInfo(part=test[-2:], title=test, servers=3))


CHILD = RunnerClient()


@pytest.fixture(scope="module", autouse=True)
def _end_of_the_child():
    yield
    CHILD.close()


@pytest.mark.parametrize(("implementation", "seed"), [("reference", 1), ("reference_asyncio", 2)])
@pytest.mark.parametrize("test", TESTS)
@pytest.mark.sandbox
def test_a_locked_process_gives_the_same_bytes(
    test: str, implementation: str, seed: int, tmp_path: Path
) -> None:
    """The reference in both of its styles."""
    here, there = tmp_path / "here.jsonl", tmp_path / "there.jsonl"
    local = run(test, ROOT / "impls" / implementation, seed, here, isolate=False)
    isolated = run(test, ROOT / "impls" / implementation, seed, there, isolate=True)
    assert here.read_bytes() == there.read_bytes()
    assert (local.verdict, local.trace_digest) == (isolated.verdict, isolated.trace_digest)


@pytest.mark.parametrize("deviations", [0, 40])
@pytest.mark.sandbox
def test_schedulers_become_first_in_first_out_alike(deviations: int, tmp_path: Path) -> None:
    """Here and in a locked process, in one world and apart; and the seed's choices are not all the same ones."""
    lab = (suites_dir() / "2C.yaml").read_text()
    bound = lab.replace("  TestPersist22C:\n", f"  TestPersist22C:\n    deviations: {deviations}\n", 1)
    suite = tmp_path / "2C.yaml"
    suite.write_text(bound)
    digests = {}
    for apart in (False, True):
        here, there = (
            run(
                "TestPersist22C",
                ROOT / "impls" / "reference",
                1,
                tmp_path / "trace.jsonl",
                isolate=isolate,
                apart=apart,
                suite=suite,
            )
            for isolate in (False, True)
        )
        assert (here.verdict, here.trace_digest) == ("passed", there.trace_digest)
        digests[apart] = here.trace_digest
    free = run("TestPersist22C", ROOT / "impls" / "reference", 1, tmp_path / "trace.jsonl", isolate=False)
    assert free.trace_digest not in digests.values()


@pytest.mark.parametrize("implementation", ["reference", "reference_asyncio"])
@pytest.mark.parametrize("test", ["TestManyElections2A", "TestPersist22C", "TestSnapshotInstallUnCrash2D"])
@pytest.mark.sandbox
def test_servers_apart_pass_and_give_the_same_bytes(test: str, implementation: str, tmp_path: Path) -> None:
    """With a process for each server, and a new one after each crash, as with a world for each in this process."""
    here, there = tmp_path / "here.jsonl", tmp_path / "there.jsonl"
    local = run(test, ROOT / "impls" / implementation, 1, here, isolate=False, apart=True)
    isolated = run(test, ROOT / "impls" / implementation, 1, there, isolate=True, apart=True)
    assert here.read_bytes() == there.read_bytes()
    assert (local.verdict, isolated.verdict, local.trace_digest) == (
        "passed",
        "passed",
        isolated.trace_digest,
    )
    assert isolated.cpu_seconds > 0.0


def test_servers_apart_go_on_when_a_timer_falls_between_two_steps(tmp_path: Path) -> None:
    """With these timeouts and this seed, one server has such a timer while another is due."""
    source = (ROOT / "impls" / "reference" / "raft.py").read_text()
    slower, count = re.subn(
        r"(?m)^ELECTION_TIMEOUT_SECONDS = .*", "ELECTION_TIMEOUT_SECONDS = (0.42, 0.72)", source
    )
    (tmp_path / "raft.py").write_text(slower)
    result = run("TestReliableChurn2C", tmp_path, 2, tmp_path / "trace.jsonl", isolate=False, apart=True)
    assert (count, result.verdict) == (1, "passed")


@pytest.mark.parametrize("apart", [False, True], ids=["together", "apart"])
@pytest.mark.parametrize(
    "wrong",
    [
        "tests/end_to_end/broken/keeps_the_lock.py",
        "tests/end_to_end/broken/locks_in_two_orders.py",
        "tests/end_to_end/broken/raises_in_a_thread.py",
        "tests/end_to_end/broken/spins_in_a_handler.py",
        "impls/mutants/two_leaders.py",
    ],
)
@pytest.mark.sandbox
def test_failures_are_the_same(wrong: str, apart: bool, tmp_path: Path) -> None:
    """Verdict, words, evidence and trace: whoever looks for a mistake sees no difference."""
    path = tmp_path / Path(wrong).name  # a copy: in the locked process, links lead nowhere
    shutil.copy(ROOT / wrong, path)
    shutil.copy(ROOT / "impls/reference/raft.py", tmp_path / "reference.py")
    here, there = tmp_path / "here.jsonl", tmp_path / "there.jsonl"
    local = run("TestBasicAgree2B", path, 1, here, isolate=False, apart=apart)
    isolated = run("TestBasicAgree2B", path, 1, there, isolate=True, apart=apart)
    assert here.read_bytes() == there.read_bytes()
    assert local.failure == isolated.failure
    assert local.verdict == isolated.verdict
