"""The handles that the constructor of a Raft gets: ``peers``, ``persister`` and ``apply_ch``."""

import sys
from collections.abc import Callable, Iterator
from functools import partial
from typing import TYPE_CHECKING, Any

import msgspec

from raftkit.contract import ApplyMsg
from raftkit.model.injected_pauses import PlaceKind
from raftkit.simulator import BaseLock, Task
from raftkit.simulator.injected_pauses import site_of_call
from raftkit.support.own_errors import observer
from raftkit.worlds.messages import ApplyMessage, LockHeld, ReadRefused, RpcRequest, SaveDone
from raftkit.worlds.python._answers import is_int
from raftkit.worlds.python._handler import Handler
from raftkit.worlds.python._rpc_codec import view_of
from raftkit.worlds.python._sent_lists import SentRequest
from raftkit.worlds.python._tracebacks import clip, encodable, safe_repr, short_path, stack_of
from raftkit.worlds.python._waits import loop_future

if TYPE_CHECKING:
    from raftkit.worlds.python._server import Server

_encode = msgspec.msgpack.Encoder().encode


class LocalPeer:
    """``peers[i]``: a server's end of the link to server i."""

    __slots__ = ("_server", "_target")

    def __init__(self, server: "Server", target: int) -> None:
        self._server = server
        self._target = target

    def call(self, method: str, args: Any) -> Any:
        """Call a handler of that server; its reply, or None when the call failed."""
        server = self._server
        kernel = server.world.kernel
        handler = server.handler(method)
        wait = handler.wait[self._target]
        task = kernel.current
        assert task is not None
        if kernel.pause_injector is not None:
            kernel.pause_injector.hold_call()
        sent = self._send(handler, args, partial(kernel.wake, task))
        since_ns, call = kernel.now_ns, server.world.last_call
        reply = kernel.park(wait)
        if server.world.recorder is not None:
            server.world.recorder.call_ended(server, call)
        server.answered.append(SentRequest(self._target, method, args, sent))
        if server.world.locks.contended:
            report_lock_over_call(server, wait.text, since_ns)
        return None if reply is None else handler.reply.decode(reply)

    async def call_async(self, method: str, args: Any) -> Any:
        """Like ``call``, for asyncio: other coroutines run meanwhile."""
        handler = self._server.handler(method)
        wait, finish = loop_future()
        sent = self._send(handler, args, finish)
        world = self._server.world
        call = world.last_call
        reply = await wait
        if world.recorder is not None:
            world.recorder.call_ended(self._server, call)
        self._server.answered.append(SentRequest(self._target, method, args, sent))
        return None if reply is None else handler.reply.decode(reply)

    def _send(self, handler: Handler, args: Any, answer: Callable[[bytes | None], object]) -> bytes:
        """Send a request, and return its content as MessagePack."""
        server = self._server
        if server.shadow is not None:
            server.shadow.send(args)
        data = handler.args.encode(args, "args")
        if server.cut:
            server.world.resume_cut_off(partial(answer, None))
            return _encode(None)
        call = server.world.begin_call(answer)
        view = view_of(data, args)
        server.world.emit(
            RpcRequest(call, server.number, server.incarnation, self._target, handler.method, data, view)
        )
        return view or data

    def __repr__(self) -> str:
        return f"<Peer S{self._target}>"

    def __reduce_ex__(self, protocol: Any) -> Any:
        raise TypeError("a peer stays with its server")


class LocalPersister:
    """What survives a crash: kept by the harness, cached here."""

    __slots__ = ("_server", "_snapshot", "_state")

    def __init__(self, server: "Server", state: bytes, snapshot: bytes) -> None:
        self._server = server
        self._state = state
        self._snapshot = snapshot

    def save_raft_state(self, state: bytes) -> None:
        """Replace the saved Raft state."""
        state = as_bytes(state, "state")
        self._server.take_time_to_save()
        self._server.reach_disk()
        self._state = state
        self._report_save(None)

    def save_state_and_snapshot(self, state: bytes, snapshot: bytes | None) -> None:
        """Replace both in one step; None keeps the snapshot that is saved."""
        state = as_bytes(state, "state")
        snapshot = None if snapshot is None else as_bytes(snapshot, "snapshot")
        self._server.take_time_to_save()
        self._server.reach_disk()
        self._state = state
        if snapshot is not None:
            self._snapshot = snapshot
        self._report_save(snapshot)

    def _raftkit_folder(self) -> str:
        """The path of the server's own folder, for an adapter."""
        return self._server.open_folder().files.path

    def _report_save(self, snapshot: bytes | None) -> None:
        server = self._server
        if not server.cut:
            site = encodable(site_of_call(sys._getframe(2)))
            server.world.emit(SaveDone(server.number, server.incarnation, self._state, snapshot, site))

    def read_raft_state(self) -> bytes:
        """The saved Raft state; empty before the first save."""
        return self._state

    def read_snapshot(self) -> bytes:
        """The saved snapshot; empty before the first."""
        server = self._server
        if server.fails_reads and self._snapshot and not server.cut:
            server.world.emit(ReadRefused(server.number, server.incarnation))
            raise server.disk_error("the saved snapshot cannot be read")
        return self._snapshot

    def raft_state_size(self) -> int:
        """Bytes of saved Raft state."""
        return len(self._state)

    def snapshot_size(self) -> int:
        """Bytes of saved snapshot."""
        return len(self._snapshot)

    def __reduce_ex__(self, protocol: Any) -> Any:
        raise TypeError("a persister stays with its server")


