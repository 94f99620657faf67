"""Tells the harness when committed entries leave a server's log, and what is known about why."""

from raftkit.worlds.app._getters import StateReading
from raftkit.worlds.app._log_copy import LogCopy, LogDamage
from raftkit.worlds.app._machine import AppMachine
from raftkit.worlds.app._words import command_of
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
