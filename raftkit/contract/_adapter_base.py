"""What adapters with threads and with asyncio have in common: they turn a library's messages into calls and replies."""

import inspect
import re
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, ClassVar, cast

from raftkit.contract import ApplyChannel, ApplyMsg, Members, Peer, Persister

Message = dict[str, Any]
WAITS = 4
"""A reply is awaited in so many parts: after a server was frozen, its node still gets time to answer."""
REORDER_LOOKS = 25
"""How often a message looks whether the one that it has overtaken has come."""
_INCREMENT = re.compile(r"\bself\.applied *(\+=|=(?!=).*\bself\.applied\b)")


@dataclass
class Request:
    """A message that the node may answer.

    Attributes:
        reply_kind: The kind of message that answers it; None for any kind.
        answered: An event of ``threading`` or ``asyncio``; None if no caller waits for the reply.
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
        transport_keeps_order: Whether the library's real transport delivers the messages of one sender in order, and
            at most once. With False, the node also gets late and repeated messages. With True, the adapter drops
            those. If the class says neither, it drops them too, and a pass says so.
        reorder_seconds: How long a message waits for an earlier one of the same sender that it has overtaken. If the
            earlier one comes later still, it is lost. Ignored if the transport keeps no order.
        tick_seconds: The time between two ticks.
        read_seconds: After this time, a read for which ``read_done`` was not called is refused.
        me: This server's number.
        others: The numbers of all other servers.
        first_voters: The voters of the first configuration, if the subclass has ``begin_change``.
        folder: The path of this server's own folder, whose files outlive a crash. Relative paths lead there.
        persister: Keeps the node's state instead, if the node has no files.
        applied: How many commands the service has got. If a snapshot was saved, ``open`` sets this to the number of
            commands in the snapshot. A subclass may keep a value of its own here.
    """

    kinds: tuple[str, ...] = ("request_vote", "append_entries", "install_snapshot")
    replies: dict[str, str] | None = None
    reply_seconds = 0.2
    transport_keeps_order: ClassVar[bool | None] = None
    reorder_seconds = 0.0
    tick_seconds = 0.05
    read_seconds = 1.0
    me: int
    others: list[int]
    first_voters: list[int]
    folder: str
    persister: Persister
    applied: Any
    _raftkit: "Driver"
    _raftkit_handlers: ClassVar[dict[str, Any]]
    """The function that takes the messages of each kind. The world calls these, whatever else has such a name."""

    def __init_subclass__(cls) -> None:
        for pair in (cls.replies or {}).items():
            if unknown := [kind for kind in pair if kind not in cls.kinds]:
                raise ValueError(
                    f"{cls.__name__}.replies names {unknown[0]!r}: add it to {cls.__name__}.kinds"
                )
        if AdapterBase not in cls.__bases__:
            cls._raftkit_handlers = {kind: cls._raftkit_handler(kind) for kind in cls.kinds}
            for kind, handler in cls._raftkit_handlers.items():
                if not hasattr(cls, kind):
                    setattr(cls, kind, handler)

    @staticmethod
    def _raftkit_handler(kind: str) -> Any:
        raise NotImplementedError

    # -- for the subclass to write ---------------------------------------------

    def state(self) -> tuple[int, bool]:
        """The node's term, and whether it leads."""
        raise NotImplementedError

    def current_members(self) -> Members:
        """The configuration in force at the node. Only an adapter with ``begin_change`` needs this."""
        raise NotImplementedError

    def refusal(self, kind: str) -> Message:
        """The reply to a message of this kind if the node does not answer it."""
        return {}

    # -- for the subclass to call ----------------------------------------------

    def send(self, to: int, kind: str, message: Message) -> None:
        """Send a message. It may be lost. If ``transport_keeps_order`` is False, it may also arrive late or twice.

        While the node handles a message, the first message that it sends to that server is the reply, unless
        ``replies`` names another kind.
        """
        self._raftkit.send(to, kind, message)

    def apply(self, command: Any) -> None:
        """Give a committed command to the service. Leave out no-ops and other entries of the library."""
        index = self._raftkit.applied.advance()
        self._raftkit.committed.put_nowait(ApplyMsg(command_valid=True, command=command, command_index=index))

    def apply_snapshot(self, applied: int, snapshot: bytes, term: int) -> None:
        """Give a snapshot to the service: it replaces the first ``applied`` commands, up to ``term``.

        It comes from the leader, or in ``open`` from the server's folder.
        """
        self._raftkit.compacted = self._raftkit.applied.advance(to=applied)
        self._raftkit.committed.put_nowait(
            ApplyMsg(snapshot_valid=True, snapshot=snapshot, snapshot_term=term, snapshot_index=applied)
        )

    def read_done(self, token: int, index: int | None) -> None:
        """End a read: the service may serve it once it has the first ``index`` commands. None refuses the read."""
        if (answers := self._raftkit.reads.pop(token, None)) is not None:
            answers.put_nowait(index)

    # -- the contract ----------------------------------------------------------

    def kill(self) -> None:
        """End the adapter's threads or tasks. If the library has its own, a subclass ends these, too."""
        self._raftkit.is_dead = True
        self._raftkit.committed.put_nowait(None)


