"""Tells the harness when committed entries leave a server's log, and what is known about why."""

from itertools import takewhile
from operator import is_
from typing import Any, NamedTuple

from raftkit.worlds.app._getters import StateReading
from raftkit.worlds.app._machine import AppMachine
from raftkit.worlds.app._words import command_of, find_word, has_word
from raftkit.worlds.messages import AppCompacted, AppEntryLost, AppLogCut
from raftkit.worlds.python._tracebacks import safe_repr

STEPS_FOR_EACH_ENTRY = 2
"""A log of 100 entries is read in full after 200 steps, so a step costs the same however long the log is."""


class LogCheck:
    """Checks the log of one incarnation whenever its state is settled.

    Attributes:
        has_spoken: Whether a message has left since the log was last whole. Until then, nothing is lost: a handler may
            cut the log, sleep, and add the same entries again.
    """

    def __init__(self, server: AppMachine) -> None:
        self._server, self._cut_logs = server, server.shared.cut_logs
        self._compacts = server.adapter.compacts
        self._began_cut = server.number in self._cut_logs
        self._copy = LogCopy()
        self._damage: LogDamage | None = None
        self._was_seen_damaged = False
        self._is_held_up = False  # by the cut log of any server
        self._steps = 0
        self.has_spoken = False

    def is_due(self, now: StateReading) -> bool:
        """Count a step that has left the ends of the log alone, and say whether the log needs a check all the same."""
        if self._damage is not None:
            return self.has_spoken
        self.has_spoken = False
        if self._is_held_up and not self._cut_logs:
            return True
        self._steps += 1
        if self._steps < STEPS_FOR_EACH_ENTRY * now.length:
            return False
        self._steps = 0
        return self._copy.is_outdated(now.entries(0, now.length))

    def check(self, now: StateReading, committed: int, *, is_first: bool = False) -> bool:
        """Report what has happened to the log, and return whether its positions still mean what they meant."""
        server, earlier = self._server, self._damage
        damage = self._copy.update(now.entries(0, now.length), committed, leads=now.is_leader)
        may_be_compaction = damage is not None and damage.may_be_compaction and self._compacts is not False
        has_dropped_commands = may_be_compaction or self._copy.has_freed_commands
        # After a restart, and after a snapshot from the leader, entries are missing that this incarnation never had.
        may_lack_beginning = (
            has_dropped_commands or committed > now.length or (is_first and server.incarnation > 1)
        )
        is_declared = has_dropped_commands and self._compacts is True
        is_shown = may_lack_beginning and self._compacts is not False and _has_snapshot(now, committed)
        if is_declared or is_shown:
            server.world.emit(AppCompacted(server.number, server.incarnation, self._compacts is True))
            return False
        if damage is None and earlier is not None and self._was_seen_damaged:
            # What is compacted never comes back. But one no-op looks like another.
            damage, may_be_compaction = earlier, earlier.may_be_compaction and earlier.word is None
        self._damage = damage
        self._was_seen_damaged = damage is not None and self.has_spoken
        if may_be_compaction or self._began_cut:
            self._report_cut(now.length)
        elif damage is None:
            self.has_spoken = False
            self._report_cut(None)
        elif self.has_spoken:
            command = "" if damage.word is None else safe_repr(command_of(damage.word))
            server.world.emit(AppEntryLost(server.number, server.incarnation, damage.position, command))
        self._is_held_up = bool(self._cut_logs)
        return damage is None and not self._is_held_up

    def _report_cut(self, length: int | None) -> None:
        server = self._server
        if self._cut_logs.pop(server.number, None) != length:
            server.world.emit(AppLogCut(server.number, server.incarnation, length))
        if length is not None:
            self._cut_logs[server.number] = length


def _has_snapshot(now: StateReading, committed: int) -> bool:
    """Whether a variable such as ``last_included_index`` names a committed entry. An offset in bytes does not."""
    return type(now.snapshot_index) is int and 0 < now.snapshot_index <= committed


# This part compares an app's log with what it was, to find committed entries that are gone.
#
# With a and b committed, the log ``a b c`` may become::
#
#     a b d    fine: c was not committed
#     a d      b is lost
#     b c      the beginning is gone: the app has compacted its log, or has lost a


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
