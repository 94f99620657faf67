"""A base class for adapters, which connect a Raft library to the lab's interface.

A subclass makes the library's node, gives it messages and ticks, and passes on what the node sends and applies::

    from raftkit.contract.adapter import Adapter

    class Raft(Adapter):
        transport_keeps_order = False              # the node also gets late and repeated messages

        def open(self): ...                        # make the node; self.folder has the files that it has written
        def tick(self): ...                        # time has passed: tick_seconds
        def step(self, sender, kind, message): ... # a message has come
        def propose(self, command): ...            # returns how many of the service's commands the log holds then
        def state(self): ...                       # returns the term, and whether this server leads

It calls ``send`` and ``apply``. For part 2D it also has ``compact``, and calls ``apply_snapshot``. The adapter
holds one lock during all of these calls, so the node needs no lock.

Reads, changes of members and transfers are optional. Each method counts only with exactly these parameters::

        def begin_read(self, token): ...               # later, call self.read_done(token, index)
        def begin_change(self, voters, learners): ...  # returns whether the node, which leads, has begun the change
        def current_members(self): ...                 # returns the Members in force
        def begin_transfer(self, to): ...              # the node, which leads, hands leadership to this server
"""

import queue
import threading
import time
from collections.abc import Sequence
from typing import Any

from raftkit.contract import ApplyChannel, Peer, Persister
from raftkit.contract._adapter_base import WAITS, AdapterBase, Driver, Message, Request

__all__ = ["Adapter", "Message"]


class Adapter(AdapterBase):
    """An adapter with threads. :class:`AdapterBase` explains its attributes."""

    _raftkit: "_Driver"

    def __init__(
        self,
        peers: Sequence[Peer],
        me: int,
        persister: Persister,
        apply_ch: ApplyChannel,
        voters: Sequence[int] | None = None,
    ) -> None:
        self._raftkit = _Driver(self, peers, me, persister, apply_ch, voters)
        self._raftkit.run()

    # -- for the subclass to write ---------------------------------------------

    def open(self) -> None:
        """Make the library's node."""
        raise NotImplementedError

    def tick(self) -> None:
        """Tell the node that time has passed."""
        raise NotImplementedError

    def step(self, sender: int, kind: str, message: Message) -> None:
        """Give a message to the node."""
        raise NotImplementedError

    def propose(self, command: Any) -> int | None:
        """Give a command to the node, which leads; return how many of the service's commands its log then has.

        Return None if the node refuses the command, as during a transfer.
        """
        raise NotImplementedError

    def compact(self, applied: int, snapshot: bytes) -> None:
        """Remove the service's first ``applied`` commands from the log, and save the rest with the snapshot."""
        raise NotImplementedError("for snapshots (2D), an adapter needs a method compact()")

    # -- for the library's own threads to call ----------------------------------

    def call(self, to: int, kind: str, message: Message, timeout: float | None = None) -> Message | None:
        """Send a request, as an RPC client does, and return the reply that the other server's ``step`` sends back.

        The result is None if the request or the reply is lost, or if ``timeout`` seconds pass first. The reply is not
        given to ``step``. Do not call this from ``tick``, ``step`` or ``propose``: the server would answer nothing
        meanwhile.
        """
        return self._raftkit.call(to, kind, message, timeout)

    # -- the contract ----------------------------------------------------------

    def start(self, command: Any) -> tuple[int, int, bool]:
        """Propose a command, if this server leads."""
        with self._raftkit.lock:
            term, leads = self._raftkit.method("state")()
            index = self._raftkit.method("propose")(command) if leads else None
            return (-1, term, False) if index is None else (index, term, True)

    def get_state(self) -> tuple[int, bool]:
        """The term, and whether this server leads."""
        with self._raftkit.lock:
            term, leads = self._raftkit.method("state")()
            return term, leads

    def snapshot(self, index: int, snapshot: bytes) -> None:
        """Compact the log, unless a later snapshot has come from the leader meanwhile."""
        with self._raftkit.lock:
            if index > self._raftkit.compacted:
                self._raftkit.compacted = index
                self._raftkit.method("compact")(index, snapshot)

    # -- the optional parts of the contract: a subclass gets those that it has written -----

    def _raftkit_read_index(self) -> int | None:
        answers: queue.SimpleQueue[int | None] = queue.SimpleQueue()
        with self._raftkit.lock:
            token = self._raftkit.open_read(answers)
            self._raftkit.method("begin_read")(token)
        try:
            return answers.get(timeout=self.read_seconds)
        except queue.Empty:
            self._raftkit.reads.pop(token, None)
            return None

    def _raftkit_change_members(self, voters: Sequence[int], learners: Sequence[int]) -> Any:
        with self._raftkit.lock:
            _, leads = self._raftkit.method("state")()
            return leads and self._raftkit.method("begin_change")(voters, learners)

    def _raftkit_get_members(self) -> Any:
        with self._raftkit.lock:
            return self._raftkit.method("current_members")()

    def _raftkit_transfer_leadership(self, to: int) -> None:
        with self._raftkit.lock:
            _, leads = self._raftkit.method("state")()
            if leads:
                self._raftkit.method("begin_transfer")(to)

    # -- inside ----------------------------------------------------------------

    @staticmethod
    def _raftkit_handler(kind: str) -> Any:
        def receive(self: Adapter, message: Message) -> Message:
            return self._raftkit.receive(kind, message)

        receive.__doc__ = f"Take a message {kind}."
        return receive


