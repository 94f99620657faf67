"""Beside AppendEntries, the leader polls each follower for its progress, and commits by those replies too.

Sound: a follower reports only what it has accepted from this leader in this term, and it has saved that. When a reply
to AppendEntries is lost or late, the poll is the only acknowledgement that the leader gets.
"""

import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass

from reference import LEADER, AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference

from raftkit.contract import ApplyChannel, Peer, Persister

POLL_SECONDS = 0.25


@dataclass(slots=True)
class ProgressArgs:
    term: int


@dataclass(slots=True)
class ProgressReply:
    term: int
    stored_up_to: int


class Raft(Reference):
    def __init__(self, peers: Sequence[Peer], me: int, persister: Persister, apply_ch: ApplyChannel) -> None:
        self._accepted = (
            0,
            0,
        )  # the latest term in which this server has accepted entries, and up to which index
        super().__init__(peers, me, persister, apply_ch)
        threading.Thread(target=self._run_polls, name="polls", daemon=True).start()

    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        reply = super().append_entries(args)
        if reply.success:
            with self._lock:
                self._accepted = max(self._accepted, (args.term, args.prev_log_index + len(args.entries)))
        return reply

    def progress(self, args: ProgressArgs) -> ProgressReply:
        with self._lock:
            term, index = self._accepted
            is_current = term == args.term == self.current_term
            return ProgressReply(self.current_term, index if is_current else 0)

    def _run_polls(self) -> None:
        while not self._is_dead:
            with self._lock:
                if self.role == LEADER:
                    self._poll_followers_that_lag()
            time.sleep(POLL_SECONDS)

    def _poll_followers_that_lag(self) -> None:
        for peer in self._others:
            if self.match_index[peer] < self.log.last_index:
                self._call(peer, "progress", ProgressArgs(self.current_term), self._on_progress)

    def _on_progress(self, peer: int, _: ProgressArgs, reply: ProgressReply | None) -> None:
        if reply is not None and reply.stored_up_to > self.match_index[peer]:
            self.match_index[peer] = reply.stored_up_to
            self._advance_commit_index()
