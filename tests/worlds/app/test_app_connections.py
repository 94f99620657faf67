"""A channel of gRPC follows the faults of a test. ``test_app_conformance.py`` compares single calls with loopback."""

import pytest
from app_runs import printed, run_steps, write_adapter

from raftkit.model import Verdict

APP = """\
import grpc, os, sys, threading, time
from http.server import BaseHTTPRequestHandler, HTTPServer
term, role, log, commit_index = 0, "follower", [], 0
os.path.exists("state")
def watch():
    time.sleep(1.5)
    channel = grpc.insecure_channel("127.0.0.1:5001")
    channel.subscribe(lambda state: print(state.name), try_to_connect=True)
    time.sleep(3)
    grpc.channel_ready_future(channel).result()
    time.sleep(0.1)
    print("ready again")
if sys.argv[1] == "0":
    grpc.channel_ready_future(grpc.insecure_channel("127.0.0.1:5001")).result()  # it has not been started yet
    threading.Thread(target=watch).start()
HTTPServer(("", 5000 + int(sys.argv[1])), BaseHTTPRequestHandler).serve_forever()
"""
STATES = ["CONNECTING", "READY", "IDLE", "TRANSIENT_FAILURE", "READY", "ready again"]


@pytest.mark.slow
@pytest.mark.parametrize("mode", [{}, {"isolate": True}, {"isolate": True, "apart": True}])
@pytest.mark.sandbox
def test_a_channel_is_ready_only_while_its_server_can_be_reached(child, tmp_path, mode):
    (tmp_path / "node.py").write_text(APP)
    write_adapter(tmp_path)
    partition = "partition: {shape: isolate, around: 1, for: 2s}", "sleep: 3s"
    crash = "crash: 1", "sleep: 3s", "restart: 1", "connect: 1", "sleep: 1s"
    result = run_steps(child, tmp_path, *partition, *crash, servers=2, **mode)
    assert result.verdict is Verdict.PASSED, result.failure
    assert printed(result) == STATES
