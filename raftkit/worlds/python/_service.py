"""The machines of a key/value service: a server with its Raft, and a clerk.

The world makes the Raft and the channel, and so it sees all that passes between the Raft and the service.
"""

import base64
import dataclasses
import enum
import json
from collections import deque
from collections.abc import Callable
from functools import reduce
from itertools import cycle
from typing import Any, NoReturn
from zlib import crc32

import msgspec

from raftkit.contract import ApplyMsg, service_classes
from raftkit.errors import ContractError
from raftkit.simulator import ModuleSpace, Task, Wait
from raftkit.worlds.messages import ApplyMessage, ApplySeen, CreateServer, SnapshotSeen, StartSeen
from raftkit.worlds.python._answers import is_int
from raftkit.worlds.python._calls import call_raft
from raftkit.worlds.python._handler import Handler
from raftkit.worlds.python._handles import LocalApplyChannel
from raftkit.worlds.python._rpc_codec import Codec, is_plain_record
from raftkit.worlds.python._runtime import Runtime
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._tracebacks import safe_repr

_encode = msgspec.msgpack.Encoder().encode
STALL_POLL_NS = 20_000_000
_GET_WAIT = Wait("the next ApplyMsg of its Raft")


def _load_classes(server: Server) -> tuple[type, type]:
    service = server.world.location.service
    assert service is not None
    return service_classes(server.module(service.code))


class ServiceServer(Server):
    """A ``KVServer`` and the Raft below it. ``cls`` and ``instance`` are the Raft's.

    Attributes:
        kv: The instance of ``KVServer``, once it is constructed.
    """

    def __init__(self, world: Runtime, number: int, incarnation: int, servers: int) -> None:
        super().__init__(world, number, incarnation, servers)
        self.kv: Any = None
        self.commands = CommandText(self.space)
        self.apply_ch: ServiceChannel = ServiceChannel(self)
        self._clerk_handlers: dict[str, Handler] = {}

    def load(self) -> None:
        super().load()
        self.kv_class, _ = _load_classes(self)

    def construct_service(self, message: CreateServer) -> None:
        """Construct the ``KVServer``, after its Raft; its own exceptions pass through."""
        persister = ReadOnlyPersister(self)
        raft = ObservedRaft(self, message.start_pauses_ns)
        self.kv = self.kv_class(raft, ServiceApplyChannel(self.apply_ch), persister, message.max_state)

    def clerk_handler(self, method: str) -> Handler:
        """Like ``handler``, for a call from a clerk."""
        return self.cached_handler(self._clerk_handlers, self.kv_class, method)

    def call_kill(self) -> None:
        if self.kv is not None:
            self.kv.kill()
        super().call_kill()

    @property
    def taker(self) -> Task | None:
        receivers = self.apply_ch.receivers
        return receivers[0] if len(receivers) == 1 and not receivers[0].done else None


class ObservedRaft:
    """``raft``, as the service has it. Its methods block, also if the Raft uses asyncio."""

    __slots__ = ("_pauses_ns", "_server")

    def __init__(self, server: ServiceServer, start_pauses_ns: tuple[int, ...]) -> None:
        self._server = server
        self._pauses_ns = cycle(start_pauses_ns)

    def start(self, command: Any) -> tuple[int, int, bool]:
        """Give the command to the Raft as text, and report the answer."""
        server = self._server
        text = server.commands.encode(command)
        index, term, is_leader = call_raft(server, "start", text)
        if not server.cut:
            seen = StartSeen(server.number, server.incarnation, _encode(text), index, term, is_leader)
            server.world.emit(seen)
        if is_leader and (pause_ns := next(self._pauses_ns, 0)):
            self._hold_up(pause_ns)
        return index, term, is_leader

    def _hold_up(self, ns: int) -> None:
        """Pause now, and before the next lock: the thread may still hold the lock that the applier needs."""
        kernel = self._server.world.kernel
        task = kernel.current
        kernel.hold_up(ns)
        if kernel.pauses is not None:
            kernel.pauses.delay_next_lock(ns, lambda: kernel.current is task)

    def get_state(self) -> tuple[int, bool]:
        """The Raft's term, and whether it leads."""
        term, is_leader = call_raft(self._server, "get_state")
        return term, is_leader

    def snapshot(self, index: int, snapshot: bytes) -> None:
        """Report a snapshot, and give it to the Raft."""
        server = self._server
        if not is_int(index) or not isinstance(snapshot, bytes | bytearray | memoryview):
            found = f"{safe_repr(index, 60)} and {type(snapshot).__name__}"
            raise TypeError(f"raft.snapshot takes an index and bytes, not {found}")
        snapshot = bytes(snapshot)
        if not server.cut:
            server.world.emit(
                SnapshotSeen(server.number, server.incarnation, int(index), len(snapshot), crc32(snapshot))
            )
        server.apply_ch.forget_up_to(index)
        if server.folder is not None:
            server.folder.expect_snapshot()
        call_raft(server, "snapshot", index, snapshot)

    def kill(self) -> None:
        """Do nothing: the world kills the Raft after the service."""

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(
            f"raft has no {name}: a service uses only start, get_state and snapshot, so that it runs on any Raft"
        )

    def __reduce_ex__(self, protocol: Any) -> NoReturn:
        raise TypeError("a Raft stays with its server")


