"""Reads that bypass the log: the tester's calls of ``read_index``, and the check that they are served."""

from itertools import count

import msgspec

from raftkit.cluster.raft_group._liveness import GroupView, find_leader
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND, seconds
from raftkit.simulator import Task
from raftkit.trace import ReadBegan, ReadEnded

RETRY_NS = 50 * MS
APPLY_POLL_NS = 2 * MS
_decode_index = msgspec.msgpack.Decoder(int | None).decode


class ReadCall(msgspec.Struct):
    """One call of ``read_index``.

    Attributes:
        has_ended: Whether it has returned, or its server has crashed.
        index: What it has returned; None for a refusal, too.
    """

    number: int
    server: int
    began_ns: int
    has_ended: bool = False
    index: int | None = None
    waiter: Task | None = None


class Reads:
    """The reads at the members of one group. Each runs in a task of its own, because it may wait for long."""

    def __init__(self, group: GroupView) -> None:
        self._group = group
        self._cluster = group.cluster
        self._numbers = count(1)
        self._open: dict[int, ReadCall] = {}

    def begin(self, server: int) -> ReadCall:
        """Call ``read_index`` without waiting. A frozen server gets the call when it continues."""
        read = ReadCall(next(self._numbers), server, self._cluster.now_ns)
        self._open[read.number] = read
        self._cluster.spawn(self._call, read, name=f"read {read.number}")
        return read

    def wait(self, read: ReadCall, until_ns: int) -> None:
        """Wait until a read has ended, but no longer than until a moment."""
        kernel = self._cluster.kernel
        if not read.has_ended and kernel.now_ns < until_ns:
            read.waiter = kernel.current
            kernel.park(f"read {read.number}", until_ns - kernel.now_ns)
            read.waiter = None

    def may_look(self, server: int, patience_ns: int) -> bool:
        """Ask for a read, and wait until the server's service has applied its index (thesis §6.4, step 4)."""
        read, until_ns = self.begin(server), self._cluster.now_ns + patience_ns
        self.wait(read, until_ns)
        while read.index is not None and not self._is_served(read) and self._cluster.now_ns < until_ns:
            self._cluster.sleep(APPLY_POLL_NS)
        return self._is_served(read)

    def check(self, within_ns: int, *, is_calm: bool) -> None:
        """Without a command, the leader serves a read, and all its earlier reads end.

        If no fault is left, the same holds for every member, except that only the leader must not refuse. A removed
        server may get an index from the leader, and never the entries.
        """
        leader = self._insist(None, within_ns)
        others = [server for server in self._group.configuration.servers if is_calm and server != leader]
        for server in others:
            self._insist(server, within_ns)
        until_ns = self._cluster.now_ns + within_ns
        for read in [read for read in self._open.values() if read.server in (leader, *others)]:
            self.wait(read, until_ns)
            if not read.has_ended:
                raise _never_ends(read, within_ns)

    def _call(self, read: ReadCall) -> None:
        cluster = self._cluster
        if cluster.is_alive(read.server):
            cluster.trace.emit(ReadBegan(cluster.now_ns, read.server, read.number))
            answer = cluster.invoke(read.server, "read_index")
            if answer is not None:
                read.index = _decode_index(answer)
                is_excused = cluster.breaks_drift_bound
                cluster.trace.emit(
                    ReadEnded(cluster.now_ns, read.server, read.number, read.index, is_excused)
                )
        read.has_ended = True
        del self._open[read.number]
        if read.waiter is not None:
            cluster.kernel.wake(read.waiter)

    def _is_served(self, read: ReadCall) -> bool:
        return read.index is not None and self._group.last_applied(read.server) >= read.index

    def _insist(self, follower: int | None, within_ns: int) -> int:
        """Ask a follower, or else the leader, one read at a time until it serves one; return that server."""
        reads: list[ReadCall] = []
        until_ns = self._cluster.now_ns + within_ns
        while self._cluster.now_ns < until_ns:
            server = find_leader(self._group) if follower is None else follower
            if server is not None and all(read.has_ended for read in reads if read.server == server):
                reads.append(self.begin(server))
            self._cluster.sleep(RETRY_NS)
            if follower is not None and follower not in self._group.configuration.servers:
                return follower
            for read in reads:
                if self._is_served(read) or (follower is not None and read.has_ended and read.index is None):
                    return read.server
        if not reads:
            raise _no_leader(within_ns)
        last = max(reads, key=lambda read: (read.has_ended or read.began_ns < until_ns - SECOND, read.number))
        if not last.has_ended:
            raise _never_ends(last, within_ns)
        raise _not_served(last, self._group.last_applied(last.server), within_ns)


def _no_leader(within_ns: int) -> RunFailed:
    return RunFailed.of(
        "NoLeader",
        f"expected one leader, got none within {seconds(within_ns)}",
        expected=f"within {seconds(within_ns)}, a connected server becomes the leader and serves a read",
        observed="no connected server ever claimed to be the leader",
    )


def _never_ends(read: ReadCall, within_ns: int) -> RunFailed:
    return RunFailed.of(
        "ReadNeverEnds",
        f"read_index() of server {read.server} does not return within {seconds(within_ns)}",
        expected=f"a server that reaches a majority allows or refuses every read within {seconds(within_ns)}",
        observed=f"the call at t={seconds(read.began_ns)} has not returned",
        servers=[read.server],
    )


def _not_served(read: ReadCall, applied: int, within_ns: int) -> RunFailed:
    is_refused = read.index is None
    return RunFailed.of(
        "ReadNotServed",
        f"server {read.server} leads, but refuses every read for {seconds(within_ns)}"
        if is_refused
        else f"read_index() of server {read.server} returns an index that is not applied within {seconds(within_ns)}",
        variant="refused" if is_refused else "not applied",
        expected=f"a leader that reaches a majority serves a read within {seconds(within_ns)}, even if no "
        "new command arrives",
        observed=f"the call at t={seconds(read.began_ns)} returned {read.index}"
        + ("" if is_refused else f"; the server's service has applied only {applied} commands"),
        servers=[read.server],
        index=read.index,
    )
