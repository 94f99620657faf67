"""An app may stop its server, set the status of a call, and wait for a call by a callback."""

from textwrap import dedent

import pytest
from app_runs import printed, run_steps, write_adapter

from raftkit.errors import ContractError
from raftkit.model import Verdict

HEAD = """\
import asyncio, os, sys, threading, time
term, role, log, commit_index = 0, "follower", [], 0
me = int(sys.argv[1])
"""
GRPC = """
import grpc
from concurrent.futures import ThreadPoolExecutor

def vote(request, context):
    context.set_code(grpc.StatusCode.ABORTED)
    context.set_details(f"{context.code().name} for {context.peer()[:4]}")
    context.set_trailing_metadata([("leader", "2")])
    return b""

def prepare(server, handler):
    server.add_registered_method_handlers("Raft", {"Vote": grpc.unary_unary_rpc_method_handler(handler)})
    server.add_insecure_port(f"127.0.0.1:{5000 + me}")
    return server
"""
WITH_THREADS = """
server = prepare(grpc.server(ThreadPoolExecutor(1)), vote)
server.start()
time.sleep(0.1)
if me == 0:
    method = grpc.insecure_channel("127.0.0.1:5001").unary_unary("/Raft/Vote")
    call = method.future(b"")
    peers = {call: "S1"}
    call.add_done_callback(lambda done: print(peers[done], done.running()))
    time.sleep(1)
    print(call.code().name, call.details(), dict(call.exception().trailing_metadata()))
    print(method.future(b"").code().name)
elif me == 1:
    time.sleep(0.5)
    print(server.stop(None).wait(), server.wait_for_termination())
"""
WITH_ASYNCIO = """
async def vote_async(request, context):
    print(context.cancelled())
    return vote(request, context)

async def main():
    server = prepare(grpc.aio.server(), vote_async)
    await server.start()
    await asyncio.sleep(0.1)
    if me == 0:
        method = grpc.aio.insecure_channel("127.0.0.1:5001").unary_unary("/Raft/Vote")
        call = method(b"")
        peers = {call: "S1"}
        call.add_done_callback(lambda done: print(peers[done], done.done()))
        await asyncio.sleep(1)
        print(await call.details())
        print((await method(b"").code()).name)
    elif me == 1:
        await asyncio.sleep(0.5)
        await server.stop(None)
        print(await server.wait_for_termination())
    await asyncio.sleep(999)

asyncio.run(main())
"""
HTTP_SERVERS = {
    "http.server": """
        from http.server import BaseHTTPRequestHandler, HTTPServer
        class Handler(BaseHTTPRequestHandler):
            timeout = 5
            def do_GET(self): self.send_error(404)
        server = HTTPServer(("127.0.0.1", 5000 + me), Handler)
    """,
    "flask": """
        import flask, werkzeug.serving
        server = werkzeug.serving.make_server("127.0.0.1", 5000 + me, flask.Flask("node"))
    """,
}
SHUTDOWN = """
import http.client
def ask():
    connection = http.client.HTTPConnection("127.0.0.1", 5001)
    try:
        connection.request("GET", "/")
        print(connection.getresponse().status)
    except ConnectionRefusedError:
        print("refused")

if me == 0:
    threading.Timer(0.1, ask).start()
    threading.Timer(1, ask).start()
elif me == 1:
    threading.Timer(0.5, server.shutdown).start()
server.serve_forever()
print("stopped")
"""


def lines_of(child, folder, *parts, steps=("sleep: 2s",)):
    (folder / "node.py").write_text("\n".join([HEAD, *map(dedent, parts), "time.sleep(999)"]))
    write_adapter(folder)
    result = run_steps(child, folder, *steps, servers=2)
    assert result.verdict is Verdict.PASSED, result.failure
    return printed(result, 0), printed(result, 1)


@pytest.mark.slow
def test_a_future_has_the_handlers_status_until_the_server_stops(child, tmp_path):
    caller, called = lines_of(child, tmp_path, GRPC, WITH_THREADS)
    assert caller == ["S1 False", "ABORTED ABORTED for ipv4 {'leader': '2'}", "UNAVAILABLE"]
    assert called == ["True False"]


@pytest.mark.slow
def test_a_call_in_asyncio_has_the_handlers_status_until_the_server_stops(child, tmp_path):
    caller, called = lines_of(child, tmp_path, GRPC, WITH_ASYNCIO)
    assert caller == ["S1 True", "ABORTED for ipv4", "UNAVAILABLE"]
    assert called == ["False", "False"]


@pytest.mark.slow
@pytest.mark.parametrize("name", HTTP_SERVERS)
def test_an_http_server_answers_until_its_shutdown(child, tmp_path, name):
    assert lines_of(child, tmp_path, HTTP_SERVERS[name], SHUTDOWN) == (["404", "refused"], ["stopped"])


@pytest.mark.slow
def test_flasks_logger_is_each_servers_own(child, tmp_path):
    code = """
        import logging
        logging.getLogger("node").addFilter(lambda record: print(f"S{me}", record.getMessage()))
        flask.Flask("node").logger.warning("ready")
        server.serve_forever()
    """
    assert lines_of(child, tmp_path, HTTP_SERVERS["flask"], code) == (["S0 ready"], ["S1 ready"])


@pytest.mark.slow
def test_the_mode_of_a_file_survives_a_restart(child, tmp_path):
    code = """
        if os.path.exists("state"): print(oct(os.stat("state").st_mode & 0o777))
        else: open("state", "w").close(); os.chmod("state", 0o640)
        server.serve_forever()
    """
    lines = lines_of(child, tmp_path, HTTP_SERVERS["http.server"], code, steps=("sleep: 1ms", "restart: 0"))
    assert lines == (["0o640"], [])


REFUSED = {
    "TLS": (GRPC, "grpc.server(ThreadPoolExecutor(1)).add_secure_port('127.0.0.1:0', None)"),
    "auth_context": (GRPC, "def vote(request, context): context.auth_context()", WITH_THREADS),
    "handle_request": (HTTP_SERVERS["http.server"], "server.handle_request()"),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", REFUSED)
def test_what_is_not_simulated_is_refused_by_name(child, tmp_path, name):
    with pytest.raises(ContractError, match=f"the app uses {name}.*does not simulate"):
        lines_of(child, tmp_path, *REFUSED[name])


def test_generated_code_of_a_newer_grpc_is_refused_with_the_upgrade(child, tmp_path):
    (tmp_path / "raft_pb2_grpc.py").write_text("raise RuntimeError('it depends on grpcio>=99')")
    with pytest.raises(ContractError, match="generated code does not fit") as refused:
        lines_of(child, tmp_path, "import raft_pb2_grpc")
    assert "grpcio" in refused.value.advice
