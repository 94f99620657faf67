"""What ends a call or a server with the real packages also does so here, or gives a warning."""

import pytest
from app_runs import printed, run_steps, write_adapter

pytestmark = pytest.mark.slow
HEAD = """\
import os, sys, threading, time
term, role, log, commit_index, me = 0, "follower", [], 0, int(sys.argv[1])
os.path.exists("state")
"""
HTTP = """
import http.client, http.server
class Slow(http.server.BaseHTTPRequestHandler):
    def do_GET(self): time.sleep(9)
threading.Thread(target=http.server.HTTPServer(("", 5000 + me), Slow).serve_forever).start()
for _ in range(0 if me else 2):
    time.sleep(0.5)
    try:
        (connection := http.client.HTTPConnection("127.0.0.1:5001")).request("GET", "/")
        connection.getresponse()
    except OSError as error:
        print(type(error).__name__)
"""
GRPC = """
import grpc, concurrent.futures
pool = concurrent.futures.ThreadPoolExecutor(1, "own")
handler = grpc.unary_unary_rpc_method_handler(lambda *_: threading.current_thread().name.encode())
def serve():
    server = grpc.server(pool, [grpc.method_handlers_generic_handler("A", {"name": handler})])
    server.add_insecure_port(f"[::]:{5000 + me}")
    server.start()
    return server
server = serve()
time.sleep(0.5)
call = grpc.insecure_channel("127.0.0.1:5001").unary_unary("/A/name")
"""


def run(child, folder, text, *steps, **mode):
    (folder / "node.py").write_text(HEAD + text)
    write_adapter(folder)
    return run_steps(child, folder, "sleep: 1s", *steps, servers=2, **mode)


def test_a_crash_resets_a_call_and_refuses_the_next(child, tmp_path):
    result = run(child, tmp_path, HTTP, "crash: 1", "sleep: 1s")
    assert printed(result) == ["RemoteDisconnected", "ConnectionRefusedError"]


def test_a_handler_of_grpc_runs_in_the_apps_executor(child, tmp_path):
    assert printed(run(child, tmp_path, GRPC + "print(call(b'').decode())")) == ["own_0"]


@pytest.mark.parametrize(("text", "warned"), [
    (GRPC + "call.future(b'')", [".future()"]),
    (GRPC + "call.future(b'').add_done_callback(print); call.future(b'').result()", []),
    (GRPC + "del server", ["grpc.server()"]),
    ("import flask; flask.Flask('a').run(port=5000 + me, debug=True)", ["reloader"]),
    ("import flask; flask.Flask('a').run(port=5000 + me, debug=True, use_reloader=False)", []),
], ids=["dropped future", "kept futures", "dropped server", "reloader", "no reloader"])  # fmt: skip
def test_what_would_fail_on_a_real_machine_gives_a_warning(child, tmp_path, text, warned):
    warnings = str(run(child, tmp_path, text).warnings)
    assert [each for each in (".future()", "grpc.server()", "reloader") if each in warnings] == warned
