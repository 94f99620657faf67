"""A correct key/value service as most solutions in Go are written. It shares no code with the reference.

Messages and commands are dicts, and there is a handler for each kind of call. A handler holds the lock during
``start``, and waits on a queue for its index. The table of clerks has the result of each last call, also of a Get.
A thread of its own takes the snapshots. The clerk never pauses.
"""

import json
import queue
import threading
import time
import uuid
from collections.abc import Sequence
from typing import Any

from raftkit.contract import ApplyMsg, ApplyReceiver, Peer, Persister, SnapshottingRaft

Message = dict[str, Any]


class KVServer:
    def __init__(
        self, raft: SnapshottingRaft, apply_ch: ApplyReceiver, persister: Persister, max_raft_state: int
    ) -> None:
        self.raft, self.apply_ch, self.persister = raft, apply_ch, persister
        self.lock = threading.Lock()
        self.is_dead = threading.Event()
        self.results: dict[int, queue.SimpleQueue[Message]] = {}
        self.applied, self.data, self.sessions = json.loads(persister.read_snapshot() or "[0, {}, {}]")
        threading.Thread(target=self._run_applier).start()
        if max_raft_state != -1:
            threading.Thread(target=self._run_snapshots, args=(max_raft_state,)).start()

    def get(self, args: Message) -> Message:
        return self._agree({**args, "op": "Get"})

    def put_append(self, args: Message) -> Message:
        return self._agree(args)

    def kill(self) -> None:
        self.is_dead.set()

    def _agree(self, op: Message) -> Message:
        with self.lock:
            seq, value = self.sessions.get(op["id"], (0, ""))
            if op["seq"] <= seq:
                return {"err": "OK", "value": value}
            index, _, is_leader = self.raft.start(op)
            if not is_leader:
                return {"err": "ErrWrongLeader"}
            results = self.results[index] = queue.SimpleQueue()
        try:
            result = results.get(timeout=1)
        except queue.Empty:
            return {"err": "ErrTimeout"}
        if (result["id"], result["seq"]) != (op["id"], op["seq"]):
            return {"err": "ErrWrongLeader"}
        return {"err": "OK", "value": result["value"]}

    def _run_applier(self) -> None:
        while not self.is_dead.is_set():
            message = self.apply_ch.get()
            with self.lock:
                if message.snapshot_valid and message.snapshot_index > self.applied:
                    self.applied, self.data, self.sessions = json.loads(message.snapshot)
                elif message.command_valid and message.command_index > self.applied:
                    self._apply(message)

    def _apply(self, message: ApplyMsg) -> None:
        op, self.applied = message.command, message.command_index
        if op["seq"] > self.sessions.get(op["id"], (0, ""))[0]:
            old = self.data.get(op["key"], "")
            if op["op"] != "Get":
                self.data[op["key"]] = (old if op["op"] == "Append" else "") + op["value"]
            self.sessions[op["id"]] = (op["seq"], old if op["op"] == "Get" else "")
        if results := self.results.pop(self.applied, None):
            results.put({**op, "value": self.sessions[op["id"]][1]})

    def _run_snapshots(self, max_raft_state: int) -> None:
        taken = 0
        while not self.is_dead.is_set():
            time.sleep(0.05)
            with self.lock:
                if self.applied == taken or self.persister.raft_state_size() < max_raft_state:
                    continue
                taken, snapshot = self.applied, json.dumps([self.applied, self.data, self.sessions])
            self.raft.snapshot(taken, snapshot.encode())


class Clerk:
    def __init__(self, servers: Sequence[Peer]) -> None:
        self.servers, self.id, self.seq, self.leader = servers, str(uuid.uuid4()), 0, 0

    def get(self, key: str) -> str:
        return self._call("get", key=key)

    def put(self, key: str, value: str) -> None:
        self._call("put_append", op="Put", key=key, value=value)

    def append(self, key: str, value: str) -> None:
        self._call("put_append", op="Append", key=key, value=value)

    def _call(self, method: str, **args: str) -> str:
        self.seq += 1
        while True:
            reply = self.servers[self.leader].call(method, {**args, "id": self.id, "seq": self.seq})
            if reply is not None and reply["err"] == "OK":
                return reply["value"]
            self.leader = (self.leader + 1) % len(self.servers)
