"""A mistake in the set-up of an app is never a verdict, and its message says what to write."""

import pytest
from app_runs import AGREE, changed_example, run_steps, write_adapter

from raftkit.errors import ContractError
from raftkit.model import Verdict

pytestmark = pytest.mark.slow

START = "    server.start()\n"


def at_start(code):
    return {START: f"{START}    {code}\n"}


MISTAKES = {
    "no such file": ({}, "def argv(self): return ['nod.py']", "names no program", '"-m"'),
    "too few arguments": ({}, "def argv(self): return ['node.py']", "IndexError", "argv()"),
    "argparse": (at_start("__import__('argparse').ArgumentParser().parse_args()"), "", "unrecognized arguments: 0", "argv()"),
    "missing package": (at_start("import jwt_of_nobody"), "", "jwt_of_nobody", "install"),
    "own metadata": (at_start("import importlib.metadata as m; m.version('nobody')"), "", "metadata of nobody", "-e ."),
    "not generated": (at_start("import kv_pb2"), "", "kv_pb2", "grpc_tools.protoc"),
    "never listens": ({START: "    time.sleep(99)\n"}, "", "time.sleep(99)", "argv()"),
    "input": ({"int(sys.argv[1])": "int(input())"}, "", "standard input", "sys.stdin = io.StringIO"),
    "ends": ({"    main()": "    print('usage')"}, "", "usage", "argv()"),
    "other port": ({"port(addresses[me])": "port('[::]:80')"}, "", "port 80", "def address"),
    "unknown address": ({"channel(address)": "channel('localhost:9')"}, "", "localhost:9", "cluster_size"),
    "same addresses": ({}, "def address(self, i): return 'a:1'", "of its own", "def address"),
    "unknown name": ({"current_term": "epoch"}, "", "Node.epoch", "def term(self)"),
    "unused variable": ({"current_term": "epoch", "self.me = me": "self.me, self.term = me, 0"}, "", "Node.term", "def term(self)"),
    "getter of the wrong type": ({}, "def is_leader(self): return self.find('Node').role", "not bool", "def is_leader"),
    "getter finds nothing": ({}, "def log(self): return self.find('Nod').log", "'Nod'", "def log"),
    "unknown method": ({}, "def submit(self, word): self.grpc('Put')", "Raft/ServeClient", "name the method"),
    "unknown field": ({}, "def submit(self, word): self.grpc('ServeClient', key=word)", "key", "request"),
    "no HTTP": ({}, "def submit(self, word): self.http('PUT', '/')", "no HTTP server", "submit()"),
    "word is lost": ({}, "def submit(self, word): self.grpc('ServeClient', request='x')", "accepted: true", "submit()"),
    "submit raises": ({}, "def submit(self, word): wrod", "NameError", "docs apps"),
    "submit has no word": ({}, "def submit(self): pass", "def submit(self, word)", "docs apps"),
    "computed size": ({}, "cluster_size = len('abc')", "plain number", "docs apps"),
    "computed saving": ({}, "saves = bool(1)", "saves = True", "docs apps"),
    "compacts is a text": ({}, "compacts = 'no'", "compacts = False", "docs apps"),
    "saves and does not": ({}, "saves = True\n# raftkit:missing saving", "both", "remove"),
    "dbm": (at_start("import dbm; dbm.open('a', 'c')"), "", "dbm", "saves = False"),
    "stream": (at_start("grpc.insecure_channel('a:1').unary_stream('/Raft/Watch')(b'')"), "", "stream /Raft/Watch", "Adapter"),
    "TLS": (at_start("grpc.secure_channel('a:1', None)"), "", "TLS", "Adapter"),
    "raw socket": (at_start("import socket; socket.socket(type=socket.SOCK_RAW)"), "", "SOCK_RAW", "Adapter"),
    "subprocess": (at_start("os.system('true')"), "", "os.system", "one process"),
}  # fmt: skip


