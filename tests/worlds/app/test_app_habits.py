"""Habits of published apps, each in a correct Raft unless its test says otherwise."""

import pytest
from app_runs import AGREE, changed_example, printed, run_steps, write_adapter
from raftkit_command import run_raftkit
from socket_rafts import socket_raft

from raftkit.errors import ContractError
from raftkit.model import Verdict
from raftkit.worlds.app._variables import plain_members

EXCHANGE = """            connection.sendall(json.dumps(request).encode() + b"\\n")
            if line := connection.makefile("rb").readline():
                node.handle(json.loads(line))"""
ANSWER = """            if line := connection.makefile("rb").readline():
                connection.sendall(json.dumps(node.handle(json.loads(line))).encode() + b"\\n")"""
NEW_NODE = (
    "    node = Node(me, len(addresses), lambda *args: threading.Thread(target=call, args=args).start())\n"
)
ELECTION = "check_one_leader", "sleep: 500ms"
NUMBERED = {
    "class Node:": 'KINDS = ["request_vote", "vote_reply", "append_entries", "append_reply", "pre_vote"]\nclass Node:',
    '"type": kind': '"type": KINDS.index(kind)',
    "on_{message['type']}": "on_{KINDS[message['type']]}",
}


def receipts(receipt):
    return {
        EXCHANGE: "            connection.sendall(json.dumps(request).encode() + b'\\n'); connection.recv(100)",
        ANSWER: f"""            message = json.loads(connection.makefile("rb").readline())
            connection.sendall({receipt})
            if (reply := node.handle(message)) and "sender" in message: node.send(message["sender"], reply)""",
    }


def in_node(code):
    return {"    def save(": f"    {code}\n    def save("}


SOUND = {
    "a checksum behind each message": {
        "def main(": "from hashlib import md5\ndef seal(body): return body + md5(body).hexdigest().encode()\ndef read(connection):\n    data = connection.recv(9999)\n    return json.loads(data[:-32]) if seal(data[:-32]) == data else {'type': 'vote_reply', 'term': -1}\ndef main(",
        EXCHANGE: "            connection.sendall(seal(json.dumps(request).encode())); node.handle(read(connection))",
        ANSWER: "            connection.sendall(seal(json.dumps(node.handle(read(connection))).encode()))",
    },
    "a write that ends inside a second message": {
        EXCHANGE: """            hello, data = b'{"type": "hello"}\\n', json.dumps(request).encode() + b'\\n'
            connection.sendall(hello + data[:30]); connection.sendall(data[30:])
            node.handle(json.loads(connection.makefile("rb").readline()))""",
        ANSWER: """            file = connection.makefile("rb")
            if file.readline() and (line := file.readline()): connection.sendall(json.dumps(node.handle(json.loads(line))).encode() + b'\\n')""",
    },
    "a wait until the time is past a deadline": {"        time.sleep(0.02)\n": "        end = time.time() + 0.02\n        for _ in range(3): __import__('select').select([], [], [], max(0, end - time.time()))\n        assert time.time() > end\n"},
    "numbers as types": NUMBERED,
    "a receipt of JSON": receipts("""b'{"ok": true}'"""),
    "a receipt of text": receipts("b'OK'"),
    "a folder that this machine lacks": {'f"node{me}.json"': '"/var/lib/nobody/state.json"'},
    "a volume of Docker": {'f"node{me}.json"': '"/usr/src/storage/state.json"'},
    "a model of pydantic with a date": {"class Node:": "import datetime, pydantic\nclass Note(pydantic.BaseModel):\n    at: datetime.datetime\n    on: datetime.date | None = None\nassert Note(at='2020-01-02T03:04').at.hour == 3\nclass Node:"},
    "a term in a property": in_node("@property\n    def current_term(self): return self.hard[0]\n    @current_term.setter\n    def current_term(self, value): self.hard = [value]"),
    "a node that is made when all servers listen": {
        NEW_NODE: "    listener = socket.create_server(addresses[me])\n    for address in addresses:\n        while socket.socket().connect_ex(address): time.sleep(0.1)\n" + NEW_NODE,
        "args=[socket.create_server(addresses[me])]": "args=[listener]",
    },
}  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("habit", SOUND)
def test_a_sound_app_passes_every_check(child, tmp_path, habit):
    result = run_steps(child, changed_example(tmp_path, "with_tcp", SOUND[habit]), *ELECTION)
    assert result.verdict is Verdict.PASSED, result.failure
    assert (result.not_judged, result.warnings) == ((), ())


