"""``raftkit stress --dask``: the same results as on one machine, whatever happens to the others."""

import json
import os
import signal
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import msgspec
import pytest
from dask_cluster import WITHOUT_DASK, LocalDaskCluster
from waiting import wait_for

from raftkit.sessions.batch.dask import ClusterError
from raftkit.sessions.batch.dask.bundle import pack
from raftkit.sessions.batch.dask.cluster import DaskCluster
from raftkit.sessions.batch.dask.pool import TaskChunk, receive_outcomes, run_chunk
from raftkit.sessions.batch.dask.version_check import engine
from raftkit.sessions.batch.record.journal import Entry, read_journal
from raftkit.sessions.batch.workers.suite_worker import SuiteWorker
from raftkit.sessions.batch.workers.task import BatchTask

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[4]
UNSOUND = """\
import random, threading, time
from reference import Raft as Sound

class Raft(Sound):
    def __init__(self, peers, me, persister, apply_ch):
        super().__init__(peers, me, persister, apply_ch)
        threading.Thread(target=self.fall_over).start()

    def fall_over(self):
        time.sleep(random.uniform(0.1, 8))
        if random.random() < 0.3:
            print("in", __file__)
            raise ValueError(f"server fell over in {__file__}")
"""
WALL = ("wall_seconds", "cpu_seconds", "memory_mb", "trace_file")
"""What may differ from one time to the next."""


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A user's folder: an implementation that fails now and then, with a module beside it."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    (tmp_path / "raft.py").write_text(UNSOUND)
    (tmp_path / "reference.py").write_bytes((ROOT / "impls/reference/raft.py").read_bytes())
    return tmp_path


def start(*arguments: str) -> "subprocess.Popen[str]":
    command = [sys.executable, str(ROOT / "cli.py"), *arguments]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def raftkit(*arguments: str) -> "subprocess.CompletedProcess[str]":
    running = start(*arguments)
    stdout, stderr = running.communicate(timeout=240)
    return subprocess.CompletedProcess(arguments, running.returncode, stdout, stderr)


def lines(folder: str) -> list[dict]:
    """The journal, in the order of tests and seeds, without what may differ."""
    found = [
        {name: value for name, value in msgspec.to_builtins(entry).items() if name not in WALL}
        for entry in read_journal(Path(folder) / "journal.jsonl", Entry)
    ]
    for line in found:
        for check in line.get("checks", ()):
            del check["wall_seconds"]
    return sorted(found, key=lambda line: (line["test"], line["seed"]))


def evidence(folder: str) -> dict[str, object]:
    """All that was kept of runs, without the name of their folder."""
    found: dict[str, object] = {}
    for file in Path(folder).glob("Test*/*"):
        found[f"{file.parent.name}/{file.name}"] = file.read_bytes().replace(f"{folder}/".encode(), b"")
        if file.name == "result.json":
            result = json.loads(file.read_text())
            found[f"{file.parent.name}/{file.name}"] = {key: result[key] for key in result.keys() - set(WALL)}
    return found


def is_idle(cluster: LocalDaskCluster) -> bool:
    return not cluster.runner_children() and not cluster.worker_folders()


@pytest.mark.nightly
def test_the_results_are_those_of_one_machine_though_a_worker_dies(cluster: LocalDaskCluster, folder: Path):
    """Journals and evidence, traces byte for byte: where a run was made is not to be seen."""
    what = ["stress", "TestInitialElection2A", "TestManyElections2A", "--seeds", "1..24", "--keep", "all"]
    far = start(*what, "--dask", cluster.address, "-o", "far")
    wait_for(lambda: Path("far/journal.jsonl").exists() and len(lines("far")) >= 3)
    os.kill(cluster.workers()[0], signal.SIGKILL)
    assert len(lines("far")) < 48
    near = raftkit(*what, "-j", "1", "-o", "near")
    stdout, stderr = far.communicate(timeout=240)
    assert (far.returncode, near.returncode, stderr) == (1, 1, ""), stdout + near.stdout
    assert len(lines("far")) == 48
    assert lines("far") == lines("near")
    assert evidence("far") == evidence("near")
    assert len(evidence("far")) == 48 * 4 + 2  # and a picture of the first, and the states of the watched one
    assert sum(name.endswith("/trace.states") for name in evidence("far")) == 1
    rates = [line for line in near.stdout.splitlines() if line.startswith("Test") and "%" in line]
    assert [rate in stdout for rate in rates] == [True, True]
    wait_for(lambda: is_idle(cluster))


@pytest.mark.nightly
def test_a_run_that_is_killed_and_resumed_gives_the_same_results(cluster: LocalDaskCluster, folder: Path):
    what = ["stress", "TestInitialElection2A", "--seeds", "1..40"]
    running = start(*what, "--dask", cluster.address, "-o", "far")
    wait_for(lambda: Path("far/journal.jsonl").exists() and lines("far"))
    running.kill()
    running.communicate()
    assert len(lines("far")) < 40
    assert raftkit("stress", "--resume", "far", "--dask", cluster.address).returncode == 1
    assert raftkit(*what, "-j", "1", "-o", "near").returncode == 1
    far, near = ([line | {"folder": ""} for line in lines(name)] for name in ("far", "near"))
    assert far == near  # a line names a folder only if its trace was sent
    assert evidence("far") == evidence("near") != {}
    wait_for(lambda: is_idle(cluster))


