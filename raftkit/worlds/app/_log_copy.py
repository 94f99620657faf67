"""Compares an app's log with what it was, to find committed entries that are gone.

With a and b committed, the log ``a b c`` may become::

    a b d    fine: c was not committed
    a d      b is lost
    b c      the beginning is gone: the app has compacted its log, or has lost a
"""

from itertools import takewhile
from operator import is_
from typing import Any, NamedTuple

from raftkit.worlds.app._words import find_word, has_word


class LogDamage(NamedTuple):
    """The first committed entry that is no longer in its place.

    Attributes:
        position: Its position in the app's list.
        word: The first committed command from there on; None if there are only no-ops.
        may_be_compaction: Whether no command has kept its place, as after a cut at the beginning.
    """

    position: int
    word: str | None
    may_be_compaction: bool


class LogCopy:
    """The log as it was when it last had all of its committed entries.

    Attributes:
        words: The word of each entry; None for a no-op.
        has_freed_commands: Whether committed entries have stayed without their commands.
    """

    def __init__(self) -> None:
        self.words: list[str | None] = []
        self._entries: list[Any] = []
        self._committed = 0
        self.has_freed_commands = False

    def is_outdated(self, entries: list[Any]) -> bool:
        """Read all entries again, since an app may change one in its place, and say whether any has changed."""
        has_changed = [*map(find_word, entries)] != self.words
        if has_changed:
            self._entries = []
        return has_changed

    def update(self, entries: list[Any], committed: int, *, leads: bool = False) -> LogDamage | None:
        """Take the present log, unless it is damaged. By the commit index, it has ``committed`` committed entries."""
        known = sum(takewhile(bool, map(is_, entries, self._entries)))
        words = [*self.words[:known], *map(find_word, entries[known:])]
        damage = self._find_damage(entries, words, known, committed)
        if damage is None:
            # One step may commit a command and free it. But in a follower, a no-op may have replaced a conflict.
            end = max(self._committed, committed) if leads else self._committed
            pairs = zip(self.words[known:end], words[known:], strict=False)
            self.has_freed_commands |= any(old and not new for old, new in pairs)
            self._entries, self.words = entries, words
            self._committed = max(self._committed, min(committed, len(words)))
        return damage

    def _find_damage(
        self, entries: list[Any], words: list[str | None], known: int, committed: int
    ) -> LogDamage | None:
        changed = (each for each in range(known, len(self.words)) if not self._is_kept(each, entries, words))
        if (position := next(changed, None)) is None:
            return None
        # A new first entry may be a snapshot, which has old words, too.
        start = 0 if known else 1
        has_word_in_place = any(
            old and old == new for old, new in zip(self.words[start:], words[start:], strict=False)
        )
        if position >= self._committed:
            # One step may commit entries and compact them. It may also replace a conflict, and commit the new entries.
            has_moved = any(
                word in self.words[position + 1 :] for word in filter(None, words[: position + 1])
            )
            is_shifted = not has_word_in_place and (has_moved or committed > len(words))
            if position >= committed or not is_shifted:
                return None
            self._committed = min(committed, len(self.words))
        word = next(filter(None, self.words[position : self._committed]), None)
        return LogDamage(position, word, may_be_compaction=not has_word_in_place)

    def _is_kept(self, position: int, entries: list[Any], words: list[str | None]) -> bool:
        if position >= len(words):
            return False
        old, new = self.words[position], words[position]
        if new is None:  # an app may free its oldest commands, and keep their entries
            return old is None or not any(words[:position])
        # An applied entry may also get a result, such as the previous value of its key.
        return old == new or (old is not None and has_word(entries[position], old))