class AppliedCount:
    """How many commands the service has got, shown in the adapter's attribute ``applied``.

    A subclass may use that name for a value of its own. Then the count is kept, but no longer shown.
    """

    def __init__(self, adapter: AdapterBase, persister: Persister) -> None:
        self._attributes, self._persister = vars(adapter), persister
        self._count: int | None = None  # known when the node is open, or applies something
        self._is_shown = not callable(getattr(type(adapter), "applied", None))
        if self._is_shown:
            self._attributes.setdefault("applied", 0)
            self._is_shown = not _increments_applied(type(adapter))

    def read(self) -> int:
        """Return the count. After a restart, ``open`` has put that of the saved snapshot into ``applied``."""
        if self._count is None:
            value = self._attributes.get("applied")
            is_count = type(value) is int and value > 0 and bool(self._persister.read_snapshot())
            self._count = cast(int, value) if is_count else 0
        return self._count

    def advance(self, *, to: int | None = None) -> int:
        """Count one more command, or go to the end of a snapshot; return the new count."""
        before, value = self.read(), self._attributes.get("applied")
        self._is_shown = self._is_shown and type(value) is int and value == before
        self._count = before + 1 if to is None else to
        if self._is_shown:
            self._attributes["applied"] = self._count
        return self._count


def _increments_applied(cls: type) -> bool:
    """Whether a class counts in ``self.applied`` itself. At run time, that shows only after both have counted."""
    for base in cls.__mro__:
        for name, function in vars(base).items():
            if name != "open" and inspect.isfunction(function) and "applied" in function.__code__.co_names:
                with suppress(OSError):
                    if _INCREMENT.search(inspect.getsource(function)):
                        return True
    return False


