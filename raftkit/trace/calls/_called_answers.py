"""Recognises a Raft whose servers answer a request by a call of their own, as actors do.

    leader ── AppendEntries ──▶ follower      the reply only confirms the delivery: {} or {"ok": true}
    leader ◀── Appended ─────── follower      this call is the answer

Such calls have any name, so they are recognised by their direction and their time.
"""

from collections import Counter
from typing import Any

from raftkit.model import MS
from raftkit.trace._events import RpcDelivered, RpcReplied
from raftkit.trace.calls._call import Call

ANSWER_NS = 200 * MS
"""An answer leaves within this time, even if it waits for the next tick of an event loop."""


class CalledAnswers:
    """Counts how many requests of each method are followed by a call in the other direction.

    Attributes:
        answered_in_replies: Methods that had a reply as in Figure 2, with a term and a result. The caller adds them,
            and need not report their deliveries any more.
    """

    def __init__(self) -> None:
        self.answered_in_replies: set[str] = set()
        self._latest: dict[tuple[int, int], RpcDelivered] = {}  # by link
        self._delivered = Counter[str]()
        self._called_back = Counter[str]()
        self._first_replies: dict[str, Any] = {}
        self._varying: set[str] = set()

    def on_delivered(self, event: RpcDelivered) -> None:
        """Take a request that a call may answer."""
        self._latest[event.source, event.target] = event
        self._delivered[event.method] += 1

    def on_other_call(self, call: Call) -> None:
        """Take a call that is none of the paper's three requests."""
        asked = self._latest.get((call.target, call.source))
        if asked is None or call.source == call.target or call.is_pre_vote:
            return
        if call.sent_ns - asked.at_ns <= ANSWER_NS:
            self._called_back[asked.method] += 1

    def is_receipt(self, event: RpcReplied) -> bool:
        """Take a reply without a term. Return whether it says nothing: it is always the same, and calls go back."""
        method = event.method
        if method in self.answered_in_replies:
            return False
        if self._first_replies.setdefault(method, event.reply) != event.reply:
            self._varying.add(method)
        return method in self._called_back and method not in self._varying

    @property
    def is_shown(self) -> bool:
        """Whether most requests of some method are answered by calls. A few calls cross by chance in any Raft."""
        return any(
            2 * count > self._delivered[method] > 1 and method not in self.answered_in_replies
            for method, count in self._called_back.items()
        )
