"""Work in a copy of the command's process ends as it would in one of its threads."""

import os
import pickle
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial

import pytest
from waiting import wait_for

from raftkit.errors import ContractError, MachineFault, RunFailed, SuiteError
from raftkit.runner.child.client import RunCancelled, never_cancel
from raftkit.sessions.batch.workers.pool import WorkerProcesses

# A worker of pytest-xdist has a second thread, which holds no lock that these copies need.
pytestmark = pytest.mark.filterwarnings("ignore:This process .* is multi-threaded")


class Worker:
    def __init__(self, folder, should_stop):
        self.folder = folder

    def meet_another(self):
        (self.folder / f"{os.getpid()}.here").touch()
        wait_for(lambda: len(list(self.folder.glob("*.here"))) == 2)
        return os.getpid()

    def refuse(self):
        raise ContractError("it has no Make", advice="write one")

    def compute_for_ever(self):
        try:
            (self.folder / "begun").touch()
            while True:
                pass
        finally:
            time.sleep(0.25)  # the command repeats its signal meanwhile
            (self.folder / "cleaned").touch()

    def die(self):
        os.kill(os.getpid(), signal.SIGKILL)

    def stop(self):
        os.kill(os.getpid(), signal.SIGSTOP)
        return "continued"

    def close(self):
        (self.folder / f"{os.getpid()}.closed").touch()


@pytest.fixture
def processes(tmp_path, monkeypatch):
    monkeypatch.setattr(threading, "active_count", lambda: 1)
    with closing(WorkerProcesses(partial(Worker, tmp_path))) as processes:
        processes.start(2)
        yield processes


def test_calls_share_the_processes_which_close_their_workers(processes, tmp_path):
    with ThreadPoolExecutor(5) as threads:
        pids = set(threads.map(lambda _: processes.call(Worker.meet_another, never_cancel), range(5)))
    assert len(pids - {os.getpid()}) == 2
    processes.close()
    assert {int(file.stem) for file in tmp_path.glob("*.closed")} == pids


def test_an_error_is_raised_in_the_caller(processes):
    with pytest.raises(ContractError) as caught:
        processes.call(Worker.refuse, never_cancel)
    assert str(caught.value) == str(ContractError("it has no Make", advice="write one"))


def test_a_cancelled_call_cleans_up_and_its_process_goes_on(processes, tmp_path):
    with pytest.raises(RunCancelled):
        processes.call(Worker.compute_for_ever, (tmp_path / "begun").exists)
    assert (tmp_path / "cleaned").exists()
    with ThreadPoolExecutor(2) as threads:
        assert len(set(threads.map(lambda _: processes.call(Worker.meet_another, never_cancel), "ab"))) == 2


def test_a_stopped_process_goes_on(processes):
    assert processes.call(Worker.stop, never_cancel) == "continued"


def test_a_killed_process_is_a_fault_of_the_machine(processes):
    with pytest.raises(MachineFault):
        processes.call(Worker.die, never_cancel)


@pytest.mark.parametrize(("count", "threads"), [(1, 1), (2, 2)])
def test_nothing_is_forked_for_one_job_or_beside_other_threads(tmp_path, monkeypatch, count, threads):
    monkeypatch.setattr(threading, "active_count", lambda: threads)
    processes = WorkerProcesses(partial(Worker, tmp_path))
    processes.start(count)
    assert not processes.are_started


@pytest.mark.parametrize("error", [SuiteError("no step", file="a.yaml"), RunFailed.of("Panic", "it broke")])
def test_an_error_with_keywords_can_cross_the_connection(error):
    copy = pickle.loads(pickle.dumps(error))
    assert (type(copy), str(copy), vars(copy)) == (type(error), str(error), vars(error))
