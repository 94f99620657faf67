import json
import socket

from raftkit.contract.app_adapter import AppAdapter


class Raft(AppAdapter):
    def argv(self) -> list[str]:
        return ["node.py", str(self.me), *map(self.address, self.servers)]

    def submit(self, word: str) -> None:
        with socket.create_connection(("127.0.0.1", 5000 + self.me)) as connection:
            connection.sendall(json.dumps({"type": "put", "command": word}).encode() + b"\n")
            connection.recv(4096)

    def submit(self, word):
        import pickle, xmlrpc.client
        address, put = ("127.0.0.1", 5000 + self.me), {"type": "put", "command": word}
        body = json.dumps(put).encode()
        xmlrpc.client.ServerProxy('http://%s:%d' % address).put(put)
