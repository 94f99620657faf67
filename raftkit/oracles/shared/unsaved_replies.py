"""What servers owe: answers that were given on the strength of state that they had not saved.

A debt is paid by the next save, and can no longer be paid after a crash. It is held against a server
when servers of the run restart: an implementation that does not save yet is at work on an earlier part
of the lab, whose tests crash no server.
"""

from collections import defaultdict
from collections.abc import Callable

from raftkit.errors import RunFailed
from raftkit.model import MS
from raftkit.trace import Persisted, RpcSent, SaveFailed, ServerCrashed, ServerCreated


class UnsavedReplies:
    """The first debt of each server."""

    def __init__(self) -> None:
        self._owed: dict[int, RunFailed] = {}
        self._lost: dict[int, RunFailed] = {}
        self._restarts = False

    def owe(self, server: int, debt: Callable[[], RunFailed]) -> None:
        """The server has answered without saving.

        Raises:
            RunFailed: Servers have restarted in this run.
        """
        if self._restarts:
            raise debt()
        if server not in self._owed:
            self._owed[server] = debt()

    def on_saved(self, event: Persisted) -> None:
        """What was owed is paid."""
        self._owed.pop(event.server, None)

    def on_crashed(self, event: ServerCrashed) -> None:
        """What is owed now will never be paid."""
        if event.server in self._owed:
            self._lost[event.server] = self._owed.pop(event.server)

    def on_created(self, event: ServerCreated) -> None:
        """The first restart tells that the implementation means to survive one.

        Raises:
            RunFailed: The server comes back without what it had promised.
        """
        self._restarts = self._restarts or event.incarnation > 1
        if event.server in self._lost:
            raise self._lost[event.server]

    def at_end(self) -> None:
        """What a server promised that crashed and did not come back is lost as well.

        Raises:
            RunFailed: There is such a promise.
        """
        for debt in self._lost.values():
            raise debt


# Whether a candidate had saved its own vote when it crashed.
#
# A trace shows when a server saves, but not what. Most Rafts save and then ask for votes. Others ask while their disk
# writes, as etcd does, and then a save before the request is that of something else, such as the last heartbeat.

SEND_NS = 5 * MS
"""A Raft that saves first usually sends its requests within this time. A save at each tick of 10 ms is older."""
QUEUE_NS = 50 * MS
"""A disk with a queue may write an older state first. So long after that write, it has written the vote, too."""


class Candidacies:
    """Follows the saves around each candidate's first request."""

    def __init__(self) -> None:
        self._saved_ns: dict[int, int] = {}
        self._cannot_save: set[int] = set()  # servers whose latest save has failed
        # By server and term: when it first saved after it had asked for votes.
        self._next_save_ns: dict[int, dict[int, int | None]] = defaultdict(dict)
        self._awaiting_save: dict[int, list[int]] = defaultdict(list)  # the terms that have None there
        self._count = self._just_after_a_save = 0

    def on_stood(self, event: RpcSent, term: int) -> None:
        """Take the first request of a term that its sender has begun."""
        server, saved_ns = event.source, self._saved_ns.get(event.source)
        self._count += 1
        self._just_after_a_save += saved_ns is not None and event.at_ns - saved_ns <= SEND_NS
        self._next_save_ns[server][term] = None
        self._awaiting_save[server].append(term)

    def on_saved(self, event: Persisted) -> None:
        """Take a save of the whole state."""
        self._saved_ns[event.server] = event.at_ns
        self._cannot_save.discard(event.server)
        for term in self._awaiting_save.pop(event.server, ()):
            self._next_save_ns[event.server][term] = event.at_ns

    def on_save_failed(self, event: SaveFailed) -> None:
        """Note that the server has something unsaved, which may be its vote."""
        self._cannot_save.add(event.server)

    def lost_in(self, crash: ServerCrashed) -> list[int]:
        """End a server's life, and return the terms in which its own vote may not have reached the disk."""
        self._awaiting_save.pop(crash.server, None)
        stood = self._next_save_ns.pop(crash.server, {})
        return [term for term, next_save_ns in stood.items() if not self._is_saved(crash, next_save_ns)]

    def _is_saved(self, crash: ServerCrashed, next_save_ns: int | None) -> bool:
        # One candidacy does not show the design: its thread may be late, or another save may come just before it.
        saves_first = 2 * self._just_after_a_save >= self._count
        has_failed = crash.server in self._cannot_save
        if next_save_ns is None:
            return saves_first and not has_failed
        return saves_first or (crash.at_ns - next_save_ns > QUEUE_NS and not has_failed)
