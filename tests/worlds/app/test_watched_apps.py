"""From a Procfile alone, a watched run finds an app's addresses and variables, whatever their names are."""

import re

import pytest
from app_runs import AGREE, changed_example, run_steps

from raftkit.commands.new_app_adapter import AdapterTrial, TrialStage, _trial, read_project
from raftkit.errors import ContractError
from raftkit.model import Verdict

pytestmark = pytest.mark.slow
NONSENSE = {"(current_)?term": "zib", "role": "frob", "log": "quux", "commit_index": "wug"}
PORTS = (7101, 7202, 7303)
ADDRESSES = [f"localhost:{port}" for port in PORTS]
BY_NUMBER = [f"python node.py {me} {' '.join(ADDRESSES)}" for me in range(3)]
BY_ADDRESS = [
    f"python node.py --address {own} --peers {' '.join(sorted({*ADDRESSES} - {own}))}" for own in ADDRESSES
]
TCP_CLIENT = """\
import json, socket, sys
while True:
    with socket.create_connection((sys.argv[1], int(sys.argv[2]))) as connection:
        connection.sendall(json.dumps({"type": "put", "command": input("> ")}).encode() + b"\\n")
        connection.recv(100)
"""
GRPC_CLIENT = """\
import grpc, sys, raft_pb2, raft_pb2_grpc
for port in (7101, 7202, 7303):
    raft_pb2_grpc.RaftStub(grpc.insecure_channel(f"localhost:{port}")).ServeClient(raft_pb2.ClientRequest(request=sys.argv[1]))
"""
TCP_LINE = "echo set k $WORD | python client.py $SERVER_HOST $SERVER_PORT"
APPS = {
    "with_tcp": (BY_NUMBER, TCP_LINE, TCP_CLIENT),
    "with_grpc": (BY_NUMBER, "python client.py $WORD", GRPC_CLIENT),
    "with_fastapi": (
        BY_ADDRESS,
        """curl -X PUT $SERVER_HOST:$SERVER_PORT/kv/k --json '{"value": "$WORD"}'""",
        "",
    ),
}


@pytest.fixture
def plug_in(tmp_path):
    """Rename the variables of an example, and let raftkit write its adapter."""

    def run(example, changes, servers, client_line="", client=""):
        (changed_example(tmp_path, example, changes) / "raftkit_adapter.py").unlink()
        text = (tmp_path / "node.py").read_text()
        for name, nonsense in NONSENSE.items():
            text = re.sub(rf"self\.{name}\b", f"self.{nonsense}", text)
        (tmp_path / "node.py").write_text(text)
        (tmp_path / "client.py").write_text(client)
        lines = [f"n{number}: {command}" for number, command in enumerate(servers)]
        (tmp_path / "Procfile").write_text("\n".join([*lines, client_line and f"client: {client_line}"]))
        return AdapterTrial(tmp_path, read_project(tmp_path), isolate=False, say=print).run()

    return run


def names_in(outcome):
    return {getter: re.search(r"\)\.(\w+)", value)[1] for getter, value in outcome.draft.getters.items()}


@pytest.mark.nightly
@pytest.mark.parametrize("example", APPS)
def test_an_example_with_nonsense_names_plugs_in_and_its_bug_fails(plug_in, child, tmp_path, example):
    outcome = plug_in(example, {}, *APPS[example])
    assert (outcome.stage, outcome.draft.any_size) == (TrialStage.COMMITS, None)
    assert outcome.draft.addresses == tuple(f"127.0.0.1:{port}" for port in PORTS)
    assert names_in(outcome) == {"term": "zib", "is_leader": "frob", "log": "quux", "commit_index": "wug"}
    sound = run_steps(child, tmp_path, AGREE, "restart: all", AGREE.replace("101", "102"))
    assert (sound.verdict, sound.commits, sound.not_judged) == (Verdict.PASSED, 2, ())
    node = tmp_path / "node.py"
    node.write_text(node.read_text().replace("[-self.majority]", "[-1]"))
    assert run_steps(child, tmp_path, AGREE).failure.kind == "CommittedWithoutMajority"


def test_variables_with_the_usual_names_lose_against_those_that_behave(plug_in):
    decoys = {
        "        self.votes: set": "        self.__dict__.update(term=0, state='follower', entries=[], commit=0)\n        self.votes: set",
        "        self.votes = {self.me}\n": "        self.votes = {self.me}\n        self.__dict__['term'] += 1\n",  # its own elections
        '            self.role = "leader"\n': '            self.role = self.state = "leader"\n',  # it never steps down
        "            if time.monotonic() < self.deadline:": "            self.entries = self.log[: self.commit_index + 1]\n            self.commit = len(self.log) - 1\n            if time.monotonic() < self.deadline:",
        "self.commit()": "self.advance()",
        "def commit(": "def advance(",
    }  # fmt: skip
    outcome = plug_in("with_tcp", decoys, *APPS["with_tcp"])
    assert names_in(outcome) == {"term": "zib", "is_leader": "frob", "log": "quux", "commit_index": "wug"}