class ServiceChannel(LocalApplyChannel):
    """The unbuffered channel between a Raft and a ``KVServer``.

    Attributes:
        receivers: The first two threads that have called ``get``. If there is only one, a ``put`` depends on it.
        command_bytes: The size of the commands that the service has taken, and that are in no snapshot.
    """

    __slots__ = ("_messages", "_sizes", "_waiting", "command_bytes", "is_stalled", "receivers")
    _server: ServiceServer

    def __init__(self, server: ServiceServer) -> None:
        super().__init__(server)
        self.receivers: list[Task] = []
        self.is_stalled = False
        self.command_bytes = 0
        self._sizes: deque[tuple[int, int]] = deque()  # of these commands, with their indexes
        self._messages: deque[tuple[ApplyMessage, Any]] = deque()  # in step with the server's ``puts``
        self._waiting: deque[Task] = deque()

    def put(self, message: ApplyMsg) -> None:
        if self._server.world.kernel.current is self._server.constructor:
            self._hand_over(
                message, lambda: None
            )  # the service begins only when this constructor has returned
        else:
            super().put(message)

    def take(self) -> ApplyMsg:
        """Wait for a message, and let its ``put`` return."""
        server, world = self._server, self._server.world
        task = world.kernel.current
        assert task is not None
        if len(self.receivers) < 2 and task not in self.receivers:
            self.receivers.append(task)
        while not self._messages or server.cut:
            self._waiting.append(task)
            world.kernel.park(_GET_WAIT)
        put, command = self._messages.popleft()
        server.puts.popleft()()
        world.take_over(server.service)
        size = len(put.snapshot or b"")
        world.emit(ApplySeen(server.number, server.incarnation, put.index, put.command, size, put.term))
        while self.is_stalled:
            world.kernel.sleep(STALL_POLL_NS)
        if put.snapshot is not None:
            self.forget_up_to(put.index)
        elif server.folder is not None and put.command is not None:
            self._sizes.append((put.index, len(put.command)))
            self.command_bytes += len(put.command)
        if put.snapshot is None:
            return ApplyMsg(
                command_valid=True, command=server.commands.decode(command), command_index=put.index
            )
        return ApplyMsg(
            snapshot_valid=True, snapshot=put.snapshot, snapshot_term=put.term, snapshot_index=put.index
        )

    def forget_up_to(self, index: int) -> None:
        """Count the commands of a snapshot no longer."""
        while self._sizes and self._sizes[0][0] <= index:
            self.command_bytes -= self._sizes.popleft()[1]

    def _offer(self, output: ApplyMessage, command: Any) -> None:
        self._messages.append((output, command))
        if self._waiting:
            self._server.world.kernel.wake(self._waiting.popleft())


class ServiceApplyChannel:
    """``apply_ch``, as the service has it."""

    __slots__ = ("_channel",)

    def __init__(self, channel: ServiceChannel) -> None:
        self._channel = channel

    def get(self) -> ApplyMsg:
        """Wait for the next message of the Raft."""
        return self._channel.take()

    def __reduce_ex__(self, protocol: Any) -> NoReturn:
        raise TypeError("an apply channel stays with its server")


class ReadOnlyPersister:
    """``persister``, as the service has it. A save would overwrite the Raft's."""

    def __init__(self, server: ServiceServer) -> None:
        self._server, persister = server, server.persister
        self.read_raft_state, self.read_snapshot = persister.read_raft_state, persister.read_snapshot
        self.snapshot_size = persister.snapshot_size

    def raft_state_size(self) -> int:
        """Bytes of saved Raft state. Files may hold a snapshot or spare room, too: there, its commands count."""
        server = self._server
        has_files = server.folder is not None and server.folder.files.is_used
        return server.persister.raft_state_size() or (server.apply_ch.command_bytes if has_files else 0)

    def save_raft_state(self, *_: Any, **__: Any) -> NoReturn:
        """Refuse to save."""
        raise ContractError(
            "the service saves with the persister",
            wanted="only the Raft saves",
            advice="call raft.snapshot(index, snapshot): the Raft then saves the snapshot together with its log",
        )

    save_state_and_snapshot = save_raft_state


