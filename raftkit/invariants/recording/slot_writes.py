"""Holds the writes of ``matchIndex`` against the replies that have caused them.

The usual reading is that slot 1 belongs to S1, and holds an index. But servers may have other names, and a slot may
hold a length. Mostly the thread of a write has got its reply. If a worker takes replies from a queue, only the value
tells which one it handles.
"""

from collections import defaultdict

from raftkit.invariants.recording.history import APPEND, SNAPSHOT, History
from raftkit.invariants.recording.incarnation import Life, Write
from raftkit.invariants.recording.variables import Field


class SlotWrites:
    """What the writes of one run show.

    Attributes:
        contradicted_at: The position of the first write at which a thread notes one follower's reply in another's slot.
    """

    def __init__(self, history: History) -> None:
        self.contradicted_at: int | None = None
        self._used: set[int] = set()
        self._confirmed: set[int] = set()
        self._has_foreign_value = False
        # For each write that notes a success: by how much its value may exceed the last index of that request.
        self._excesses: list[set[int]] = []
        # By leader, term and the last index of a request: the position of each follower's first success.
        self._successes: dict[tuple[Life, int | None, int], dict[int, int]] = defaultdict(dict)
        for got, call in history.answers(APPEND, SNAPSHOT):
            if call.accepts(call.reply_fields):
                self._successes[got.life, call.term, call.covered_index].setdefault(call.target, got.position)
        writes = (write for life in history.lives for write in life.writes[Field.MATCH])
        for write in sorted(writes, key=lambda write: write.position):
            slots = {*filter(write.concerns, write.new or ())} - {write.server}
            if history.leads(write):
                self._used.update(slot for slot in slots if write.new[slot] > 0)
            if len(slots) == 1 and write.old:
                self._take(write, *slots)

    def _take(self, write: Write, slot: int) -> None:
        index, call = write.new[slot], write.reply_at_hand()
        if call is None:
            self._take_by_value(write, slot)
        elif not call.is_append:
            return  # a vote leads to the reset of all slots, and a snapshot is rare
        elif call.target != slot:
            self.contradicted_at = self.contradicted_at or write.position
        else:
            self._confirmed.add(slot)
            if call.is_accepted:
                self._excesses.append({index - call.covered_index})

    def _take_by_value(self, write: Write, slot: int) -> None:
        index = write.new[slot]
        followers = self._waiting_followers(write, slot, index)
        if followers == {slot}:
            self._confirmed.add(slot)
        self._has_foreign_value |= bool(followers) and slot not in followers
        excesses = {
            excess for excess in (-1, 0, 1) if slot in self._waiting_followers(write, slot, index - excess)
        }
        if excesses:
            self._excesses.append(excesses)

    def _waiting_followers(self, write: Write, slot: int, last_index: int) -> set[int]:
        """Return the followers that have acknowledged an index, and whose slots do not have the written value yet."""
        arrivals = self._successes.get((write.life, write.state.term, last_index), {})
        followers = {follower for follower, position in arrivals.items() if position < write.position}
        return {follower for follower in followers if write.old.get(follower) != write.new[slot]}

    def show_servers(self) -> bool:
        """Return whether each slot that a leader has raised is known to be that of the server with its number."""
        if not self._used:
            # A dict with other keys than numbers is recorded only while it is empty.
            return all(last_index <= 0 for _, _, last_index in self._successes)
        return self._used <= self._confirmed and not self._has_foreign_value

    def may_count_otherwise(self) -> bool:
        """Return whether each success may have set a slot to one more, or each to one less, than its last index.

        One more is a length with a dummy entry. That is safe with ``match[i] > n`` in the count. With ``>=``, the rule
        on commits objects.
        """
        return bool(self._excesses) and bool({-1, 1}.intersection(*self._excesses))
