"""A key/value service on Raft: linearizable, with each call taking effect exactly once (Raft §8).

Every request goes through the log, a Get too: a server that believes that it leads may have been replaced.
A clerk numbers its requests, and repeats each until it has an answer. So a request may be in the log several
times, and the servers skip each write whose number they have seen.

The *applier* thread executes the log, and it alone uses the state. A handler waits for the applier. The lock guards
only the table of waiting handlers, and is never held during a call of the Raft.
"""

import random
import threading
import time
from collections.abc import Sequence

import msgspec

from raftkit.contract import ApplyMsg, ApplyReceiver, Peer, Persister, SnapshottingRaft

GET, PUT, APPEND = "get", "put", "append"
WAIT_SECONDS = 0.5
"""How long a handler waits for its entry. A leader that is cut off never commits it."""
RETRY_SECONDS = 0.05
"""How long a clerk pauses when all servers have refused, as during an election."""


class Request(msgspec.Struct, frozen=True):
    """A call of a clerk. ``clerk`` and ``number`` identify it, however often it is sent."""

    clerk: int
    number: int
    kind: str
    key: str
    value: str = ""


class Reply(msgspec.Struct, frozen=True):
    """Without ``is_done`` the clerk must ask again; the request may still take effect."""

    is_done: bool
    value: str = ""


class State(msgspec.Struct):
    """All that the log determines, and so all that a snapshot must hold."""

    index: int = 0  # of the last entry that was executed
    values: dict[str, str] = msgspec.field(default_factory=dict)
    last_numbers: dict[int, int] = msgspec.field(default_factory=dict)  # of each clerk's last write


class Waiter:
    """Where the applier leaves the reply for the handlers of a request."""

    def __init__(self) -> None:
        self.is_answered = threading.Event()
        self.reply = Reply(is_done=False)


class KVServer:
    def __init__(
        self, raft: SnapshottingRaft, apply_ch: ApplyReceiver, persister: Persister, max_raft_state: int
    ) -> None:
        self._raft, self._apply_ch = raft, apply_ch
        self._persister, self._max_raft_state = persister, max_raft_state
        self._is_dead = threading.Event()
        self._lock = threading.Lock()
        # By request, and not by index: another leader may put another request at the index that start() names.
        self._waiters: dict[Request, Waiter] = {}
        self.state = State()
        if snapshot := persister.read_snapshot():
            self._restore(snapshot)
        threading.Thread(target=self._run_applier, name="kv applier", daemon=True).start()

    def submit(self, request: Request) -> Reply:
        """The handler for clerks: put a request into the log, and wait until it is executed."""
        with self._lock:  # first, because the entry may be executed before start() has returned
            waiter = self._waiters.setdefault(request, Waiter())
        _, _, is_leader = self._raft.start(request)
        if is_leader:
            waiter.is_answered.wait(WAIT_SECONDS)
        with self._lock:
            self._waiters.pop(request, None)
            return waiter.reply

    def kill(self) -> None:
        self._is_dead.set()

    def _run_applier(self) -> None:
        while not self._is_dead.is_set():
            message = self._apply_ch.get()
            if message.snapshot_valid:
                self._install(message)
            elif message.command_index > self.state.index:
                self._apply(message)

    def _install(self, message: ApplyMsg) -> None:
        if message.snapshot_index > self.state.index:  # an older snapshot would undo writes
            self._restore(message.snapshot)

    def _apply(self, message: ApplyMsg) -> None:
        self.state.index = message.command_index
        if isinstance(message.command, Request):  # some Rafts add entries of their own
            self._answer(message.command, self._execute(message.command))
        self._compact()

    def _execute(self, request: Request) -> str:
        """Execute a request, and return what it reads. A repeated Get reads again, which does no harm."""
        values = self.state.values
        if request.kind == GET:
            return values.get(request.key, "")
        if not self._is_repeated(request):
            before = values.get(request.key, "") if request.kind == APPEND else ""
            values[request.key] = before + request.value
            self.state.last_numbers[request.clerk] = request.number
        return ""

    def _is_repeated(self, request: Request) -> bool:
        """A clerk makes one call at a time, so all its earlier numbers are done. A late copy may bring any of them."""
        return request.number <= self.state.last_numbers.get(request.clerk, 0)

    def _answer(self, request: Request, value: str) -> None:
        with self._lock:
            if (waiter := self._waiters.get(request)) is not None:
                waiter.reply = Reply(is_done=True, value=value)
                waiter.is_answered.set()

    def _compact(self) -> None:
        if 0 <= self._max_raft_state <= self._persister.raft_state_size():
            self._raft.snapshot(self.state.index, self._snapshot())

    def _snapshot(self) -> bytes:
        return msgspec.msgpack.encode(self.state)

    def _restore(self, snapshot: bytes) -> None:
        self.state = msgspec.msgpack.decode(snapshot, type=State)


class Clerk:
    def __init__(self, servers: Sequence[Peer]) -> None:
        self._servers = servers
        self._id = random.getrandbits(62)
        self._number = 0
        self._leader = 0  # the server that answered last

    def get(self, key: str) -> str:
        return self._call(GET, key)

    def put(self, key: str, value: str) -> None:
        self._call(PUT, key, value)

    def append(self, key: str, value: str) -> None:
        self._call(APPEND, key, value)

    def _call(self, kind: str, key: str, value: str = "") -> str:
        """Send one request to one server after the other, until it is done."""
        self._number += 1
        request = Request(self._id, self._number, kind, key, value)
        while True:
            for _ in self._servers:
                reply: Reply | None = self._servers[self._leader].call("submit", request)
                if reply is not None and reply.is_done:
                    return reply.value
                self._leader = (self._leader + 1) % len(self._servers)
            time.sleep(RETRY_SECONDS)
