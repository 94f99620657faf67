"""What raftkit itself uses counts against no implementation, and all processor time is reported."""

import resource
import subprocess
import sys
from itertools import chain, repeat
from pathlib import Path
from unittest.mock import Mock

import pytest

from raftkit.model import Limits, Result, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.child.heartbeat import OBJECTS_PER_SLICE, held_bytes
from raftkit.runner.child.messages import CommandReceived, Done, Heartbeat, Ready
from raftkit.runner.child.watchdog import LimitHit, Watchdog
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.setup.isolation import shared_watchdog
from raftkit.suite import suites_dir
from raftkit.support.paths import impls_dir
from raftkit.support.processes.stats import ProcessSample, descendants_cpu_seconds

MIB = 2**20
ABOUT = RunInfo(part="mini", title="mini", servers=3)
SENDER = """
import threading, time

class Raft:
    def __init__(self, peers, me, persister, apply_ch):
        self.peers, self.me = peers, me
        threading.Thread(target=self.body).start()
    def start(self, command): return -1, 1, False
    def get_state(self): return 1, self.me == 0
    def kill(self): pass
    def take(self, args): return 0
    def body(self):
        {body}
"""


def run(tmp_path: Path, body: str, steps: str, limits: Limits, mode: RunMode | None = None):
    suite, implementation = tmp_path / "mini.yaml", tmp_path / "mini_raft.py"
    suite.write_text(
        f"part: mini\ntitle: mini\ntests:\n  TestMini: {{title: mini, servers: 3, steps: [{steps}]}}\n"
    )
    implementation.write_text(SENDER.format(body=body))
    request = RunRequest(
        suite=str(suite),
        test="TestMini",
        implementation=str(implementation),
        seed=1,
        limits=limits,
        mode=mode or RunMode(),
    )
    child = RunnerClient()
    try:
        return child.run(request, ABOUT)
    finally:
        child.close()


BUSY_HARNESS = "{repeat: 950, steps: [{repeat: 1000, steps: [{sleep: 0ms}]}]}"
"""Nearly as many steps as a test may take, so that even a fast machine needs more than the limit below."""


@pytest.mark.slow
@pytest.mark.parametrize("isolate", [False, True])
@pytest.mark.sandbox
def test_the_time_of_the_harness_is_not_the_implementations(tmp_path, isolate):
    """The limit is three heartbeats: the time since the last one is not divided yet, and a sample may be unlucky."""
    result = run(tmp_path, "pass", BUSY_HARNESS, Limits(cpu_seconds=1.5), RunMode(isolate=isolate))

    assert result.verdict is Verdict.PASSED
    assert result.cpu_seconds > 1.5


@pytest.mark.slow
def test_a_parent_that_has_stalled_reads_all_heartbeats_before_it_judges(monkeypatch):
    """The oldest one says that the harness has used a second; by now the process has used nine."""
    passed = Result(
        id="TestMini", part="mini", title="mini", verdict=Verdict.PASSED, seed=1, trace_digest="0"
    )
    process = Mock(is_open=True, cpu_seconds=0.0, resident_bytes=0)
    process.listen.side_effect = [[Ready(), CommandReceived()], [Heartbeat(1), Heartbeat(9)], [Done(passed)]]
    process.sample.side_effect = chain([ProcessSample(0, "R")], repeat(ProcessSample(9, "R")))
    monkeypatch.setattr("raftkit.runner.child.client.Process", lambda *arguments, **options: process)
    request = RunRequest(suite="", test="TestMini", implementation="", seed=1, limits=Limits(cpu_seconds=2))

    assert RunnerClient().run(request, ABOUT) == passed


@pytest.mark.slow
def test_the_time_of_the_implementation_counts(tmp_path):
    result = run(
        tmp_path, "while True: sum(range(10**6)); time.sleep(0.001)", "{sleep: 100s}", Limits(cpu_seconds=1.0)
    )

    assert result.failure.kind == "CpuLimit"


