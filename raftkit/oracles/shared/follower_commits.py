"""Says when a follower may commit an entry before its leader has.

Among three servers, a leader and one follower are a majority. So once both have saved an entry of that leader's term,
it is committed (Raft §5.3), and the follower is the first to know. Among five, the same code loses entries.
"""

from collections.abc import Iterator

from raftkit.model import MS
from raftkit.model.promise import Promise, PromiseKind
from raftkit.oracles.shared.possible_matches import first_own_index
from raftkit.oracles.shared.record import Record
from raftkit.trace import Started
from raftkit.trace.messages import AppendRequest

START_NS = 20 * MS
"""The trace shows only when ``start`` returns. A save this shortly before may be the one in that call."""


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

    def on_accepted(self, follower: int, append: AppendRequest) -> None:
        """Note a request that a follower has not refused. Its leader need not get that reply."""
        key = follower, append.term
        self._accepted[key] = max(append.last_index, self._accepted.get(key, -1))

    def entries_from_leaders(self, record: Record, follower: int, index: int) -> Iterator[tuple[int, int]]:
        """Yield index and term of each entry that would commit ``index``, and that a follower has from its creator.

        An entry that only a later leader has brought is one of an old term there (Figure 8).
        """
        arrivals = record.arrivals[follower]
        for term in sorted(arrivals.leaders, reverse=True):
            own_index = first_own_index(record, term, index)
            if (own_index, term) not in arrivals.entries:
                continue
            is_accepted = self._accepted.get((follower, term), -1) >= own_index
            if is_accepted or _is_handling(record, follower, own_index, term):
                yield own_index, term

    def missing_save(self, record: Record, follower: int, index: int, term: int) -> Promise | None:
        """Return the save that the follower or its leader seems to owe for an entry; None if both have made theirs."""
        if PromiseKind.ENTRY in record.excused:
            return None
        leader = record.reigns[term].leader
        arrived, _ = record.arrivals[follower].entries[index, term]
        # A lab that saves nothing at all has not come to that part yet, and no test of its part restarts a server.
        if record.has_saved(follower) and not record.saved_since(follower, arrived):
            return Promise(
                kind=PromiseKind.ENTRY, server=follower, term=term, index=index, is_plainly_unsaved=True
            )
        first_unsaved, started = self._unsaved.get(term, (index + 1, 0))
        if record.has_saved(leader) and first_unsaved <= index and not record.saved_since(leader, started):
            return Promise(kind=PromiseKind.ENTRY, server=leader, term=term, index=index)
        return None


def _is_handling(record: Record, follower: int, index: int, term: int) -> bool:
    """Whether a follower has yet to answer a request that reaches an index. It may apply before it replies."""
    for call in record.calls.values():
        if call.target == follower and call.append and call.term == term and call.append.last_index >= index:
            is_running = call.reply is None or call.copies_under_way > 0
            if call.delivered_at >= 0 and is_running:
                return True
    return False