class Driver:
    """All that an adapter keeps for itself. It is an object of its own, so that a subclass may use any name.

    Attributes:
        committed: A queue of messages for the service; None ends it.
        compacted: How many commands the latest snapshot has.
        reads: By token, the queue that takes the answer to each open read.
    """

    committed: Any

    def __init__(
        self,
        adapter: AdapterBase,
        peers: Sequence[Peer],
        me: int,
        persister: Persister,
        apply_ch: ApplyChannel,
        voters: Sequence[int] | None,
    ) -> None:
        self.adapter, self.peers, self.me, self.apply_ch = adapter, peers, me, apply_ch
        self.others = [peer for peer in range(len(peers)) if peer != me]
        self.replies = adapter.replies
        self.is_dead = False
        self.applied = AppliedCount(adapter, persister)
        self.compacted = 0
        self.reads: dict[int, Any] = {}
        self._stamp = (time.time_ns(), 0)
        self._token = self._stamp[0] // 1000
        self._keeps_order = type(adapter).transport_keeps_order is not False
        self.reorder_seconds = adapter.reorder_seconds if self._keeps_order else 0.0
        self._sent: dict[int, int] = {}  # by receiver: the number of the last message
        self._heard: dict[int, tuple[int, ...]] = {}
        self._requests: dict[int, Request] = {}  # by sender: only one at a time, so no reply is ambiguous
        for name, value in {"me": me, "others": [*self.others], "persister": persister}.items():
            if not callable(getattr(type(adapter), name, None)):
                vars(adapter).setdefault(name, value)
        if hasattr(persister, "_raftkit_folder") and not hasattr(type(adapter), "folder"):
            vars(adapter).setdefault("folder", persister._raftkit_folder())
        if voters is not None:
            adapter.first_voters = list(voters)

    def open_read(self, answers: Any) -> int:
        """Return the token for a new read, whose answer goes into this queue.

        Libraries send tokens in their messages. So no other server uses the same one, and no later incarnation.
        """
        self._token += 1
        token = self._token * len(self.peers) + self.me
        self.reads[token] = answers
        return token

    def method(self, name: str) -> Any:
        """A method that the subclass writes, even if the instance has an attribute of the same name."""
        cls, assigned = type(self.adapter), vars(self.adapter).get(name)
        if name not in vars(self.adapter):
            return getattr(self.adapter, name)
        if callable(assigned) and getattr(cls, name).__module__.startswith("raftkit."):
            return assigned  # as in self.tick = self.node.tick
        return inspect.getattr_static(cls, name).__get__(self.adapter, cls)

    def send(self, to: int, kind: str, message: Message) -> None:
        """Send a message as the reply to a request that waits, or else in a call of its own."""
        message = self._labelled(to, kind, message)
        request = self._requests.get(to)
        if request is None or request.reply is not None or request.reply_kind not in (None, kind):
            self._begin_call(to, kind, message)
            return
        request.reply = message
        if request.answered is not None:
            request.answered.set()

    def _labelled(self, to: int, kind: str, message: Message) -> Message:
        """Add a stamp: the server's start, the message's number, and for reordering the number of the one before."""
        self._stamp = (self._stamp[0], self._stamp[1] + 1)
        before = (self._sent.get(to, 0),) if self.reorder_seconds else ()
        self._sent[to] = self._stamp[1]
        return {**message, "kind": kind, "stamp": (*self._stamp, *before), "sender": self.me}

    def _pauses_before(self, message: Message) -> Iterator[float]:
        """Yield times to sleep, until the message that was sent before this one has come, or is taken to be lost."""
        if not self.reorder_seconds:
            return
        began, _, before = message["stamp"]
        for _ in range(REORDER_LOOKS):
            if not before or self._heard.get(message["sender"], ()) >= (began, before):
                return
            yield self.reorder_seconds / REORDER_LOOKS

    def _result_of_call(self, to: int, answer: Message | None) -> Message | None:
        """The reply without its labels; None if the node has sent none."""
        if not answer or "stamp" not in answer:
            return None
        if self.reorder_seconds:  # a reply has its place among the messages of its sender, too
            self._heard[to] = max(self._heard.get(to, ()), tuple(answer["stamp"]))
        return {key: value for key, value in answer.items() if key not in ("kind", "stamp", "sender")}

    def _begin_call(self, to: int, kind: str, message: Message) -> None:
        raise NotImplementedError

    def _admit(self, message: Message, request: Request | None) -> tuple[int, str, Message] | None:
        """The arguments for ``step``; None if the order is kept, and a later message of this sender was first."""
        message = dict(message)
        sender, kind, stamp = message.pop("sender"), message.pop("kind"), tuple(message.pop("stamp"))
        if self.is_dead or (self._keeps_order and stamp <= self._heard.get(sender, (0, 0))):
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
        return request.reply or self.method("refusal")(kind)
