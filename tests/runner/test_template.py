"""Runner children that are forks of the template."""

import os
import signal
import subprocess
import sys
import threading
from contextlib import closing
from pathlib import Path

import pytest
from waiting import wait_for, wait_until_ended

from raftkit.model import Limits, Verdict
from raftkit.runner.child import template
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.request import RunRequest
from raftkit.support.paths import impls_dir, suites_dir

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="only Linux has a template"),
]


def run(client):
    request = RunRequest(
        suite=str(suites_dir() / "2B.yaml"),
        test="TestBasicAgree2B",
        implementation=str(impls_dir() / "reference/raft.py"),
        seed=1,
        limits=Limits(),
    )
    result = client.run(request, RunInfo(part="2B", title="", servers=3))
    assert result.verdict is Verdict.PASSED
    return result.trace_digest


def is_from_template(pid):
    return template.__name__.encode() in Path(f"/proc/{pid}/cmdline").read_bytes()


def template_pid():
    return template._template._process.pid


def parent_of(pid):
    return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])


def test_a_child_is_ours_and_writes_the_trace_of_a_new_python(monkeypatch):
    with closing(RunnerClient()) as forked, closing(RunnerClient()) as new_python:
        digest = run(forked)
        pid = forked.start().pid
        assert (is_from_template(pid), parent_of(pid), os.getpgid(pid)) == (True, os.getpid(), pid)
        monkeypatch.setenv("PYTHONPATH", "relative")
        assert not is_from_template(new_python.start().pid)
        assert run(new_python) == digest


def test_a_child_can_be_a_new_python():
    with closing(RunnerClient(new_python=True)) as client:
        run(client)
        assert not is_from_template(client.start().pid)


def test_one_template_serves_children_in_different_folders(tmp_path, monkeypatch):
    (tmp_path / "other").mkdir()
    with closing(RunnerClient()) as first, closing(RunnerClient(cwd=tmp_path / "other")) as second:
        RunnerClient().start().end()
        before = template_pid()
        monkeypatch.chdir(tmp_path)
        folders = [Path(f"/proc/{client.start().pid}/cwd").resolve() for client in (first, second)]
    assert folders == [tmp_path.resolve(), tmp_path.resolve() / "other"]
    assert template_pid() == before


def test_a_changed_environment_reaches_the_next_child_and_spares_the_last(monkeypatch):
    with closing(RunnerClient()) as earlier, closing(RunnerClient()) as later:
        earlier_pid = earlier.start().pid
        monkeypatch.setenv("RAFTKIT_ANYTHING", "new")
        assert b"RAFTKIT_ANYTHING=new" in Path(f"/proc/{later.start().pid}/environ").read_bytes()
        run(earlier)
        assert earlier.start().pid == earlier_pid


def test_a_killed_template_costs_no_run():
    with closing(RunnerClient()) as earlier, closing(RunnerClient()) as later:
        earlier_pid = earlier.start().pid
        os.kill(template_pid(), signal.SIGKILL)
        assert run(later) == run(earlier)
        assert earlier.start().pid == earlier_pid


def test_a_child_outlives_the_thread_that_has_started_the_template():
    template.close_template()
    has_started, may_end = threading.Event(), threading.Event()

    def start_template():
        RunnerClient().start().end()
        has_started.set()
        may_end.wait()

    thread = threading.Thread(target=start_template)
    thread.start()
    with closing(RunnerClient()) as client:
        try:
            wait_for(has_started.is_set)
            run(client)
            pid = client.start().pid
        finally:
            may_end.set()
        wait_for(lambda: not Path(f"/proc/self/task/{thread.native_id}").exists())
        run(client)
        assert client.start().pid == pid


def test_other_orphans_are_not_adopted():
    RunnerClient().start().end()
    orphan = int(subprocess.check_output("sleep 600 >/dev/null 2>&1 & echo $!", shell=True))
    try:
        assert parent_of(orphan) != os.getpid()
    finally:
        os.kill(orphan, signal.SIGKILL)


@pytest.mark.parametrize("state", ["SIGCONT", "SIGSTOP"])
def test_the_template_ends_when_its_parent_is_killed(state):
    program = (
        "import os; from raftkit.runner.child import client, template\n"
        "print(client.RunnerClient().start().pid, template._template._process.pid, flush=True)\n"
        f"os.kill(template._template._process.pid, {signal.Signals[state].value})\n"
        "os.kill(os.getpid(), 9)"
    )
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    child, its_template = map(int, done.stdout.split())
    wait_until_ended([child, its_template])


def test_a_python_without_o_path_forks_from_the_template_too(monkeypatch):
    """Some builds of conda-forge lack it."""
    monkeypatch.delattr(os, "O_PATH", raising=False)
    template.close_template()
    with closing(RunnerClient()) as client:
        assert run(client)
    assert template._template is not None


def test_a_stopped_template_goes_on():
    with closing(RunnerClient()) as first, closing(RunnerClient()) as second:
        first.start()
        stopped = template._template
        stopped._process.send_signal(signal.SIGSTOP)
        second.start()
        assert template._template is stopped
