"""The same programs see the same results and exceptions on real loopback and in raftkit."""

import json
import shutil
import socket
import subprocess
import sys
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

import pytest
from app_runs import printed, run_steps, write_adapter
from waiting import wait_for

from raftkit.model import Verdict
from raftkit.runner.child.client import RunnerClient

pytestmark = pytest.mark.slow
PROGRAMS = Path(__file__).with_name("programs")
SERVERS = ["grpc", "grpc.aio", "flask", "fastapi", "aiohttp", "http.server"]
WITH_ONE_WORKER = ["grpc, one worker", "flask, one worker", "http.server, one worker"]


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def silent_port():
    """Once the queue of a port is full, an attempt to connect gets no answer, as across a partition."""
    with ExitStack() as sockets:
        address = sockets.enter_context(socket.create_server(("127.0.0.1", 0), backlog=1)).getsockname()
        for _ in range(5):
            client = sockets.enter_context(socket.socket())
            client.setblocking(False)
            client.connect_ex(address)
        yield address[1]


def on_loopback(server):
    with socket.socket() as dead, silent_port() as cut:
        dead.bind(("127.0.0.1", 0))
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        options = {"cwd": PROGRAMS, "env": {}, "stderr": subprocess.DEVNULL}
        serve = [sys.executable, "-B", "probe.py", server, str(port)]
        call = [
            sys.executable,
            "-Bc",
            f"import probe; probe.probe({server!r}, {port}, {dead.getsockname()[1]}, {cut})",
        ]
        with subprocess.Popen(serve, stdout=subprocess.DEVNULL, **options) as process:
            try:
                wait_for(lambda: is_listening(port))
                return dict(map(json.loads, subprocess.check_output(call, **options).splitlines()))
            finally:
                process.kill()


def in_raftkit(child, folder, server):
    shutil.copytree(PROGRAMS, folder, dirs_exist_ok=True)
    write_adapter(
        folder,
        f"def argv(self): return ['probe.py', {server!r}, 5000 + self.me, *[5001, 5002, 5003] * (not self.me)]",
    )
    write_adapter(folder, "unreachable = ['127.0.0.1:5003']")  # the run that learns names has three servers
    result = run_steps(child, folder, "crash: 2", "disconnect: 3", "sleep: 8s", servers=4)
    assert result.verdict is Verdict.PASSED, result.failure
    return result


@pytest.mark.parametrize("server", [*SERVERS, "plain fastapi", *WITH_ONE_WORKER])
def test_each_client_sees_what_it_sees_on_loopback(child, tmp_path, server):
    real = on_loopback(server)
    assert len(real) >= 3
    assert dict(map(json.loads, printed(in_raftkit(child, tmp_path, server)))) == real


@pytest.mark.nightly
@pytest.mark.parametrize("server", SERVERS)
@pytest.mark.sweep(by=[lambda server: "grpc" in server])
def test_a_fresh_and_a_reused_worker_give_the_same_trace(child, tmp_path, server):
    with closing(RunnerClient()) as fresh:
        first = in_raftkit(fresh, tmp_path, server)
        process = fresh.start()
        second = in_raftkit(fresh, tmp_path, server)
        assert fresh.start() is process
    assert first.trace_digest == second.trace_digest == in_raftkit(child, tmp_path, server).trace_digest
    assert any("a handler raised KeyError at" in each and "servers.py" in each for each in first.warnings)
