"""A runner and its servers share a core during a test; other runners, new processes and later work do not."""

import fcntl
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from raftkit.model import Clock, Limits, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import ForVerdict
from raftkit.suite import suites_dir
from raftkit.support.processes import one_core
from raftkit.support.processes.one_core import join_core, leave_core, on_all_cores, sharing_a_core

ALL = os.sched_getaffinity(0) if sys.platform == "linux" else set()
pytestmark = pytest.mark.skipif(len(ALL) < 2, reason="there is no choice of cores")


@pytest.fixture(autouse=True)
def own_locks(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Other tests run at the same time, and hold the machine's locks."""
    monkeypatch.setattr(one_core, "LOCKED", f"{tmp_path}/cpu{{}}")
    for core in ALL:
        (tmp_path / f"cpu{core}").mkdir()


@pytest.fixture
def server() -> Iterator[int]:
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        yield process.pid


def reserve(core: int, stack: ExitStack) -> None:
    lock = os.open(one_core.LOCKED.format(core), os.O_RDONLY)
    stack.callback(os.close, lock)
    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)


def test_a_core_is_reserved_and_shared_until_the_outermost_block_ends(server: int) -> None:
    with ExitStack() as stack:
        with sharing_a_core():
            with sharing_a_core():
                join_core(server)
            (core,) = os.sched_getaffinity(0)
            assert os.sched_getaffinity(server) == {core}
            with pytest.raises(BlockingIOError):
                reserve(core, stack)
            with subprocess.Popen(["cat"], stdin=subprocess.PIPE, preexec_fn=leave_core) as build:
                assert os.sched_getaffinity(build.pid) == ALL
            with on_all_cores(), subprocess.Popen(["cat"], stdin=subprocess.PIPE) as world:
                assert os.sched_getaffinity(world.pid) == ALL
            assert os.sched_getaffinity(0) == {core}
        assert os.sched_getaffinity(0) == ALL
        reserve(core, stack)


@pytest.mark.parametrize("free", [{min(ALL, default=0)}, {max(ALL, default=0)}, set()])
def test_the_core_of_another_runner_is_not_taken(server: int, free: set[int]) -> None:
    with ExitStack() as stack, sharing_a_core():
        for core in ALL - free:
            reserve(core, stack)
        join_core(server)
        assert os.sched_getaffinity(0) == os.sched_getaffinity(server) == (free or ALL)


def test_nothing_moves_outside_a_test_or_without_the_folders(
    server: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    join_core(server)
    monkeypatch.setattr(one_core, "LOCKED", "/nowhere/{}")
    with sharing_a_core():
        join_core(server)
        assert os.sched_getaffinity(0) == os.sched_getaffinity(server) == ALL


@pytest.mark.slow
@pytest.mark.parametrize(("isolate", "cores"), [(True, {1}), (False, {len(ALL)})])
@pytest.mark.sandbox
def test_only_servers_in_other_processes_make_a_run_take_a_core(isolate: bool, cores: set[int]) -> None:
    mode = RunMode(isolate=isolate, apart=True, clock=Clock.VIRTUAL)
    request = RunRequest(
        suite=str(suites_dir() / "2A.yaml"),
        test="TestInitialElection2A",
        implementation="impls/reference/raft.py",
        seed=1,
        limits=Limits(),
        mode=mode,
        purpose=ForVerdict(live_logs=True),
    )
    seen = set()
    result = run_and_explain(request, on_log=lambda _: seen.add(len(os.sched_getaffinity(0))))
    assert (result.verdict, seen, os.sched_getaffinity(0)) == (Verdict.PASSED, cores, ALL)