class ClerkMachine(Server):
    """A ``Clerk``. It has no handlers; those of ``KVServer`` say how its requests are encoded."""

    def __init__(self, world: Runtime, number: int, incarnation: int, servers: int) -> None:
        super().__init__(world, number, incarnation, servers)
        self.name = f"clerk {number - servers}"

    def load(self) -> None:
        self._kv_class, self.cls = _load_classes(self)

    @property
    def is_async(self) -> bool:
        return False

    @property
    def names(self) -> None:
        return None

    def construct(self, message: CreateServer) -> None:
        assert self.cls is not None
        self.instance = self.cls([self.peers[server] for server in message.peers])

    def method(self, name: str) -> Callable[..., Any]:
        def call(*args: Any) -> Any:
            # Each call has a new thread, but it begins after the one before has ended: that is no data race.
            self.world.take_over(self.service)
            result = getattr(self.instance, name)(*args)
            self.world.hand_over(self.service)
            return result

        return (lambda: None) if name == "kill" else call

    def handler(self, method: str) -> Handler:
        return self.cached_handler(self._handlers, self._kv_class, method)


# The commands of a key/value service as JSON text, and back.
#
# A Raft is tested with numbers and strings, and may save and send them in any format. So it gets each command of a
# service as a string, and every server gets an equal copy back. People read that string in logs and on pages:
#
#     {"@":"kv:Request","clerk":7,"kind":"append","key":"a","value":"x"}
#
# A value that JSON lacks is a map whose key ``@`` names its class. Only what is no plain record is pickled.

_CLASS, _TUPLE, _PICKLE = "@", "tuple", "pickle"
_SCALARS = frozenset({int, str, float, bool, type(None)})
_dump = json.JSONEncoder(separators=(",", ":")).encode


class CommandText:
    """Converts commands for one server, with that server's own classes."""

    def __init__(self, space: ModuleSpace) -> None:
        self._space = space
        self._pickler = Codec(None, space)
        self._fields: dict[type, tuple[str, ...] | None] = {}
        self._load = json.JSONDecoder(object_hook=self._rebuild).decode

    def encode(self, command: Any) -> str:
        """Return a command as text.

        Raises:
            MarshalError: A part of it cannot be copied.
        """
        try:
            return _dump(self._plain(command, "command"))
        except RecursionError:  # it contains itself
            return _dump(self._pickled(command, "command"))

    def decode(self, text: Any) -> Any:
        """Return a copy of a command. A command that the Raft has made itself, as a no-op, stays as it is."""
        try:
            return self._load(text) if isinstance(text, str) else text
        except json.JSONDecodeError:
            return text

    def _plain(self, value: Any, path: str) -> Any:
        kind = type(value)
        if kind in _SCALARS:
            return value
        if kind is list or kind is tuple:
            items = [self._plain(item, f"{path}[{place}]") for place, item in enumerate(value)]
            return items if kind is list else {_CLASS: _TUPLE, "items": items}
        if kind is dict and _CLASS not in value and all(type(key) is str for key in value):
            return {key: self._plain(item, f"{path}[{key!r}]") for key, item in value.items()}
        if kind not in self._fields:
            self._fields[kind] = self._fields_of(kind)
        names = self._fields[kind]
        has_more = not isinstance(value, enum.Enum) and len(getattr(value, "__dict__", ())) > len(names or ())
        if names is None or has_more:
            return self._pickled(value, path)
        fields = {name: self._plain(getattr(value, name), f"{path}.{name}") for name in names}
        return {_CLASS: f"{kind.__module__}:{kind.__qualname__}", **fields}

    def _pickled(self, value: Any, path: str) -> dict[str, str]:
        return {_CLASS: _PICKLE, "data": base64.b64encode(self._pickler.encode(value, path)).decode()}

    def _fields_of(self, kind: Any) -> tuple[str, ...] | None:
        """Return the keywords from which a class makes an equal object; None if it is not that simple."""
        if not self._space.owns(kind) or "<locals>" in kind.__qualname__:
            return None
        if issubclass(kind, enum.Enum):
            return ("value",)
        if issubclass(kind, tuple):
            return getattr(kind, "_fields", None) if kind.__bases__ == (tuple,) else None
        if not is_plain_record(kind):
            return None
        if issubclass(kind, msgspec.Struct):
            return tuple(kind.__struct_fields__)
        return tuple(field.name for field in dataclasses.fields(kind))

    def _rebuild(self, fields: dict[str, Any]) -> Any:
        name = fields.pop(_CLASS, None)
        if name is None:
            return fields
        if name == _TUPLE:
            return tuple(fields["items"])
        if name == _PICKLE:
            return self._pickler.decode(base64.b64decode(fields["data"]))
        module, _, qualified = name.partition(":")
        kind: Any = reduce(getattr, qualified.split("."), self._space.import_module(module))
        if issubclass(kind, enum.Enum | msgspec.Struct | tuple):
            return kind(**fields)
        record = object.__new__(kind)  # as pickle does: a dataclass may have a constructor of its own
        for field, value in fields.items():
            object.__setattr__(record, field, value)
        return record