@pytest.mark.slow
def test_a_bare_answer_is_the_reply_if_no_other_follows(child, tmp_path):
    bare = {
        'return self.message("vote_reply", vote_granted=granted)': 'return {"granted": granted}',
        EXCHANGE: EXCHANGE.replace("json.loads(line))", """dict(request, type="vote_reply", sender=peer, vote_granted=r["granted"]) if "granted" in (r := json.loads(line)) else r)"""),
        "len(self.votes) >= self.majority": "len(self.votes) >= 2",
    }  # fmt: skip
    result = run_steps(child, changed_example(tmp_path, "with_tcp", bare), *ELECTION, servers=5)
    assert result.failure.kind == "ElectedWithoutMajority"


@pytest.mark.slow
def test_a_numbered_pre_vote_is_not_taken_for_a_ballot(child, tmp_path):
    """Each server asks first, and is told yes. As ballots, these would be two votes in one term."""
    asks = "        for peer in self.peers: self.send(peer, self.message('pre_vote', last_log_index=0, last_log_term=0) | {'term': 1})\n"
    changes = NUMBERED | in_node(
        "def on_pre_vote(self, _): return self.message('vote_reply', vote_granted=True, term=-1) | {'term': 1}"
    )
    changes |= {
        "        self.reset_timer()\n\n": f"        self.reset_timer()\n        threading.Timer(0.1, self.ask).start()\n\n    def ask(self):\n{asks}\n",
        'message.get("term", 0) > self.current_term': 'message["type"] != 4 and self.deadline and time.monotonic() > 0.3 and message["term"] > self.current_term',
    }  # fmt: skip
    result = run_steps(child, changed_example(tmp_path, "with_tcp", changes), *ELECTION)
    assert result.verdict is Verdict.PASSED, result.failure


@pytest.mark.slow
def test_the_app_may_answer_a_client_at_its_own_host(child, tmp_path):
    back = {'        return {"accepted"': '        socket.create_connection(("127.0.0.20", 6000)).sendall(b"{}")\n        return {"accepted"'}  # fmt: skip
    submit = """
def submit(self, word, usual=submit):
    with socket.create_server(("127.0.0.20", 6000)) as client:
        usual(self, word)
        print(client.accept()[0].recv(9))"""
    result = run_steps(child, changed_example(tmp_path, "with_tcp", back, submit), AGREE)
    assert result.verdict is Verdict.PASSED, result.failure
    assert [line for server in range(3) for line in printed(result, server)] == ["b'{}'"]


@pytest.mark.slow
def test_a_client_has_modules_of_its_own_and_gives_one_command(child, tmp_path):
    """It calls a fixed server, takes a fixed port, changes a module of the app, pickles, and never stops trying."""
    (tmp_path / "client.py").write_text(
        "import json, pickle, socket, sys, node\n"
        "class Note: pass\n"
        "node.Node.handle, own, _ = None, socket.create_server(('', 6000)), pickle.dumps(Note())\n"
        "socket.setdefaulttimeout(0.0005)\n"
        "while True:\n"
        "    connection = socket.create_connection(('localhost', 5000), 1)\n"
        "    connection.sendall(json.dumps({'type': 'put', 'command': sys.argv[1]}).encode() + b'\\n')\n"
        "    connection.recv(99)\n"
    )
    changed_example(tmp_path, "with_tcp", {}, "def submit(self, word): self.run_client(['client.py', word])")
    steps = [AGREE.replace("true", "false").replace("101", command) for command in "123"]
    first, second = (
        run_steps(
            child,
            tmp_path,
            "check_one_leader",
            "disconnect: 0",
            "check_one_leader",
            "connect: 0",
            "sleep: 2s",
            *steps,
        )
        for _ in range(2)
    )
    assert (first.verdict, first.commits) == (Verdict.PASSED, 3), first.failure
    assert first.trace_digest == second.trace_digest


# -- variables that the messages contradict