@pytest.mark.nightly
def test_chaos_there_is_chaos_here(cluster: LocalDaskCluster, folder: Path):
    """Workers draw a seed's scenario themselves, and it is the same."""
    what = ["chaos", "--servers", "3", "--seeds", "1..4", "--keep", "all", "--impl", "reference"]
    for name, where in {"far": ["--dask", cluster.address], "near": ["-j", "1"]}.items():
        done = raftkit(*what, *where, "-o", "out")
        assert (done.returncode, done.stderr) == (0, ""), done.stdout
        Path("out").rename(name)
    assert lines("far") == lines("near")
    assert evidence("far") == evidence("near")
    assert {name for name in evidence("far") if "suite" in name} == {
        f"TestChaos-{seed}/suite.yaml" for seed in range(1, 5)
    }


@pytest.mark.nightly
@pytest.mark.parametrize("blow", [signal.SIGINT, signal.SIGKILL])
def test_when_the_client_ends_nothing_runs_on(cluster: LocalDaskCluster, folder: Path, blow: signal.Signals):
    running = start("stress", "2B", "-n", "5000", "--dask", cluster.address, "-o", "out")
    wait_for(lambda: Path("out/journal.jsonl").exists() and lines("out") and cluster.runner_children())
    running.send_signal(blow)
    stdout, _ = running.communicate(timeout=60)
    wait_for(lambda: is_idle(cluster))
    if blow == signal.SIGINT:
        assert running.returncode == 2
        assert "raftkit stress --resume out" in stdout


@pytest.mark.nightly
def test_bisect_takes_both_versions_there(cluster: LocalDaskCluster, folder: Path):
    (folder / "old.py").write_text(UNSOUND.replace("< 0.3", "< 0.9"))
    (folder / "new.py").write_text(UNSOUND.replace("< 0.3", "< 0"))
    what = ["bisect", "old.py", "new.py", "TestInitialElection2A", "--seeds", "1..20"]
    done = raftkit(*what, "--dask", cluster.address)
    assert (done.returncode, done.stderr) == (0, "")
    assert "BETTER" in done.stdout


@pytest.mark.nightly
def test_what_cannot_be_plugged_in_is_refused_as_ever(cluster: LocalDaskCluster, folder: Path):
    (folder / "raft.py").write_text("nothing = 0\n")
    done = raftkit("stress", "2A", "--dask", cluster.address)
    assert done.returncode == 4
    assert done.stderr.startswith("ContractError: no Raft class found")
    assert str(folder / "raft.py") in done.stderr
    assert str(cluster.scratch) not in done.stderr


def test_a_worker_that_came_with_another_raftkit_does_nothing(cluster: LocalDaskCluster, folder: Path):
    """Each piece of work says what it wants: workers may come at any time."""
    bundle = pack([str(folder / "raft.py")], [])
    another = msgspec.structs.replace(bundle, engine=msgspec.structs.replace(engine(), raftkit="9.9"))
    chunk = TaskChunk(SuiteWorker, (BatchTask(implementation=str(folder / "raft.py")),))
    with closing(DaskCluster(cluster.address)) as workers:
        [answer] = workers.answers(run_chunk, [(another, chunk)], lambda: False)
    assert answer.data is not None
    with pytest.raises(ClusterError, match=r"(?s)cannot be used.*expected   raftkit 9.9"):
        list(receive_outcomes(answer.data, chunk.tasks))


@pytest.mark.nightly
def test_no_scheduler_is_told_in_a_sentence(folder: Path):
    pytest.importorskip("distributed", reason=WITHOUT_DASK)
    done = raftkit("stress", "2A", "--dask", "tcp://127.0.0.1:1")
    assert done.returncode == 4
    assert done.stderr.startswith("no Dask scheduler answers at tcp://127.0.0.1:1")
    assert not Path(".raftkit").exists()


@pytest.mark.nightly
def test_an_address_that_is_none_is_told_at_once(folder: Path):
    pytest.importorskip("distributed", reason=WITHOUT_DASK)
    done = raftkit("stress", "2A", "--dask", "tpc://here:8786")
    assert done.returncode == 4
    assert "unknown address scheme" in done.stderr
    assert "Traceback" not in done.stderr


@pytest.mark.nightly
def test_jobs_are_the_clusters_own(folder: Path):
    done = raftkit("stress", "2A", "--dask", "tcp://127.0.0.1:1", "-j", "2")
    assert done.returncode == 4
    assert "the workers decide how many tests run" in " ".join(done.stderr.replace("│", " ").split())
