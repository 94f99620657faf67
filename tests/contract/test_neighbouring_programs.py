"""A refusal names only the transports of the Raft's own program, and not those of a program beside it."""

import pytest

from raftkit.contract import app_without_adapter
from raftkit.errors import ContractError
from raftkit.worlds.python import check_implementation

LAB_RAFT = "import rpc\nclass Raft:\n    def __init__(self, peers, me, persister, apply_ch): pass\n"
APP_RAFT = "import rpc\nclass RaftNode:\n    def request_vote(self): pass\n"
SERVERS = {
    "XML-RPC": "from xmlrpc.server import SimpleXMLRPCServer\n",
    "gRPC": "import grpc\n",
    "HTTP": "import flask\n",
    "sockets": "import socket\ndef serve(): socket.socket().listen()\n",
}


def write(project, files):
    for name, text in files.items():
        (project / name).parent.mkdir(parents=True, exist_ok=True)
        (project / name).write_text(text)


@pytest.mark.parametrize("transport", SERVERS)
@pytest.mark.parametrize("raft", [LAB_RAFT, APP_RAFT], ids=["lab", "app"])
def test_a_neighbour_with_a_module_of_the_same_name_does_not_count(tmp_path, transport, raft):
    write(tmp_path, {"raft/raft.py": raft, "raft/rpc.py": "", "mapreduce/rpc.py": SERVERS[transport]})

    assert app_without_adapter(tmp_path) is None


@pytest.mark.parametrize(
    "neighbour",
    ["from raft.raft import Raft\nimport flask\n", "import grpc\ndef append_entries(): pass\n"],
    ids=["a service on the Raft", "another Raft"],
)
def test_the_refusal_of_a_lab_names_its_missing_methods(tmp_path, neighbour):
    write(tmp_path, {"raft/raft.py": LAB_RAFT, "raft/rpc.py": "", "other/server.py": neighbour})

    with pytest.raises(ContractError) as refusal:
        check_implementation(str(tmp_path / "raft/raft.py"))

    assert "get_state" in refusal.value.found


@pytest.mark.parametrize("transport", SERVERS)
@pytest.mark.parametrize(
    ("server_file", "its_import"),
    [
        ("src/raft/rpc.py", ""),
        ("src/raft/main.py", "from . import node\n"),
        ("scripts/serve.py", "from raft.node import RaftNode\n"),
    ],
)
def test_a_file_that_is_linked_with_the_raft_counts(tmp_path, transport, server_file, its_import):
    other_transport = "gRPC" if transport == "HTTP" else "HTTP"
    files = {
        "src/raft/node.py": APP_RAFT,
        server_file: its_import + SERVERS[transport],
        "dashboard/app.py": SERVERS[other_transport],
    }
    write(tmp_path, files)

    assert f"a Raft with {transport}, which" in app_without_adapter(tmp_path).message


@pytest.mark.parametrize(
    ("code", "has_sockets"),
    [
        ("mailbox.listen()", False),
        ("class FakeTCPServer: pass", False),
        ("import asyncio\nmailbox.listen()\nself.start_server()", False),
        ("import asyncio\nasyncio.start_server(serve)", True),
        ("from socketserver import TCPServer", True),
    ],
)
def test_only_a_project_with_a_network_module_has_sockets(tmp_path, code, has_sockets):
    write(tmp_path, {"node.py": APP_RAFT, "rpc.py": code})

    assert (app_without_adapter(tmp_path) is not None) == has_sockets