RENAMED = {"append_entries": "log_request", "append_reply": "log_response"}
OLD_COPY = {"self.role": "self.state", "self.me, self.send = me, send": "self.me, self.send, self.role = me, send, 'follower'"}  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize(("changes", "adapter", "named"), [
    (RENAMED | OLD_COPY, "", "fit Node.state"),
    ({}, "def is_leader(self): return False", "is_leader() never changes"),
    ({}, "def term(self): return 0", "term() never changes"),
    ({}, "def commit_index(self): return 0", "commit_index() never changes"),
], ids=["an old copy of the role", "the role's getter", "the term's getter", "the commit index's getter"])  # fmt: skip
def test_a_contradicted_variable_gives_no_verdict(child, tmp_path, changes, adapter, named):
    changed_example(tmp_path, "with_tcp", changes, adapter)
    with pytest.raises(ContractError) as refused:
        run_steps(child, tmp_path, *ELECTION, AGREE, AGREE.replace("101", "102"))
    assert named in refused.value.message
    if not adapter:
        write_adapter(tmp_path, refused.value.advice.splitlines()[-1])
        assert run_steps(child, tmp_path, AGREE).verdict is Verdict.PASSED


COUNTS_ELECTIONS = {
    "self.current_term": "self.generation",
    "self.me, self.send = me, send": "self.me, self.send, self.term = me, send, 0",
    "self.votes = {self.me}": "self.votes = {self.me}; self.term += 1",
}


@pytest.mark.slow
@pytest.mark.parametrize(("changes", "adapter", "named"), [
    (COUNTS_ELECTIONS, "", "Node.term for the term"),
    (COUNTS_ELECTIONS, "def term(self): return self.find('Node').term", "term() for the term"),
    ({}, "def is_leader(self): return self.find('Node').role == 'candidate'", "is_leader() for the role"),
], ids=["a guessed term", "the term's getter", "the role's getter"])  # fmt: skip
def test_a_variable_that_changes_can_be_contradicted_too(child, tmp_path, changes, adapter, named):
    changed_example(tmp_path, "with_tcp", changes, adapter)
    with pytest.raises(ContractError) as refused:
        run_steps(child, tmp_path, *ELECTION, "check_terms")
    assert named in refused.value.message


@pytest.mark.slow
def test_a_refusal_that_echoes_the_term_contradicts_no_variable(child, tmp_path):
    refuses_while_it_starts = {
        "self.me, self.send = me, send": "self.me, self.send, self.ready_at = me, send, time.monotonic() + 1",
        "if time.monotonic() < self.deadline:": "if time.monotonic() < max(self.deadline, self.ready_at + 0.3 + 0.1 * self.me):",
        "    def handle(self, message: Message) -> Message | None:\n": """    def handle(self, message: Message) -> Message | None:
        if message["type"] == "append_entries" and time.monotonic() < self.ready_at:
            return {"type": "append_reply", "term": message["term"], "sender": self.me, "success": False, "next_index": 0}
""",
    }
    changed_example(tmp_path, "with_tcp", refuses_while_it_starts)
    restart = "check_one_leader: {save: leader}", "crash: leader", "check_one_leader", "restart: leader"
    assert run_steps(child, tmp_path, "sleep: 2s", *restart, "check_one_leader").verdict is Verdict.PASSED


@pytest.mark.slow
def test_a_follower_that_adopts_no_term_still_fails(child, tmp_path):
    keeps_its_term = {
        'message.get("term", 0) > self.current_term': "False",
        'request["term"] == self.current_term and': "",
        'reply["term"] == self.current_term and': "",
    }
    result = run_steps(child, changed_example(tmp_path, "with_tcp", keeps_its_term), *ELECTION, "check_terms")
    assert result.verdict is Verdict.FAILED


@pytest.mark.slow
def test_a_getter_may_lag_behind_the_requests(child, tmp_path):
    applier = {"        node.tick()": "        node.tick()\n        if time.monotonic() % 0.7 < 0.03: node.applied = node.commit_index", "class Node:": "class Node:\n    applied = 0"}  # fmt: skip
    changed_example(tmp_path, "with_tcp", applier, "def commit_index(self): return self.find('Node').applied")
    assert run_steps(child, tmp_path, AGREE).verdict is Verdict.PASSED


@pytest.mark.slow
def test_a_leader_may_greet_the_others_before_it_changes_its_role(child, tmp_path):
    greet = "            self.next_index = dict.fromkeys(self.peers, 1)\n            for peer in self.peers: self.send_entries(peer); time.sleep(0.01)\n"
    changes = {'            self.role = "leader"\n': greet + '            self.role = "leader"\n'}
    changed_example(
        tmp_path, "with_tcp", changes, "def is_leader(self): return self.find('Node').role == 'leader'"
    )
    assert run_steps(child, tmp_path, *ELECTION, servers=5).verdict is Verdict.PASSED