class _Driver(Driver):
    """Runs an adapter with threads."""

    def __init__(self, adapter: Adapter, *arguments: Any) -> None:
        super().__init__(adapter, *arguments)
        self.lock = threading.RLock()
        self._turns = {peer: threading.Lock() for peer in self.others if self.replies}
        self.committed = queue.SimpleQueue()

    def run(self) -> None:
        """Open the node, and begin to tick and to apply."""
        with self.lock:
            self.method("open")()
        self.compacted = self.applied.read()
        threading.Thread(target=self._run_ticks, name="ticks").start()
        threading.Thread(target=self._run_applies, name="applies").start()

    def receive(self, kind: str, message: Message) -> Message:
        """Give a message to the node, and return its reply."""
        self._await_earlier(message)
        if self.replies is not None and kind in self.replies:
            return self._await_reply(kind, message, Request(self.replies[kind], threading.Event()))
        with self.lock:
            if self.replies is not None:  # this kind has no reply
                self._take(message)
                return {}
            self._take(message, Request(None))
            return self._end_request(message["sender"], kind)

    def call(self, to: int, kind: str, message: Message, timeout: float | None) -> Message | None:
        """Send a request, and wait for its reply."""
        with self.lock:
            request = self._labelled(to, kind, message)
        answers: queue.SimpleQueue[Message | None] = queue.SimpleQueue()

        def run() -> None:
            answer = self.peers[to].call(kind, request)
            if self.reorder_seconds and answer and "stamp" in answer:
                self._await_earlier(answer)
                with self.lock:
                    result = self._result_of_call(to, answer)
            else:
                result = self._result_of_call(to, answer)
            answers.put(result)

        threading.Thread(target=run, name=f"{kind} to S{to}").start()
        try:
            return answers.get(timeout=timeout)
        except queue.Empty:
            return None

    def _await_earlier(self, message: Message) -> None:
        for pause in self._pauses_before(message):
            time.sleep(pause)

    def _await_reply(self, kind: str, message: Message, request: Request) -> Message:
        with self._turns[message["sender"]]:
            with self.lock:
                was_taken = self._take(message, request)
            for _ in range(WAITS):
                if was_taken and request.reply is None:
                    request.answered.wait(self.adapter.reply_seconds / WAITS)
            with self.lock:
                return self._end_request(message["sender"], kind)

    def _take(self, message: Message, request: Request | None = None) -> bool:
        """Give a message to the node, unless it comes too late."""
        arguments = self._admit(message, request)
        if arguments is not None:
            self.method("step")(*arguments)
        return arguments is not None

    def _begin_call(self, to: int, kind: str, message: Message) -> None:
        threading.Thread(target=self._run_call, args=(to, kind, message), name=f"{kind} to S{to}").start()

    def _run_call(self, to: int, kind: str, message: Message) -> None:
        answer = self.peers[to].call(kind, message)
        if answer and "stamp" in answer:
            self._await_earlier(answer)
            with self.lock:
                self._take(answer)

    def _run_ticks(self) -> None:
        while not self.is_dead:
            with self.lock:
                self.method("tick")()
            time.sleep(self.adapter.tick_seconds)

    def _run_applies(self) -> None:
        while (message := self.committed.get()) is not None and not self.is_dead:
            self.apply_ch.put(message)
