"""A leader begins its term with an entry of its own (Raft §8), and the service's indexes count commands alone.

Each entry carries the number of the last command up to it, so that a log that begins behind a snapshot still knows.
"""

from dataclasses import dataclass, replace
from typing import Any

import msgspec
from reference import LEADER, Entry, InstallSnapshotArgs, InstallSnapshotReply, Log
from reference import Raft as Reference

from raftkit.contract import ApplyMsg


@dataclass(slots=True)
class NumberedSnapshot(InstallSnapshotArgs):
    number: int = 0


class Raft(Reference):
    _base_number = 0

    def _number_at(self, index: int) -> int:
        return (
            self._base_number
            if index == self.log.base_index
            else self.log.between(index, index)[0].command[0]
        )

    def _index_of(self, number: int) -> int:
        """Where a command stands."""
        index = self.log.base_index
        while self._number_at(index) < number:
            index += 1
        return index

    def start(self, command: Any) -> tuple[int, int, bool]:
        with self._lock:
            number = self._number_at(self.log.last_index) + 1
            is_leader = self.role == LEADER
            if is_leader:
                self._take(number, command)
            return number if is_leader else -1, self.current_term, is_leader

    def _take(self, number: int, command: Any) -> None:
        self.log.append([Entry(self.current_term, [number, command])])
        self._save()
        for peer in self._others:
            if not self._is_busy[peer]:
                self._send_entries(peer)
        self._advance_commit_index()

    def _count_vote(self, voter: int) -> None:
        was_leader = self.role == LEADER
        super()._count_vote(voter)
        if self.role == LEADER and not was_leader:
            self._take(self._number_at(self.log.last_index), None)

    def _messages_to_apply(self) -> list[ApplyMsg]:
        messages = super()._messages_to_apply()
        if messages and messages[0].snapshot_valid:
            self.last_applied = self.log.base_index  # the message counts commands, and the log counts entries
            return messages
        return [
            replace(message, command=message.command[1], command_index=message.command[0])
            for message in messages
            if message.command[1] is not None
        ]

    def snapshot(self, index: int, snapshot: bytes) -> None:
        with self._lock:
            if index <= self._base_number:
                return
            at = self._index_of(index)
            self.log, self._base_number = self.log.compacted(at), index
            self._save(snapshot)

    def _call(self, peer: int, method: str, args: Any, on_reply: Any) -> None:
        if method == "install_snapshot":
            fields = {name: getattr(args, name) for name in args.__slots__}
            args = NumberedSnapshot(**fields, number=self._base_number)
        super()._call(peer, method, args, on_reply)

    def install_snapshot(self, args: NumberedSnapshot) -> InstallSnapshotReply:  # type: ignore[override]
        with self._lock:
            if args.term >= self.current_term:
                self._follow(args.term)
                if args.last_included_index > self.commit_index:
                    self._base_number = args.number
                    self._install(args.last_included_index, args.last_included_term, args.data)
                    assert self._snapshot_to_apply
                    self._snapshot_to_apply.snapshot_index = args.number
            return InstallSnapshotReply(self.current_term)

    def _save(self, snapshot: bytes | None = None) -> None:
        log = self.log
        state = (
            self.current_term,
            self.voted_for,
            log.base_index,
            log.base_term,
            self._base_number,
            log.encoded,
        )
        data = msgspec.msgpack.encode(state)
        if snapshot is None:
            self._persister.save_raft_state(data)
        else:
            self._persister.save_state_and_snapshot(data, snapshot)

    def _restore(self) -> None:
        if state := self._persister.read_raft_state():
            saved = msgspec.msgpack.decode(state, type=tuple[int, int | None, int, int, int, list[Entry]])
            self.current_term, self.voted_for, base_index, base_term, self._base_number, entries = saved
            self.log = Log(base_index, base_term, entries)