def as_bytes(value: Any, what: str) -> bytes:
    """Return a copy that cannot change; ``what`` names the value in the TypeError for any other type."""
    if isinstance(value, bytes):
        return value
    if isinstance(value, bytearray | memoryview):
        return bytes(value)
    raise TypeError(f"the persister saves bytes: {what} is {type(value).__name__}")


class LocalApplyChannel:
    """``apply_ch``: unbuffered; ``put`` returns when the service has taken the message."""

    __slots__ = ("_server",)

    def __init__(self, server: "Server") -> None:
        self._server = server

    def put(self, message: ApplyMsg) -> None:
        """Hand a message to the service and wait until it is taken."""
        server = self._server
        kernel = server.world.kernel
        task = kernel.current
        assert task is not None
        if kernel.pause_injector is not None:
            kernel.pause_injector.hold(PlaceKind.QUEUE, callers=1)
        self._hand_over(message, partial(kernel.wake, task))
        since_ns = kernel.now_ns
        kernel.park(server.put_wait)
        if server.world.locks.contended:
            report_lock_over_call(server, server.put_wait.text, since_ns)
        if server.world.watch is not None:
            server.world.take_over(server.service)

    def __reduce_ex__(self, protocol: Any) -> Any:
        raise TypeError("an apply channel stays with its server")

    async def put_async(self, message: ApplyMsg) -> None:
        """Like ``put``, for asyncio: other coroutines run meanwhile."""
        taken, finish = loop_future()
        self._server.put_future = taken
        self._hand_over(message, finish)
        await taken

    def _hand_over(self, message: ApplyMsg, taken: Callable[[], object]) -> None:
        server = self._server
        output = self._message(message)
        if server.cut:
            server.world.resume_cut_off(taken)
            return
        server.puts.append(taken if server.world.watch is None else server.ordered_before_service(taken))
        self._offer(output, message.command)

    def _offer(self, output: ApplyMessage, command: Any) -> None:
        self._server.world.emit(output)

    def _message(self, message: Any) -> ApplyMessage:
        server = self._server
        if not isinstance(message, ApplyMsg):
            raise TypeError(f"apply_ch.put takes an ApplyMsg, not {type(message).__name__}")
        if (not message.command_valid) is (not message.snapshot_valid):
            raise ValueError("an ApplyMsg has either command_valid or snapshot_valid set, and not both")
        if message.command_valid:
            index = _integer(message.command_index, "command_index")
            try:
                command = _encode(message.command)
            except Exception:
                command = _encode(safe_repr(message.command))
            return ApplyMessage(server.number, server.incarnation, index, command)
        index = _integer(message.snapshot_index, "snapshot_index")
        term = _integer(message.snapshot_term, "snapshot_term")
        snapshot = as_bytes(message.snapshot, "ApplyMsg.snapshot")
        return ApplyMessage(server.number, server.incarnation, index, None, snapshot, term)


def _integer(value: Any, what: str) -> int:
    if not is_int(value):
        raise TypeError(f"ApplyMsg.{what} is {safe_repr(value, 60)}, and not an int")
    return int(value)


# -- Locks that a thread holds during a blocking call while other threads wait for them.
#
# The check runs when the call returns: a lock that the caller holds then was held during the whole call,
# and its waiters began to wait earlier. If no thread waits for any lock, the check costs one test of an
# empty list.

LONG_NS = 10_000_000
"""The wait for a lock that is reported. A reply on a reliable network takes a tenth of it."""


@observer
def report_lock_over_call(server: "Server", over: str, since_ns: int) -> None:
    """Report the locks that the running task has held during a call, once for each place in the code.

    Args:
        over: What the task has waited for: ``the reply of S1 to append_entries``.
        since_ns: When the call began.
    """
    world = server.world
    task = world.kernel.current
    assert task is not None
    for lock, waiter, waited_ns in _held(server, task, since_ns):
        place = _place(lock)
        if (place, over) not in world.reported_locks:
            world.reported_locks.add((place, over))
            world.emit(
                LockHeld(
                    server.number,
                    server.incarnation,
                    f"{lock.name}{place}",
                    clip(encodable(task.name)),
                    over,
                    clip(encodable(waiter.name)),
                    waited_ns,
                    stack_of(world.kernel, task),
                    stack_of(world.kernel, waiter),
                )
            )


def _held(server: "Server", task: Task, since_ns: int) -> Iterator[tuple[BaseLock, Task, int]]:
    """Yield the task's locks for which another task has waited too long, each with its longest waiter."""
    now_ns = server.world.kernel.now_ns
    for lock in dict.fromkeys(server.world.locks.contended):
        if lock.owner is not task or not lock.waiters:
            continue
        waiter = min(lock.waiters, key=lambda other: other.since_ns)
        waited_ns = now_ns - max(since_ns, waiter.since_ns)
        if waited_ns >= LONG_NS:
            yield lock, waiter, waited_ns


def _place(lock: BaseLock) -> str:
    where = lock.taken_at()
    return "" if where is None else f", taken in {where[2]} at {short_path(where[0])}:{where[1]}"