@pytest.mark.parametrize(("body", "is_plain"), [
    ("return self.hard[0] + len(self.other)", True),
    ("return self.state.get('term', 0) if self.state else self.read()", True),
    ("with self.lock: return self.hard", False),
    ("self.reads += 1", False),
    ("return self.locked", False),
    ("return self.queue.get()", False),
    ("return int(open('term').read())", False),
    ("return requests.get('http://a/term')", False),
])  # fmt: skip
def test_only_a_property_that_just_reads_is_called(body, is_plain):
    source = (
        f"class Node:\n  @property\n  def term(self):\n    {body}\n"
        "  @property\n  def other(self): return []\n"
        "  @property\n  def locked(self): return self.lock.acquire()\n"
        "  def read(self): return self.hard\n"
    )
    assert ("term" in plain_members((source.encode(),))) is is_plain


# -- errors that were hidden


@pytest.mark.slow
def test_an_exception_in_a_handler_of_xml_rpc_is_named(child, tmp_path):
    socket_raft(tmp_path, "xmlrpc", {"is_free = self.voted_for": "is_free = self.votedfor"})
    warnings = run_steps(child, tmp_path, "sleep: 1s").warnings
    assert any("AttributeError at" in warning and "in on_request_vote" in warning for warning in warnings)


@pytest.mark.slow
def test_of_two_calls_on_one_proxy_the_first_succeeds(child, tmp_path):
    (tmp_path / "node.py").write_text("""\
import sys, threading, time, xmlrpc.client, xmlrpc.server
term, role = 0, "follower"
server = xmlrpc.server.SimpleXMLRPCServer(("localhost", 5000 + int(sys.argv[1])))
server.register_function(lambda: time.sleep(0.5) or "done", "work")
proxy = xmlrpc.client.ServerProxy("http://localhost:5001")
def call():
    try: print(proxy.work())
    except Exception as error: print(type(error).__name__)
print(server.socket.getsockname())
for seconds in (0.5, 0.75) if sys.argv[1] == "0" else (): threading.Timer(seconds, call).start()
server.serve_forever()
""")
    write_adapter(tmp_path)
    result = run_steps(child, tmp_path, "sleep: 2s", servers=2)
    assert printed(result) == ["('127.0.0.1', 5000)", "CannotSendRequest", "done"]


@pytest.mark.slow
@pytest.mark.parametrize(("code", "named", "advised"), [
    ("try: import trio\nexcept ImportError: trio = None\ntrio.run", "imports trio", "without trio"),
    ("import os\nos.environ['PEERS']", "KeyError", "PEERS=VALUE"),
    ("open('conf/a.ini')", "FileNotFoundError", "{'conf/a.ini': TEXT}"),
    ("from . import a", "relative import", "python -m"),
    ("print 1", "SyntaxError", "correct that line"),
], ids=["trio", "a variable", "a file", "a package", "Python 2"])  # fmt: skip
def test_an_error_at_the_start_says_what_to_change(child, tmp_path, code, named, advised):
    (tmp_path / "node.py").write_text(code)
    write_adapter(tmp_path)
    with pytest.raises(ContractError) as refused:
        run_steps(child, tmp_path, "sleep: 1s")
    assert named in refused.value.message
    assert advised in refused.value.advice


@pytest.mark.nightly
def test_a_connection_that_hangs_is_the_line_of_the_failure(child, tmp_path):
    one_sender = {
        "lambda *args: threading.Thread(target=call, args=args).start()": "lambda *args: outbox.put(args)",
        "    def call(peer: int, request: Message) -> None:\n        with suppress(OSError), socket.create_connection(addresses[peer], CALL_SECONDS) as connection:": """\
    def send():
        for peer, request in iter(outbox.get, None):
            with suppress(OSError):
                threading.Thread(target=call, args=[socket.create_connection(addresses[peer]), request]).start()
    outbox = __import__("queue").Queue()
    threading.Thread(target=send).start()
    def call(connection, request):
        with suppress(OSError), connection:""",
    }  # fmt: skip
    changed_example(tmp_path, "with_tcp", one_sender)
    done = run_raftkit("test", "TestReElection2A", "--seed", "1", "-j1", cwd=tmp_path)
    assert "waiting for a connection" in " ".join(done.stdout.split())
    assert any(line.split()[:1] == ["!"] and "target=call" in line for line in done.stdout.splitlines())
