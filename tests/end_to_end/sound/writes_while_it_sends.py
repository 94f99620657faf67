"""The disk has a thread of its own and takes a few milliseconds: who answers waits for it, who asks does not.

A leader sends entries while it writes them (thesis §10.2.1), a candidate asks for votes while it writes its own, as etcd
does. Neither counts itself before its disk has it, and what several handlers wait for is written at once.
"""

import threading
import time
from collections.abc import Sequence

from reference import (
    CANDIDATE,
    LEADER,
    AppendEntriesArgs,
    AppendEntriesReply,
    InstallSnapshotArgs,
    InstallSnapshotReply,
    RequestVoteArgs,
    RequestVoteReply,
)
from reference import Raft as Reference

from raftkit.contract import ApplyChannel, Peer, Persister, log

WRITE_SECONDS = 0.003


class Raft(Reference):
    def __init__(self, peers: Sequence[Peer], me: int, persister: Persister, apply_ch: ApplyChannel) -> None:
        self._changes = self._written = 0
        self._written_term, self._written_index = -1, 0
        self._disk = threading.Condition()
        super().__init__(peers, me, persister, apply_ch)
        self._disk = threading.Condition(self._lock)
        threading.Thread(target=self._run_disk, name="disk", daemon=True).start()

    def _save(self, snapshot: bytes | None = None) -> None:
        self._changes += 1
        if snapshot is None:
            self._disk.notify_all()
        else:
            self._write(snapshot)

    def _write(self, snapshot: bytes | None = None) -> None:
        super()._save(snapshot)
        self._written, self._written_term, self._written_index = (
            self._changes,
            self.current_term,
            self.log.last_index,
        )
        self._disk.notify_all()
        if self.role == CANDIDATE and self._me not in self._votes:
            self._count_vote(self._me)
        elif self.role == LEADER:
            self._advance_commit_index()

    def _run_disk(self) -> None:
        while not self._is_dead:
            with self._lock:
                while self._written == self._changes and not self._is_dead:
                    self._disk.wait(1)
            time.sleep(WRITE_SECONDS)
            with self._lock:
                if not self._is_dead and self._written < self._changes:
                    self._write()

    def _wait_for_disk(self) -> None:
        with self._lock:
            change = self._changes
            while self._written < change and not self._is_dead:
                self._disk.wait(1)

    def _stand_for_election(self) -> None:
        self.current_term += 1
        self.role = CANDIDATE
        self.voted_for = self._me
        self._votes = set()
        self._save()
        self._postpone_election()
        log.vote("stands for election", term=self.current_term, last_index=self.log.last_index)

    def _count_vote(self, voter: int) -> None:
        if voter == self._me or self._me in self._votes:
            super()._count_vote(voter)
        else:
            self._votes.add(voter)

    def _advance_commit_index(self) -> None:
        mine = self._written_index if self._written_term == self.current_term else 0
        have = sorted([mine, *(self.match_index[peer] for peer in self._others)])
        index = have[(len(have) - 1) // 2]
        if index > self.commit_index and self.log.term_at(index) == self.current_term:
            self._commit(index)

    def request_vote(self, args: RequestVoteArgs) -> RequestVoteReply:
        reply = super().request_vote(args)
        self._wait_for_disk()
        return reply

    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        reply = super().append_entries(args)
        self._wait_for_disk()
        return reply

    def install_snapshot(self, args: InstallSnapshotArgs) -> InstallSnapshotReply:
        reply = super().install_snapshot(args)
        self._wait_for_disk()
        return reply
