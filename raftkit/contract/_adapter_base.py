"""What adapters with threads and with asyncio have in common: they turn a library's messages into calls and replies."""

import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from raftkit.contract import ApplyChannel, ApplyMsg, Peer, Persister

Message = dict[str, Any]
WAITS = 4
"""A reply is awaited in so many parts: after a server was frozen, its node still gets time to answer."""


@dataclass
class Request:
    """A message that the node may answer.

    Attributes:
        reply_kind: The kind of message that answers it; None for any kind.
        answered: An event of ``threading`` or ``asyncio``; None if nobody waits for the reply.
    """

    reply_kind: str | None
    answered: Any = None
    reply: Message | None = None


class AdapterBase:
    """A message-passing Raft under the contract.

    Attributes:
        kinds: The names of the library's messages. If they are not the paper's names, the subclass needs ``rpc_names``.
        replies: For each kind of request, the kind of message that answers it. Needed if the node answers after
            ``step`` has returned, or sends other messages before its answer.
        reply_seconds: The longest time that the node needs for such an answer.
        tick_seconds: The time between two ticks.
        me: This server's number.
        others: The numbers of all other servers.
        persister: Where the node's state is kept.
        applied: How many commands the service has got. If a snapshot was saved, ``open`` sets this to the number of
            commands in the snapshot.
    """

    kinds: tuple[str, ...] = ("request_vote", "append_entries", "install_snapshot")
    replies: dict[str, str] | None = None
    reply_seconds = 0.2
    tick_seconds = 0.05
    _committed: Any  # a queue of messages for the service; None ends it

    def __init_subclass__(cls) -> None:
        for pair in (cls.replies or {}).items():
            if unknown := [kind for kind in pair if kind not in cls.kinds]:
                raise ValueError(
                    f"{cls.__name__}.replies names {unknown[0]!r}: add it to {cls.__name__}.kinds"
                )
        if AdapterBase not in cls.__bases__:
            for kind in cls.kinds:
                setattr(cls, kind, cls._handler(kind))

    def __init__(self, peers: Sequence[Peer], me: int, persister: Persister, apply_ch: ApplyChannel) -> None:
        self.me, self.persister = me, persister
        self.others = [peer for peer in range(len(peers)) if peer != me]
        self._peers, self._apply_ch = peers, apply_ch
        self._is_dead = False
        self._stamp = (time.time_ns(), 0)
        self._heard: dict[int, tuple[int, int]] = {}
        self._requests: dict[int, Request] = {}  # by sender: only one at a time, so no reply is ambiguous
        self.applied = self._compacted = 0

    # -- for the subclass to write ---------------------------------------------

    def state(self) -> tuple[int, bool]:
        """The node's term, and whether it leads."""
        raise NotImplementedError

    def refusal(self, kind: str) -> Message:
        """The reply to a message of this kind if the node does not answer it."""
        return {}

    # -- for the subclass to call ----------------------------------------------

    def send(self, to: int, kind: str, message: Message) -> None:
        """Send a message. It may be lost, but it never arrives twice, or after a later message.

        While the node handles a message, the first message that it sends to that server is the reply, unless
        ``replies`` names another kind.
        """
        self._stamp = (self._stamp[0], self._stamp[1] + 1)
        message = {**message, "kind": kind, "stamp": self._stamp, "sender": self.me}
        request = self._requests.get(to)
        if request is None or request.reply is not None or request.reply_kind not in (None, kind):
            self._begin_call(to, kind, message)
            return
        request.reply = message
        if request.answered is not None:
            request.answered.set()

    def apply(self, command: Any) -> None:
        """Give a committed command to the service. Leave out no-ops and other entries of the library."""
        self.applied += 1
        self._committed.put_nowait(ApplyMsg(command_valid=True, command=command, command_index=self.applied))

    def apply_snapshot(self, applied: int, snapshot: bytes, term: int) -> None:
        """Give a leader's snapshot to the service: it replaces the first ``applied`` commands, up to ``term``."""
        self.applied = self._compacted = applied
        self._committed.put_nowait(
            ApplyMsg(snapshot_valid=True, snapshot=snapshot, snapshot_term=term, snapshot_index=applied)
        )

    # -- the contract ----------------------------------------------------------

    def kill(self) -> None:
        """End the adapter's threads or tasks. If the library has its own, a subclass ends these, too."""
        self._is_dead = True
        self._committed.put_nowait(None)

    # -- inside ----------------------------------------------------------------

    @staticmethod
    def _handler(kind: str) -> Any:
        """The method that takes messages of a kind."""
        raise NotImplementedError

    def _begin_call(self, to: int, kind: str, message: Message) -> None:
        raise NotImplementedError

    def _admit(self, message: Message, request: Request | None) -> tuple[int, str, Message] | None:
        """The arguments for ``step``; None if a later message of the same sender was first."""
        message = dict(message)
        sender, kind, stamp = message.pop("sender"), message.pop("kind"), tuple(message.pop("stamp"))
        if self._is_dead or stamp <= self._heard.get(sender, (0, 0)):
            return None
        self._heard[sender] = stamp
        if request is not None:
            self._requests[sender] = request
        return sender, kind, message

    def _end_request(self, sender: int, kind: str) -> Message:
        """The reply to the request of a sender."""
        request = self._requests.pop(sender, None)
        if request is None:  # without a term: the node has not seen the request, and has refused nothing
            return {"vote_granted": False, "success": False}
        return request.reply or self.refusal(kind)
