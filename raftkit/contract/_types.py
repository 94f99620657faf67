"""The objects that an implementation gets, and the methods that it must have: the lab's names, in Python.

The course page's ``Make(peers, me, persister, applyCh)`` is the constructor; ``Start``,
``GetState``, ``Snapshot`` and ``Kill`` are ``start``, ``get_state``, ``snapshot`` and ``kill``.
Write ordinary blocking code with ``threading``, ``time``, ``queue`` and ``random``: raftkit replaces
the clock, the random numbers and the threads of these modules.

Rules for an implementation:

* Servers send messages only through ``peers``. Arguments and replies are copied by value.
* Save everything that must survive a crash with the persister. Nothing else survives.
* ``start``, ``get_state`` and ``snapshot`` return without waiting for other servers.
* Every server puts every committed entry into ``apply_ch``, once, in order of index.
* ``apply_ch.put`` blocks until the service has taken the message, and the service may call
  ``snapshot`` before it takes the next message. If ``snapshot`` needs a lock, do not hold it during ``put``.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol


@dataclass(slots=True)
class ApplyMsg:
    """One message to the service: a committed command, or a snapshot that replaces its state.

    Exactly one of ``command_valid`` and ``snapshot_valid`` is true.
    """

    command_valid: bool = False
    command: Any = None
    command_index: int = 0
    snapshot_valid: bool = False
    snapshot: bytes = b""
    snapshot_term: int = 0
    snapshot_index: int = 0


class Members(NamedTuple):
    """A configuration. Learners get the log and do not vote. ``old_voters`` is empty, except during a joint change."""

    voters: Sequence[int]
    learners: Sequence[int] = ()
    old_voters: Sequence[int] = ()


class Peer(Protocol):
    """Sends messages to one server; ``peers[me]`` is this server itself."""

    def call(self, method: str, args: Any) -> Any:
        """Call a handler of that server and wait for its reply.

        Returns None if the request or the reply was lost, or if the server is down or cut off. That
        can take up to seven seconds, so use a separate thread for each call, and hold no lock during the call.
        """
        ...

    async def call_async(self, method: str, args: Any) -> Any:
        """The same, for asyncio style."""
        ...


class ApplyChannel(Protocol):
    """Takes committed entries to the service. It has no buffer, like the lab's channel."""

    def put(self, message: ApplyMsg) -> None:
        """Give a message to the service; return when the service has taken it."""
        ...

    async def put_async(self, message: ApplyMsg) -> None:
        """The same, for asyncio style."""
        ...


class Persister(Protocol):
    """The only thing that survives a crash of this server."""

    def save_raft_state(self, state: bytes) -> None:
        """Replace the saved Raft state; the saved snapshot stays as it is."""
        ...

    def save_state_and_snapshot(self, state: bytes, snapshot: bytes) -> None:
        """Replace both in one step: after a crash, either both are new or both are old."""
        ...

    def read_raft_state(self) -> bytes:
        """The saved Raft state; empty before the first save."""
        ...

    def read_snapshot(self) -> bytes:
        """The saved snapshot; empty before the first."""
        ...

    def raft_state_size(self) -> int:
        """Size of the saved Raft state in bytes."""
        ...

    def snapshot_size(self) -> int:
        """Size of the saved snapshot in bytes."""
        ...


class Raft(Protocol):
    """What the harness calls. Any other public method is an RPC handler and returns its reply."""

    def __init__(
        self, peers: Sequence[Peer], me: int, persister: Persister, apply_ch: ApplyChannel
    ) -> None: ...

    def start(self, command: Any) -> tuple[int, int, bool]:
        """Take a command from the service. Return at once: the index that the command will have if it is
        committed, the current term, and whether this server believes that it leads."""
        ...

    def get_state(self) -> tuple[int, bool]:
        """The current term, and whether this server believes that it leads."""
        ...

    def kill(self) -> None:
        """Called when raftkit no longer needs this object: its threads must end."""
        ...


class SnapshottingRaft(Raft, Protocol):
    """The methods for part 2D: those of ``Raft``, and ``snapshot``."""

    def snapshot(self, index: int, snapshot: bytes) -> None:
        """The service has a snapshot of all entries up to and including ``index``: remove these entries
        from the log, and save the snapshot. Return without waiting for other servers."""
        ...


class ReadingRaft(Raft, Protocol):
    """Optional: reads that bypass the log (thesis §6.4).

    A Raft with a lease declares by how much a clock may be fast or slow: ``lease_drift = 0.1`` allows 10%.
    """

    def read_index(self) -> int | None:
        """Return the index that this server's service must have applied before it reads; None refuses the read.

        It counts commands only, as ``ApplyMsg.command_index`` does. This method may wait for other servers.
        """
        ...


class ChangingRaft(Raft, Protocol):
    """Optional: changes of members (thesis §4).

    The constructor also gets ``voters``, those of the first configuration; the other peers are spare servers. Class
    attributes say which design it has: ``changes = "single"`` or ``"joint"``, ``in_force = "appended"`` or
    ``"applied"``, and ``has_learners = False`` or ``True``. The first value of each is its default.
    """

    def change_members(self, voters: Sequence[int], learners: Sequence[int]) -> bool:
        """Return at once whether this server has begun the change to this configuration."""
        ...

    def get_members(self) -> Members:
        """The configuration in force at this server."""
        ...


class ApplyReceiver(Protocol):
    """The service's end of ``apply_ch``."""

    def get(self) -> ApplyMsg:
        """Wait for the next message of the Raft. The Raft waits in ``put`` until it is taken."""
        ...


class KVServer(Protocol):
    """A key/value server. Any public method but ``kill`` is a handler for clerks, and returns its reply.

    ``raft`` has ``start``, ``get_state`` and ``snapshot``. A command is any value that can be pickled; ``apply_ch``
    gives an equal copy. After a restart, the server reads its snapshot from the persister. It takes a snapshot when
    ``persister.raft_state_size()`` nears ``max_raft_state``; at -1 it takes none.
    """

    def __init__(
        self, raft: SnapshottingRaft, apply_ch: ApplyReceiver, persister: Persister, max_raft_state: int
    ) -> None: ...

    def kill(self) -> None:
        """Called when raftkit no longer needs this object. raftkit kills the Raft, too."""
        ...


class Clerk(Protocol):
    """A client of the key/value servers, used for one call at a time. Each clerk has its own order of ``servers``.

    A call tries until it succeeds, and takes effect exactly once.
    """

    def __init__(self, servers: Sequence[Peer]) -> None: ...

    def get(self, key: str) -> str:
        """Return the value of a key; the empty string if the key is missing."""
        ...

    def put(self, key: str, value: str) -> None:
        """Replace the value of a key."""
        ...

    def append(self, key: str, value: str) -> None:
        """Add to the end of a key's value; a missing key counts as empty."""
        ...
