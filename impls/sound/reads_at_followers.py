"""Followers serve reads, and reads share their rounds (thesis §6.4). A follower asks the leader for the index. The
leader has one round under way at a time, and all reads that arrive meanwhile wait for the next one.

Sound: the request to the leader, and the round that confirms it, both begin after the read has arrived.
"""

from dataclasses import dataclass

from complete import LEADER, AppendEntriesArgs, AppendEntriesReply
from complete import Raft as Complete


@dataclass(slots=True)
class AskForIndexArgs:
    term: int


@dataclass(slots=True)
class AskForIndexReply:
    term: int
    index: int | None


class Raft(Complete):
    _leader: int | None = None  # the server that this one has followed last

    def read_index(self) -> int | None:
        with self._lock:
            leader = None if self.role == LEADER else self._leader
            args = AskForIndexArgs(self.current_term)
        if leader is None:
            return super().read_index()
        reply = self._peers[leader].call("ask_for_index", args)
        return None if reply is None else reply.index

    def ask_for_index(self, args: AskForIndexArgs) -> AskForIndexReply:
        index = super().read_index()
        return AskForIndexReply(self.get_state()[0], index)

    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        reply = super().append_entries(args)
        with self._lock:
            if args.term == self.current_term:
                self._leader = args.leader_id
        return reply

    def _become_leader(self) -> None:
        self._first_round = self._round + 1
        super()._become_leader()

    def _confirm_leadership(self) -> bool:
        wanted = self._round_for_new_read()
        if not self._wait_as_leader(lambda: self._round >= wanted or not self._is_round_open()):
            return False
        if self._round < wanted:
            self._begin_round()
        return self._wait_as_leader(lambda: self._is_confirmed(wanted))

    def _is_round_open(self) -> bool:
        return self._round >= self._first_round and not self._is_confirmed(self._round)

    def _round_for_new_read(self) -> int:
        return self._round + 1
