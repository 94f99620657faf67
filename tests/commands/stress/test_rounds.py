"""The loop of a stress run, and the local pool, with workers that run nothing."""

import cProfile
import io
import itertools
import resource
import threading
import time
from contextlib import closing
from pathlib import Path

import pytest
from stress_fakes import asked

from raftkit.model import Result, Verdict
from raftkit.runner.child.client import RunCancelled
from raftkit.sessions.batch.loop import BatchLoop
from raftkit.sessions.batch.plan.options import StopCondition
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.record.batch_folder import begin
from raftkit.sessions.batch.record.journal import JOURNAL_FILE, Entry, read_journal
from raftkit.sessions.batch.views.live_view import PlainView
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.sessions.batch.workers.task import RunTask, TaskFiles, TaskOutcome

DEADLY = 104


class InstantWorker:
    """Every run passes at once."""

    def __init__(self, should_stop) -> None:
        self.should_stop = should_stop

    def make(self, task):
        result = Result(id="Test0", part="2A", title="a test", verdict=Verdict.PASSED, seed=task.seed)
        return TaskOutcome(task=task, result=result)

    def close(self) -> None:
        pass


def stress(folder: Path, worker: type[InstantWorker], runs: int) -> tuple[BatchLoop, list[Entry]]:
    progress = begin(asked(tests=1, seeds=Seeds(first=100, count=runs)), folder, jobs=2)
    views = [PlainView(io.StringIO())]
    with BatchLoop(progress, LocalPool(2, worker), TaskFiles(), views, StopCondition()) as loop:
        loop.run()
    return loop, list(read_journal(folder / JOURNAL_FILE, Entry))


def test_a_run_that_is_lost_with_its_workers_is_an_error_and_others_are_made(tmp_path):
    class MortalWorker(InstantWorker):
        def make(self, task):
            return TaskOutcome(task=task, is_lost=True) if task.seed == DEADLY else super().make(task)

    loop, entries = stress(tmp_path, MortalWorker, runs=10)
    assert sorted(entry.seed for entry in entries) == list(range(100, 110))
    [lost] = [entry for entry in entries if entry.verdict is Verdict.ERROR]
    assert (lost.seed, lost.broke.summary) == (DEADLY, "the worker process died twice while it ran this test")
    assert loop._progress.troubles == []


@pytest.mark.slow
def test_pool_loop_and_journal_make_few_calls_for_each_result(tmp_path):
    """Calls are counted, because processor time varies by machine. A run itself makes tens of thousands."""
    with cProfile.Profile() as profile:
        _, entries = stress(tmp_path, InstantWorker, runs=2000)
    assert len(entries) == 2000
    assert sum(function.callcount for function in profile.getstats()) / len(entries) < 250  # 110 today


def test_a_closed_output_ends_the_runs_under_way_and_removes_their_folders(tmp_path, monkeypatch):
    class EndlessWorker(InstantWorker):
        def make(self, task):
            Path(task.folder).mkdir()
            monkeypatch.setattr("raftkit.sessions.batch.loop.is_silenced", lambda stream: True)
            while not self.should_stop():
                time.sleep(0.01)
            raise RunCancelled

    loop, entries = stress(tmp_path, EndlessWorker, runs=10)
    assert entries == []
    assert list(tmp_path.glob("Test*")) == []
    assert loop._progress.ending.verdict == "interrupted"


def test_after_a_stop_the_run_under_way_is_finished_and_no_other_begins():
    has_begun, calls = threading.Event(), itertools.count()
    may_end = threading.Event()

    class SlowWorker(InstantWorker):
        def make(self, task):
            has_begun.set()
            may_end.wait(30)
            return super().make(task)

    def should_stop() -> bool:
        if has_begun.is_set() and next(calls):  # the pool has obeyed the call before this one
            may_end.set()
        return has_begun.is_set()

    tasks = (RunTask(implementation="/raft.py", seed=seed) for seed in itertools.count())
    with closing(LocalPool(1, SlowWorker)) as pool:
        assert [outcome.task.seed for outcome in pool.outcomes(tasks, should_stop)] == [0]


def test_a_large_pool_may_open_the_pipes_of_all_its_runner_children():
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (256, before[1]))
    try:
        LocalPool(2, InstantWorker).close()
        assert resource.getrlimit(resource.RLIMIT_NOFILE)[0] == 256
        LocalPool(64, InstantWorker).close()
        assert resource.getrlimit(resource.RLIMIT_NOFILE)[0] > 512
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, before)
