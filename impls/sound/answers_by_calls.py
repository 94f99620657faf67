"""Messages go one way, as between actors: a handler's reply is empty, and it sends its answer as a call of its own.

Sound: an answer names the term of its request, so it may be late, lost or repeated like any message. A server
that cannot make calls cannot answer either, so the others treat it as one that is down.
"""

import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from reference import CANDIDATE, LEADER, AppendEntriesArgs, InstallSnapshotArgs, RequestVoteArgs
from reference import Raft as Reference


@dataclass(slots=True)
class Empty:
    """The reply to every call."""


@dataclass(slots=True)
class Receipt:
    """The answer to any request. ``index`` is how far the logs agree, or after a refusal where to go on."""

    sender: int
    term: int
    request_term: int
    is_yes: bool
    index: int = 0


class Raft(Reference):
    def _run_call(self, peer: int, method: str, args: Any, on_reply: Callable[[int, Any, Any], None]) -> None:
        self._peers[peer].call(method, args)

    def _answer(self, peer: int, method: str, receipt: Receipt) -> Empty:
        threading.Thread(target=self._peers[peer].call, args=(method, receipt), daemon=True).start()
        return Empty()

    def request_vote(self, args: RequestVoteArgs) -> Empty:
        reply = super().request_vote(args)
        return self._answer(
            args.candidate_id, "voted", Receipt(self._me, reply.term, args.term, reply.vote_granted)
        )

    def append_entries(self, args: AppendEntriesArgs) -> Empty:
        reply = super().append_entries(args)
        index = args.prev_log_index + len(args.entries) if reply.success else reply.conflict_index
        return self._answer(
            args.leader_id, "stored", Receipt(self._me, reply.term, args.term, reply.success, index)
        )

    def install_snapshot(self, args: InstallSnapshotArgs) -> Empty:
        term, index = super().install_snapshot(args).term, args.last_included_index
        return self._answer(
            args.leader_id, "stored", Receipt(self._me, term, args.term, term == args.term, index)
        )

    def voted(self, receipt: Receipt) -> Empty:
        with self._lock:
            self._observe_term(receipt.term)
            if self._awaits(receipt, CANDIDATE) and receipt.is_yes:
                self._count_vote(receipt.sender)
        return Empty()

    def stored(self, receipt: Receipt) -> Empty:
        with self._lock:
            self._observe_term(receipt.term)
            if not self._awaits(receipt, LEADER):
                return Empty()
            if receipt.is_yes:
                self._note_match(receipt.sender, receipt.index)
            else:
                self._send_from(receipt.sender, receipt.index)
        return Empty()

    def _awaits(self, receipt: Receipt, role: str) -> bool:
        return self.role == role and receipt.request_term == self.current_term and not self._is_dead
