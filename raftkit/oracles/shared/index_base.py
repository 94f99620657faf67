"""Where a log begins: how the indexes in messages relate to those that the service sees."""

from collections.abc import Callable

from raftkit.oracles.shared.reign import may_lack_prev_term
from raftkit.trace import ServerCreated
from raftkit.trace.messages import AppendRequest


class IndexBase:
    """At which index the service's commands begin in messages: at 1, as for itself, or at 0 like a list.

    Some libraries begin with entries that every server has, and which are committed, from the start. Their term is 0,
    or one that had no leader.

    Attributes:
        given: The last index that all servers have from the start.
        has_begun: Whether a message has named an entry, or ``is_declared``.
        is_declared: Whether the implementation has said where its log begins.
        may_apply_index_0: Whether the service's first command may be a no-op that was taken for a placeholder.
        unsure_snapshot_ends: Where a snapshot really ends if its request does not count as AppendEntries do.
    """

    def __init__(self) -> None:
        self.given = 0
        self.has_begun = False
        self.is_declared = False
        self.may_apply_index_0 = False
        self.unsure_snapshot_ends: set[int] = set()
        self._has_seen_empty_log = False
        self._may_have_dropped_no_op = False
        self._snapshot_ends: set[int] = set()  # of the services' snapshots, as AppendEntries count

    def on_created(self, event: ServerCreated) -> None:
        """Take the implementation's own word, if it gives one: then nothing is learned."""
        if event.first_index is not None:
            self.given = event.first_index - 1
            self.has_begun = self.is_declared = True

    def on_first_applied(self, command: object) -> None:
        """Take the command that a service gets at index 1."""
        self.may_apply_index_0 |= self._may_have_dropped_no_op and command is None

    def on_snapshot_taken(self, index: int) -> None:
        """Take the index up to which a service has made a snapshot."""
        self._snapshot_ends.add(self.in_messages(index))

    def on_snapshot_sent(self, last_index: int) -> None:
        """Take the index in an InstallSnapshot. It may be an index where ``prev_log_index`` is a length."""
        if last_index not in self._snapshot_ends and last_index + 1 in self._snapshot_ends:
            self.unsure_snapshot_ends.add(last_index + 1)

    def without_placeholder(
        self, append: AppendRequest, may_have_led: Callable[[int], bool]
    ) -> AppendRequest:
        """A request that begins at index 0, without the placeholder that many logs have there.

        All servers have a placeholder from the start: no leader has made it, or it has no command.
        """
        carries_index_0 = append.prev_index == -1 and append.terms
        has_commands_from_0 = self.has_begun and self.given < 0
        if not carries_index_0 or has_commands_from_0:
            return append
        if may_have_led(append.terms[0]):
            if append.commands[0] is not None:
                return append  # a leader has made this entry, so it is a real one
            self._may_have_dropped_no_op = True
        return AppendRequest(append.term, 0, 0, append.terms[1:], append.commands[1:], append.commit)

    def learn(self, append: AppendRequest, *, may_be_led: bool) -> None:
        """Learn from an AppendEntries where the log begins.

        With ``prev_log_index=-1``, it begins at 0. If the first message of a run names an entry that no leader can
        have made, such as index 1 of term 0, all servers have had that entry from the start.

        Args:
            may_be_led: Whether the term of what is before it may have had a leader.
        """
        if self.is_declared:
            return
        if self._has_seen_empty_log and may_lack_prev_term(append):
            return  # not all servers began with that entry
        if append.prev_index < 0:
            # In a later heartbeat, -1 may only say that there is nothing to check.
            if append.terms or not self.has_begun:
                self.given = -1
        elif not self.has_begun and not may_be_led:
            self.given = append.prev_index
        self.has_begun = self.has_begun or bool(append.terms) or append.last_index > 0

    def learn_of_candidate(self, last_index: int) -> None:
        """Look at the last entry of a candidate's log, which no leader can have made.

        A first leader may crash before it sends anything. Then the next one's first message does not tell.
        But once a candidate has had an empty log, not all servers began with this entry. A torn save may have made it.
        """
        self._has_seen_empty_log |= last_index <= 0
        if not (self.has_begun or self._has_seen_empty_log):
            self.given = last_index

    def in_messages(self, index: int) -> int:
        """Where messages have what stands at an index of the service."""
        return index + self.given
