"""Says when a follower may commit an entry before its leader has.

Among three servers, a leader and one follower are a majority. So once both have saved an entry of that leader's term,
it is committed (Raft §5.3), and the follower is the first to know. Among five, the same code loses entries.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.model import MS
from raftkit.model.evidence import Promise, PromiseKind
from raftkit.oracles.shared.possible_matches import first_own_index
from raftkit.oracles.shared.record import Record
from raftkit.trace import Started
from raftkit.trace.messages import AppendRequest

START_NS = 20 * MS
"""The trace shows only when ``start`` returns. A save this shortly before may be the one in that call."""


class SharedEntry(NamedTuple):
    """An entry that a follower has in common with the leader of ``leader_term``."""

    log_index: int
    term: int
    leader: int
    leader_term: int


class FollowerCommits:
    """Follows what leaders have saved of their own entries, and what followers have accepted."""

    def __init__(self) -> None:
        # By term: the index of the first command after the leader's last save, and the moment of its ``start``.
        self._unsaved: dict[int, tuple[int, int]] = {}
        self._accepted: dict[tuple[int, int], int] = {}  # by follower and term: the highest index

    def on_started(self, record: Record, event: Started) -> None:
        """Note a command that its leader may not have saved yet."""
        if not event.accepted or record.last_save_ns(event.server) >= event.at_ns - START_NS:
            return
        earlier = self._unsaved.get(event.term)
        if earlier is None or record.saved_since(event.server, earlier[1]):
            self._unsaved[event.term] = record.numbering.in_messages(event.index), record.reader.now

    def on_accepted(self, record: Record, follower: int, append: AppendRequest) -> None:
        """Note a request that a follower has not refused. Its leader need not get that reply."""
        if append.terms or is_pair(record):
            key = follower, append.term
            self._accepted[key] = max(append.last_index, self._accepted.get(key, -1))

    def shared_entries(self, record: Record, follower: int, index: int) -> Iterator[SharedEntry]:
        """Yield each entry that would commit ``index``, and that a follower has accepted from a leader.

        It must be of that leader's own term (Figure 8), unless these two are all servers (Raft §5.4.2).
        """
        arrivals = record.arrivals[follower]
        for term in sorted(arrivals.leaders, reverse=True):
            reign = record.reigns[term]
            if is_pair(record):
                needed = index
            else:
                needed = first_own_index(record, term, index)
                if (needed, term) not in arrivals.entries:
                    continue
            is_accepted = self._accepted.get((follower, term), -1) >= needed
            if follower != reign.leader and (is_accepted or _is_handling(record, follower, needed, term)):
                yield SharedEntry(needed, reign.terms.get(needed, term), reign.leader, term)

    def missing_save(self, record: Record, follower: int, entry: SharedEntry) -> Promise | None:
        """Return the save that the follower or its leader seems to owe for an entry; None if both have made theirs."""
        if PromiseKind.ENTRY in record.excused:
            return None
        promise = Promise(kind=PromiseKind.ENTRY, server=follower, term=entry.term, index=entry.log_index)
        arrival = record.arrivals[follower].entries.get((entry.log_index, entry.term))
        # A lab that saves nothing at all has not come to that part yet, and no test of its part restarts a server.
        if arrival and record.has_saved(follower) and not record.saved_since(follower, arrival[0]):
            return replace(promise, is_plainly_unsaved=True)
        if entry.leader_term not in self._unsaved or not record.has_saved(entry.leader):
            return None
        first_unsaved, started = self._unsaved[entry.leader_term]
        if first_unsaved <= entry.log_index and not record.saved_since(entry.leader, started):
            return replace(promise, server=entry.leader)
        return None


def is_pair(record: Record) -> bool:
    """Whether a leader and one follower are all servers."""
    return record.quorum.size == 2 and record.configurations is None


def _is_handling(record: Record, follower: int, index: int, term: int) -> bool:
    """Whether a follower has yet to answer a request that reaches an index. It may apply before it replies."""
    for call in record.calls.values():
        if call.target == follower and call.append and call.term == term and call.append.last_index >= index:
            is_running = call.reply is None or call.duplicates_under_way > 0
            if call.delivered_at >= 0 and is_running:
                return True
    return False