def test_a_draft_fixes_the_number_of_servers_if_the_app_fixes_its_majority(plug_in, tmp_path):
    (changed_example(tmp_path, "with_tcp", {"size // 2 + 1": "2"}) / "raftkit_adapter.py").unlink()
    outcome = AdapterTrial(tmp_path, read_project(tmp_path), isolate=False, say=print).run()
    assert outcome.stage >= TrialStage.ELECTS
    assert outcome.draft.any_size is None


def test_a_draft_does_not_fix_the_number_of_servers(plug_in, child, tmp_path):
    (changed_example(tmp_path, "with_tcp", {}) / "raftkit_adapter.py").unlink()
    AdapterTrial(tmp_path, read_project(tmp_path), isolate=False, say=print).run()
    assert read_project(tmp_path).makers[0]([]).was_drafted
    assert run_steps(child, tmp_path, AGREE, servers=5).verdict is Verdict.PASSED


def test_a_run_that_ends_before_its_command_says_nothing_against_the_client(plug_in, monkeypatch):
    monkeypatch.setattr(_trial, "_FIRST_COMMAND", ["sleep: 1ms"])
    monkeypatch.setattr(AdapterTrial, "_confirm", lambda trial: None)
    outcome = plug_in("with_tcp", {}, BY_NUMBER)
    assert '"type": "put"' in outcome.draft.submit


def test_containers_with_one_port_are_told_apart_by_their_hosts(plug_in):
    servers = [f"python node.py {me} zeta:80 alpha:80 mu:80" for me in range(3)]
    outcome = plug_in(
        "with_tcp", {"create_server(addresses[me])": "create_server(('', 80))"}, servers, TCP_LINE, TCP_CLIENT
    )
    assert outcome.errors == ()
    assert (outcome.draft.addresses, outcome.stage) == (("zeta:80", "alpha:80", "mu:80"), TrialStage.COMMITS)


@pytest.mark.nightly
@pytest.mark.parametrize(("servers", "client_line", "named", "advised"), [
    ([BY_NUMBER[0], "python node.py", BY_NUMBER[2]], "", "Procfile:2", "add the argument"),
    ([f"{command} localhost:7404" for command in BY_NUMBER], "", "calls localhost:7404", "line of each missing server"),
    ([BY_NUMBER[0], *BY_NUMBER[:2]], "", "same address", "a port of its own"),
    (BY_NUMBER, "python client.py $WORD", "IndexError", "$WORD"),
], ids=["an argument is missing", "a server is missing", "one port twice", "the client fails"])  # fmt: skip
def test_a_mistake_in_the_procfile_says_what_to_change(plug_in, servers, client_line, named, advised):
    mistake = plug_in("with_tcp", {}, servers, client_line, TCP_CLIENT).mistake
    assert named in str(mistake)
    assert advised in mistake.advice


def test_an_app_that_loses_a_harmless_thread_gets_its_adapter(plug_in):
    thread = "def metrics():\n    time.sleep(0.1)\n    {}['x']\nthreading.Thread(target=metrics).start()\n"
    thread += "from concurrent.futures import ThreadPoolExecutor as Pool\n"
    thread += "def typo(): time.sleep(0.2); [].add\nPool().submit(typo); Pool().submit(int, 'handled')\n"
    outcome = plug_in("with_tcp", {"class Node:": f"{thread}class Node:"}, BY_NUMBER)
    assert (len(outcome.draft.getters), outcome.mistake) == (4, None)
    assert [error.place.split()[-1] for error in outcome.errors] == ["metrics", "typo"]


def test_an_exception_at_the_first_command_is_shown_beside_the_clients_line(plug_in):
    outcome = plug_in("with_tcp", {'self.log.append({"term"': 'self.log.add({"term"'}, *APPS["with_tcp"])
    assert (outcome.stage, outcome.mistake.where) == (TrialStage.ELECTS, "Procfile:4")
    assert [error.place.split()[-1] for error in outcome.errors] == ["on_put"]


def test_a_trial_that_reaches_its_limit_leaves_an_adapter_and_nothing_else(plug_in, tmp_path, monkeypatch):
    monkeypatch.setattr(_trial, "MOST_EVENTS", 20)
    assert plug_in("with_tcp", {}, BY_NUMBER).is_too_slow
    assert [file.name for file in tmp_path.glob("raftkit_*")] == ["raftkit_adapter.py"]


def test_the_adapter_of_a_killed_trial_gives_no_verdict(child, tmp_path):
    changed_example(tmp_path, "with_tcp", {})
    (tmp_path / "raftkit_adapter.py").rename(tmp_path / "raftkit_watching.py")
    with pytest.raises(ContractError, match="left over"):
        run_steps(child, tmp_path, "check_one_leader")
