"""A replicated log with plain sockets, which knows nothing of raftkit. This starts the first of three servers:

python node.py 0 127.0.0.1:5000 127.0.0.1:5001 127.0.0.1:5002

Each call has a TCP connection of its own, with one line of JSON in each direction.
"""

import json
import os
import random
import socket
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

HEARTBEAT_SECONDS = 0.12
CALL_SECONDS = 3.0
Message = dict[str, Any]


class Node:
    def __init__(self, me: int, size: int, send: Callable[[int, Message], None]) -> None:
        self.me, self.send = me, send
        self.peers = [peer for peer in range(size) if peer != me]
        self.majority = size // 2 + 1
        self.lock = threading.Lock()
        self.role, self.commit_index = "follower", 0
        self.current_term, self.voted_for, self.log = 0, None, [{"term": 0, "command": ""}]
        self.votes: set[int] = set()
        self.next_index: dict[int, int] = {}
        self.match_index: dict[int, int] = {}
        self.file = f"node{me}.json"
        with suppress(FileNotFoundError), open(self.file) as file:
            self.current_term, self.voted_for, self.log = json.load(file)
            self.sync_folder()  # the last process may have ended between its rename and its sync
        self.reset_timer()

    def save(self) -> None:
        try:
            with open(f"{self.file}.new", "w") as file:
                file.write(json.dumps([self.current_term, self.voted_for, self.log]))
                file.flush()
                os.fsync(file.fileno())
            os.replace(f"{self.file}.new", self.file)
        except OSError:
            os._exit(1)  # it must not answer with a state that a restart would lose
        self.sync_folder()

    def sync_folder(self) -> None:
        """Make a rename survive a power loss."""
        try:
            folder = os.open(".", os.O_RDONLY)
            os.fsync(folder)
            os.close(folder)
        except OSError:
            os._exit(1)

    def reset_timer(self) -> None:
        self.deadline = time.monotonic() + random.uniform(0.4, 0.8)

    def message(self, kind: str, **fields: Any) -> Message:
        return {"type": kind, "term": self.current_term, "sender": self.me, **fields}

    def tick(self) -> None:
        with self.lock:
            if time.monotonic() < self.deadline:
                return
            if self.role == "leader":
                self.send_heartbeats()
            else:
                self.stand()

    def handle(self, message: Message) -> Message | None:
        """Take a request or a reply, and return the reply to a request."""
        with self.lock:
            if message.get("term", 0) > self.current_term:
                if self.role == "leader":
                    self.reset_timer()
                self.role, self.current_term, self.voted_for = "follower", message["term"], None
                self.save()
            return getattr(self, f"on_{message['type']}")(message)

    def stand(self) -> None:
        self.role, self.current_term, self.voted_for = "candidate", self.current_term + 1, self.me
        self.votes = {self.me}
        self.save()
        self.reset_timer()
        end = {"last_log_index": len(self.log) - 1, "last_log_term": self.log[-1]["term"]}
        for peer in self.peers:
            self.send(peer, self.message("request_vote", **end))
        self.lead_if_elected()

    def on_request_vote(self, request: Message) -> Message:
        own_end = self.log[-1]["term"], len(self.log) - 1
        is_up_to_date = (request["last_log_term"], request["last_log_index"]) >= own_end
        is_free = self.voted_for in (None, request["sender"])
        granted = request["term"] == self.current_term and is_free and is_up_to_date
        if granted:
            self.voted_for = request["sender"]
            self.save()
            self.reset_timer()
        return self.message("vote_reply", vote_granted=granted)

    def on_vote_reply(self, reply: Message) -> None:
        if self.role == "candidate" and reply["term"] == self.current_term and reply["vote_granted"]:
            self.votes.add(reply["sender"])
            self.lead_if_elected()

    def lead_if_elected(self) -> None:
        if len(self.votes) >= self.majority:
            self.role = "leader"
            self.next_index = dict.fromkeys(self.peers, len(self.log))
            self.match_index = dict.fromkeys(self.peers, 0)
            self.send_heartbeats()

    def send_heartbeats(self) -> None:
        self.deadline = time.monotonic() + HEARTBEAT_SECONDS
        self.commit()
        for peer in self.peers:
            self.send_entries(peer)

    def send_entries(self, peer: int) -> None:
        previous = self.next_index[peer] - 1
        place = {"prev_log_index": previous, "prev_log_term": self.log[previous]["term"]}
        entries = self.log[previous + 1 :]
        self.send(peer, self.message("append_entries", **place, entries=entries, commit=self.commit_index))

    def on_append_entries(self, request: Message) -> Message:
        refusal = self.message("append_reply", success=False, next_index=self.commit_index + 1)
        if request["term"] < self.current_term:
            return refusal
        self.role = "follower"
        self.reset_timer()
        previous, entries = request["prev_log_index"], request["entries"]
        if previous >= len(self.log) or self.log[previous]["term"] != request["prev_log_term"]:
            return refusal
        for index, entry in enumerate(entries, previous + 1):
            if index == len(self.log) or self.log[index]["term"] != entry["term"]:
                self.log[index:] = entries[index - previous - 1 :]
                self.save()
                break
        last = previous + len(entries)
        self.commit_index = max(self.commit_index, min(request["commit"], last))
        return self.message("append_reply", success=True, match_index=last)

    def on_append_reply(self, reply: Message) -> None:
        peer = reply["sender"]
        if self.role != "leader" or reply["term"] != self.current_term:
            return
        if reply["success"]:
            self.match_index[peer] = max(self.match_index[peer], reply["match_index"])
            self.next_index[peer] = self.match_index[peer] + 1
            self.commit()
        elif self.match_index[peer] < reply["next_index"] < self.next_index[peer]:
            self.next_index[peer] = reply["next_index"]
            self.send_entries(peer)

    def commit(self) -> None:
        index = sorted([len(self.log) - 1, *self.match_index.values()])[-self.majority]
        if index > self.commit_index and self.log[index]["term"] == self.current_term:
            self.commit_index = index

    def on_put(self, request: Message) -> Message:
        if self.role == "leader":
            self.log.append({"term": self.current_term, "command": request["command"]})
            self.save()
            self.deadline = 0.0
        return {"accepted": self.role == "leader"}


def main(me: int, addresses: list[tuple[str, int]]) -> None:
    def call(peer: int, request: Message) -> None:
        with suppress(OSError), socket.create_connection(addresses[peer], CALL_SECONDS) as connection:
            connection.sendall(json.dumps(request).encode() + b"\n")
            if line := connection.makefile("rb").readline():
                node.handle(json.loads(line))

    def answer(connection: socket.socket) -> None:
        with suppress(OSError), connection:
            if line := connection.makefile("rb").readline():
                connection.sendall(json.dumps(node.handle(json.loads(line))).encode() + b"\n")

    def serve(listener: socket.socket) -> None:
        while True:
            threading.Thread(target=answer, args=[listener.accept()[0]]).start()

    node = Node(me, len(addresses), lambda *args: threading.Thread(target=call, args=args).start())
    threading.Thread(target=serve, args=[socket.create_server(addresses[me])], daemon=True).start()
    while True:
        time.sleep(0.02)
        node.tick()


if __name__ == "__main__":
    main(int(sys.argv[1]), [(each.split(":")[0], int(each.split(":")[1])) for each in sys.argv[2:]])
