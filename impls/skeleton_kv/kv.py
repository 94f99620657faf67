"""Your key/value service.

This file already runs, but its clerk never asks a server. Complete it in four steps. Each "To do (1)" says which code
to write there for step 1, and so on. Section 8 of the extended Raft paper describes the design.

    raftkit test TestBasic3A TestConcurrent3A     1: requests go through the log
    raftkit test TestLostRepliesStormKV           2: each request takes effect once
    raftkit test TestCutOffLeaderStormKV          3: leaders change
    raftkit test kv                               4: snapshots; this runs all tests
    raftkit why                                   the last failure in full

raftkit makes a Raft for each server: yours, if there is a raft.py in this folder, and otherwise its own.

Write ordinary Python that may wait: ``threading``, ``time``, ``queue`` and ``random`` work as usual. Each server and
each clerk has its own copy of this module, as if it ran on its own machine.
"""

import pickle
import random
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass

from raftkit.contract import ApplyReceiver, Peer, Persister, SnapshottingRaft, log


@dataclass(frozen=True)
class Request:
    """What a clerk sends to a server, and what the server puts into the log."""

    clerk: int  # who asks
    number: int  # 1 for this clerk's first call, 2 for its second, and so on
    kind: str  # "get", "put" or "append"
    key: str
    value: str = ""


@dataclass(frozen=True)
class Reply:
    """If ``is_done`` is false, the clerk must ask again. The request may still take effect."""

    is_done: bool
    value: str = ""


class Clerk:
    """A client. It makes one call at a time."""

    def __init__(self, servers: Sequence[Peer]) -> None:
        self._servers = servers  # each clerk has them in another order
        self._id = random.getrandbits(62)
        self._number = 0
        self._leader = 0  # the place in self._servers of the server that answered last

    def get(self, key: str) -> str:
        """Return the value of a key; the empty string if the key is missing."""
        return self._call("get", key)

    def put(self, key: str, value: str) -> None:
        """Replace the value of a key."""
        self._call("put", key, value)

    def append(self, key: str, value: str) -> None:
        """Add to the end of a key's value; a missing key counts as empty."""
        self._call("append", key, value)

    def _call(self, kind: str, key: str, value: str = "") -> str:
        self._number += 1
        request = Request(self._id, self._number, kind, key, value)
        log.clnt("calls", request=request)
        # To do (1): send the request to each server in turn, until a reply says it is done.
        # Begin with self._leader, and return the reply's value. self._servers[i].call("submit", request) returns the
        # Reply, or None if a message was lost. Always send the same request, and time.sleep(0.01) between two tries.
        return ""


class KVServer:
    """A server. Its public methods, except ``kill``, are handlers that clerks can call."""

    def __init__(
        self, raft: SnapshottingRaft, apply_ch: ApplyReceiver, persister: Persister, max_raft_state: int
    ) -> None:
        self._raft = raft
        self._apply_ch = apply_ch
        self._persister = persister
        self._max_raft_state = max_raft_state  # in bytes; -1 means: take no snapshots
        self._is_dead = False
        # The lock protects the state below. Never hold it while you call the Raft, or wait for apply_ch.
        self._lock = threading.Lock()
        self._executed = threading.Condition(self._lock)  # notified after each request that is executed
        self._values: dict[str, str] = {}
        self._last_numbers: dict[int, int] = {}  # for each clerk, the highest number that was executed
        # To do (4): after a restart, continue from the saved snapshot.
        # persister.read_snapshot() returns it, or empty bytes if there is none.
        threading.Thread(target=self._run_applier, name="kv applier", daemon=True).start()

    def submit(self, request: Request) -> Reply:
        """Put a request into the log, and wait until it is executed."""
        # To do (1): give the request to the Raft, also a get. Refuse it if this server does not lead.
        # self._raft.start(request) returns (index, term, is_leader).
        with self._lock:
            timeout = None
            # To do (3): wait for half a second at most.
            # A leader that is replaced may lose the entry. The clerk must then try another server.
            is_done = self._executed.wait_for(lambda: self._was_executed(request), timeout)
            return Reply(is_done, self._values.get(request.key, "") if request.kind == "get" else "")

    def kill(self) -> None:
        """raftkit no longer needs this server. It kills the Raft, too."""
        with self._lock:
            self._is_dead = True

    def _was_executed(self, request: Request) -> bool:
        """The index from ``start`` cannot tell this: another leader may put another request there."""
        return request.number <= self._last_numbers.get(request.clerk, 0)

    def _run_applier(self) -> None:
        """Execute the log. Every server does this, and so all have the same state after each index."""
        while True:
            message = self._apply_ch.get()
            with self._lock:
                if self._is_dead:
                    return
                if message.command_valid:
                    self._execute(message.command)
                # To do (4): if message.snapshot_valid is set, replace the state with message.snapshot.
                # The leader sends its snapshot to a server that is far behind.
                self._executed.notify_all()
            # To do (4): take a snapshot after a command, if the Raft's saved state has reached self._max_raft_state.
            # self._persister.raft_state_size() is its size. Call self._raft.snapshot(message.command_index, data).
            # pickle.dumps makes the data. It needs all that executing the log has changed, not only the values.

    def _execute(self, request: Request) -> None:
        # To do (2): skip a request that was executed before.
        # If a reply is lost, the clerk sends its request again, and it is in the log twice. An old copy may also
        # arrive after the clerk's next request.

        # To do (1): change self._values for a put or an append, and note the request's number in self._last_numbers.
        log.cmit("executes", request=request)