@pytest.mark.parametrize(
    ("only_harness", "reported", "used", "strike"),
    [
        (False, ProcessSample(), ProcessSample(0, "R", 101 * MIB), LimitHit.MEMORY),
        (False, ProcessSample(0, "?", 500 * MIB), ProcessSample(0, "R", 599 * MIB), None),
        (False, ProcessSample(0, "?", 500 * MIB), ProcessSample(0, "R", 601 * MIB), LimitHit.MEMORY),
        (False, ProcessSample(50), ProcessSample(59, "R"), None),
        (False, ProcessSample(50), ProcessSample(61, "R"), LimitHit.CPU),
        (False, ProcessSample(241), ProcessSample(242, "R"), LimitHit.HARNESS),
        (True, ProcessSample(), ProcessSample(239, "R", 2047 * MIB), None),
        (True, ProcessSample(), ProcessSample(0, "R", 2049 * MIB), LimitHit.HARNESS),
    ],
)
def test_the_watchdog_takes_the_harness_off(only_harness, reported, used, strike):
    dog = Watchdog(
        Limits(cpu_seconds=10, memory_bytes=100 * MIB), 0.0, ProcessSample(), only_harness=only_harness
    )
    dog.harness = reported

    assert dog.look(0.1, used) is strike


@pytest.mark.slow
def test_a_harness_past_its_own_limit_blames_no_implementation(tmp_path, monkeypatch):
    monkeypatch.setattr("raftkit.runner.child.watchdog.HARNESS_FACTOR", 0.001)

    result = run(tmp_path, "pass", BUSY_HARNESS, Limits())

    assert (result.verdict, result.failure.kind) == (Verdict.ERROR, "HarnessLimit")


def test_the_harness_holds_its_own_data_once_and_nothing_of_the_implementation():
    class Raft:
        def __init__(self):
            self.log = b"r" * MIB

    shared = b"h" * MIB

    assert MIB < max(held_bytes([{"a": [shared], "b": (shared, Raft())}])) < 1.01 * MIB


@pytest.mark.slow
def test_much_memory_is_added_up_between_heartbeats():
    """Adding it up in one go left the parent without heartbeats, and a correct Raft was said to hang."""
    sums = list(held_bytes([list(range(1_000, 1_000 + 2 * OBJECTS_PER_SLICE))]))

    assert len(sums) == 3
    assert sums == sorted(sums)


@pytest.mark.slow
def test_the_time_of_a_process_that_still_runs_is_counted():
    before = descendants_cpu_seconds()
    burns = "import time\nwhile time.process_time() < 0.2: pass\nprint(flush=True); input()"
    with subprocess.Popen(
        [sys.executable, "-c", burns], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as child:
        child.stdout.readline()
        running = descendants_cpu_seconds() - before
        child.communicate(b"\n")

    assert 0.15 < running <= descendants_cpu_seconds() - before + 0.02


@pytest.mark.nightly
@pytest.mark.parametrize("options", [["-j", "2"], ["--isolate", "--apart"]])
@pytest.mark.sandbox
def test_the_last_line_has_all_processor_time_of_the_command(tmp_path, options):
    command = [
        sys.executable,
        "-m",
        "raftkit",
        "test",
        "2A",
        "--impl",
        str(impls_dir() / "reference"),
        "--seed",
        "1",
    ]
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    done = subprocess.run([*command, *options], cwd=tmp_path, capture_output=True, text=True, check=True)
    used = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before

    printed = float(done.stdout.split(" s CPU")[-2].split()[-1])

    assert 0.8 * used < printed < used + 0.1


@pytest.mark.slow
def test_the_clients_of_churn_are_bounded():
    request = RunRequest(
        suite=str(suites_dir() / "2C.yaml"),
        test="TestReliableChurn2C",
        implementation=str(impls_dir() / "reference"),
        seed=1,
        limits=Limits(),
    )

    assert 500 <= run_and_explain(request).commits <= 800


@pytest.mark.parametrize(
    ("first", "second", "first_now", "strike"),
    [
        (90, 5, 90, None),  # more than an equal share
        (60, 50, 60, LimitHit.MEMORY),
        (60, 50, 20, None),  # it has freed memory
        (60, 50, None, None),  # it has ended
    ],
)
def test_the_memory_of_a_tests_processes_counts_together(monkeypatch, first, second, first_now, strike):
    def sample(pid, grown):
        return None if grown is None else ProcessSample(0, "R", (30 + grown) * MIB, pid)

    monkeypatch.setattr(
        "raftkit.runner.child.watchdog.sample_of", lambda pid: sample(pid, {1: first_now}[pid])
    )
    watch = shared_watchdog(Limits(memory_bytes=100 * MIB))
    one, other = (watch(0.0, sample(pid, 0)) for pid in (1, 2))

    assert one.look(0.1, sample(1, first)) is None
    assert other.look(0.1, sample(2, second)) is strike