@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_is_refused_with_advice(child, tmp_path, name):
    changes, adapter, named, advised = MISTAKES[name]
    with pytest.raises(ContractError) as refused:
        run_steps(child, changed_example(tmp_path, "with_grpc", changes, adapter), AGREE, "sleep: 1s")
    assert named in str(refused.value)
    assert advised in refused.value.advice


def test_the_state_of_a_real_run_is_refused_until_it_is_hidden(child, tmp_path):
    (tmp_path / "node0.json").write_text('[7, null, [{"term": 0, "command": ""}]]')
    with pytest.raises(ContractError, match="term 7") as refused:
        run_steps(child, changed_example(tmp_path, "with_grpc", {}), AGREE)
    changed_example(tmp_path, "with_grpc", {}, refused.value.advice.splitlines()[-1])
    assert run_steps(child, tmp_path, AGREE).verdict is Verdict.PASSED


def test_a_commit_index_that_may_be_a_count_is_not_guessed(child, tmp_path):
    changed_example(tmp_path, "with_fastapi", {"commit_index = -1": "commit_index = 0"})
    with pytest.raises(ContractError, match="begins at 0") as refused:
        run_steps(child, tmp_path, AGREE)
    write_adapter(tmp_path, refused.value.advice.splitlines()[-1])
    assert run_steps(child, tmp_path, AGREE).commits == 1


@pytest.mark.parametrize(
    "changes",
    [
        pytest.param({"self.log": "self.log_data"}, id="unknown name"),
        pytest.param({"commit_index = 0": "commit_index = -1"}, id="a commit index below the placeholder"),
        pytest.param({"self.log": "self.entries", "self.me = me": "self.me, self.log = me, ['up'] * 3", "            self.deadline = 0.0": "            self.log.append(request.request); self.deadline = 0.0"}, id="a list for debugging"),
    ],
)  # fmt: skip
def test_the_advised_getter_works(child, tmp_path, changes):
    with pytest.raises(ContractError) as refused:
        run_steps(child, changed_example(tmp_path, "with_grpc", changes), AGREE)
    write_adapter(tmp_path, refused.value.advice.splitlines()[-1])
    assert run_steps(child, tmp_path, AGREE).verdict is Verdict.PASSED


def test_only_variables_of_the_app_are_candidates(child, tmp_path):
    (tmp_path / "node.py").write_text(
        "import flask\nterm, commit, role, history = 0, 0, 'follower', []\nflask.Flask('a').run(port=5000)"
    )
    write_adapter(tmp_path)
    with pytest.raises(ContractError) as refused:
        run_steps(child, tmp_path, AGREE)
    assert refused.value.found == "for the log: history"


def test_a_missing_variable_is_looked_for_beside_the_others(child, tmp_path):
    server = "class Server: pass\nserver = Server()\nvars(server).update(a=1, b=2, c=3, d=4, e=5, f=6)\n"
    changes = {"self.commit_index": "self.done", "CALL_SECONDS =": f"{server}CALL_SECONDS ="}
    with pytest.raises(ContractError) as refused:
        run_steps(child, changed_example(tmp_path, "with_grpc", changes), AGREE)
    assert 'self.find("Node").NAME' in refused.value.advice


def test_the_advice_for_shelve_works(child, tmp_path):
    changed_example(
        tmp_path, "with_grpc", at_start("import shelve\n    with shelve.open('a') as a: a['k'] = 1")
    )
    with pytest.raises(ContractError, match="saves with shelve") as refused:
        run_steps(child, tmp_path, AGREE)
    advice, adapter = refused.value.advice, tmp_path / "raftkit_adapter.py"
    adapter.write_text(f"{advice[advice.index('import') :]}\n{adapter.read_text()}")
    assert run_steps(child, tmp_path, AGREE).verdict is Verdict.PASSED


def test_an_error_at_a_restart_is_a_verdict(child, tmp_path):
    changed_example(tmp_path, "with_grpc", {"json.load(file)": "json.load(file)[1:]"})
    result = run_steps(child, tmp_path, AGREE, "restart: 1")
    assert (result.verdict, result.failure.kind) == (Verdict.CRASHED, "ValueError")
