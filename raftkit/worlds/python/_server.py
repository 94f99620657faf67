"""One server of the Python world: the implementation's modules and instance."""

import inspect
from collections import deque
from collections.abc import Callable
from contextlib import nullcontext, suppress
from functools import partial
from pathlib import Path
from types import MethodType, ModuleType
from typing import TYPE_CHECKING, Any

import raftkit.contract as contract
from raftkit.contract import TOPICS, Location, app_adapter, make_log
from raftkit.errors import ContractError
from raftkit.model import OptionalParts
from raftkit.model.files import FolderImage
from raftkit.simulator import (
    NETWORK_PACKAGES,
    OUTPUT_OF_NETWORK_PACKAGES,
    LogRecord,
    ModuleSpace,
    Task,
    Wait,
    random_stream,
)
from raftkit.simulator.race import Shadow, SyncPoint
from raftkit.worlds.messages import CreateServer, LogLine, NamesGiven, Polls, StuckThread
from raftkit.worlds.python._handler import Handler, adapters_handler
from raftkit.worlds.python._handles import LocalApplyChannel, LocalPeer, LocalPersister
from raftkit.worlds.python._incarnation import Incarnation
from raftkit.worlds.python._reports import is_from_disk, report_race, report_raised
from raftkit.worlds.python._sent_lists import MAX_REMEMBERED, SentRequest
from raftkit.worlds.python._server_log import ServerLog
from raftkit.worlds.python._sqlite_threads import make_sqlite3
from raftkit.worlds.python._tracebacks import (
    describe_error,
    first_in_group,
    short_path,
)

if TYPE_CHECKING:
    from raftkit.worlds.python._runtime import Runtime
    from raftkit.worlds.python.folder import ServerFolder

CLOCKS_APART_NS = 12_345
"""The least difference between the clocks of two servers.

It is more than ``time.time()`` rounds away, and less than a message takes. So timers that two servers
set for the same moment both fire before either server can hear from the other.
"""


class Server(Incarnation):
    """An incarnation of a server, with its implementation and all that the world gives to that.

    Attributes:
        puts: Callbacks for the messages that the service has yet to take, oldest first.
        refused: Whether the server has tried to reach outside the simulation.
        shadow: The accesses to the server's memory, if its threads are monitored.
        raced: Whether a data race was found in it.
        constructed: Orders the constructor before every later call into the instance.
        service: Orders the service's actions: each ``put`` and ``snapshot`` happens before the next.
        ended: Threads that have ended by ``sys.exit``, which Python does not report.
        answered: The server's latest requests that got a reply.
        folder: Its own folder, if it has an adapter. ``saved_folder`` and ``flushed`` are as in ``CreateServer``.
    """

    # Python reads the attributes of an object more slowly if its dictionary has more than thirty.
    __slots__ = (
        "_handlers", "answered", "apply_ch", "constructed", "constructor", "ended", "flushed", "folder",
        "is_called_after_kill", "log", "loop_task", "parts", "peers", "persister", "put_future", "put_wait", "puts",
        "raced", "refused", "saved_folder", "service", "shadow", "snapshot_task", "world",
    )  # fmt: skip

    def __init__(self, world: "Runtime", number: int, incarnation: int, servers: int) -> None:
        super().__init__(world.kernel, world.location, world.emit, number, incarnation)
        self.world = world
        self.parts = OptionalParts()
        self.puts: deque[Callable[[], object]] = deque()
        self.loop_task: Task | None = None
        self.put_wait = Wait("the service to take an ApplyMsg")
        self.put_future: Any = None  # the same in an event loop: what the latest put awaits
        self.snapshot_task: Task | None = None
        self.refused = False
        self.is_called_after_kill = False
        self.raced = False
        self.constructed = SyncPoint()
        self.service = SyncPoint()
        self.folder: ServerFolder | None = None
        self.saved_folder: FolderImage | None = None
        self.flushed: tuple[str, int] | None = None
        self.ended: list[StuckThread] = []
        self.answered: deque[SentRequest] = deque(maxlen=MAX_REMEMBERED)
        self.constructor: Task | None = None
        self._handlers: dict[str, Handler] = {}
        self.log = ServerLog(self)
        self.peers = [LocalPeer(self, target) for target in range(servers)]
        self.apply_ch = LocalApplyChannel(self)
        adapters = {name: partial(self._adapter, name) for name in _ADAPTERS}
        stores = {"sqlite3": make_sqlite3} if world.file_use.is_adapter else {}
        self.space = ModuleSpace(
            world.kernel,
            world.locks,
            random_stream(f"{world.seed}/server/{number}/{incarnation}"),
            group=self.group,
            roots=world.location.all_roots,
            overlay={
                "raftkit": _package,
                "raftkit.contract": self._contract,
                app_adapter.__name__: lambda space: app_adapter,
                **adapters,
                **stores,
            },
            on_print=self._on_print,
            on_record=self._on_record,
            on_thread_error=self._on_thread_error,
            on_task_error=self._on_task_error,
            on_breakpoint=self._on_breakpoint,
            instrument=world.instrument,
        )
        self.space.logs.level = world.log_level
        self.space.logs.on_hidden_line = self.log.on_hidden_line
        self.space.shared_packages = NETWORK_PACKAGES
        if not world.is_app:
            self.space.shared_packages -= OUTPUT_OF_NETWORK_PACKAGES
        self.space.on_thread_exit = self._on_thread_exit
        self.space.is_fatal = partial(is_from_disk, self)
        self.space.on_zero_sleeps = self._on_zero_sleeps
        if world.has_delays:
            self.space.ahead_ns = (number + 1) * CLOCKS_APART_NS
        self.shadow: Shadow | None = None
        if world.watch is not None:
            self.shadow = world.watch.enter(self.space, partial(report_race, self))

    def load(self) -> None:
        """Load the implementation's modules and find its class; its own exceptions pass through."""
        self.space.import_module("threading")  # it takes a serial number, also if only a logger imports it
        location = self.world.location.raft
        self.cls = contract.find_class(self.module(location), location.class_name)
        self.parts = contract.optional_parts(self.cls)

    def open_folder(self) -> "ServerFolder":
        """Return the server's own folder; make it at the first call."""
        if self.folder is None:
            from raftkit.worlds.python.folder import (
                ServerFolder,  # a Raft without an adapter does not pay for it
            )

            reads_cwd = self.world.file_use.is_without_files
            self.folder = ServerFolder(
                self, self.saved_folder or FolderImage(), self.flushed, reads_cwd=reads_cwd
            )
            self.world.has_folders = True
            self.space.logs.has_folder = True
        return self.folder

    def module(self, location: Location) -> ModuleType:
        """Load a file, unless the other half of a service has done so."""
        if self.world.file_use.is_adapter:
            self.open_folder()  # first: a library may use files, or bind os.fsync, while it is imported
        loaded = self.space.modules.get(location.module)
        if loaded is not None and getattr(loaded, "__file__", None) == str(location.path):
            return loaded
        return self.space.load(location.path, location.module)

    @property
    def taker(self) -> Task | None:
        """The thread that must go on before the service takes a message, if it is known."""
        return self.snapshot_task

    @property
    def is_async(self) -> bool:
        """Whether any public method is a coroutine function: then all run in one event loop."""
        assert self.cls is not None
        methods = [getattr(self.cls, name, None) for name in dir(self.cls) if not name.startswith("_")]
        return any(inspect.iscoroutinefunction(method) for method in methods)

    @property
    def names(self) -> NamesGiven | None:
        """What the class declares about its messages; None if it declares nothing."""
        assert self.cls is not None
        names, first_index = contract.rpc_names(self.cls), contract.rpc_first_index(self.cls)
        if not names and first_index is None:
            return None
        return NamesGiven(self.number, self.incarnation, names, first_index)

    @property
    def assumes_order(self) -> bool:
        """Whether it is an adapter that does not say if its real transport keeps messages in order."""
        is_adapter = hasattr(self.cls, "_raftkit_handlers")
        return is_adapter and type(getattr(self.cls, "transport_keeps_order", None)) is not bool

    def method(self, name: str) -> Any:
        """Return a method of the contract. An adapter's comes from its class, so no attribute can hide it."""
        if self.cls is not None and hasattr(self.cls, "_raftkit_handlers"):
            return partial(getattr(self.cls, contract.method_name(self.cls, name)), self.instance)
        return getattr(self.instance, name)

    def rpc_method(self, name: str) -> Any:
        """The handler of an RPC."""
        handler = adapters_handler(self.cls, name)
        return getattr(self.instance, name) if handler is None else MethodType(handler, self.instance)

    def set_clock(self, ahead_ns: int, drift_ppm: int) -> None:
        """Set the server's wall clock, and the drift of its wall clock and its monotonic clock."""
        kernel = self.world.kernel
        kernel.drift(self.group, drift_ppm)
        self.space.wall_ahead_ns = kernel.now_ns + ahead_ns - kernel.clock_ns(self.group)

    def construct(self, message: CreateServer) -> None:
        """Construct the implementation; its own exceptions pass through."""
        assert self.cls is not None
        self.persister = LocalPersister(self, message.state, message.snapshot)
        voters = range(message.servers) if message.voters is None else message.voters
        keywords = {"voters": list(voters)} if self.parts.changes else {}
        self.instance = self.cls(self.peers, self.number, self.persister, self.apply_ch, **keywords)

    def call_kill(self) -> None:
        """Call the instance's ``kill``; a coroutine runs only up to its first wait."""
        with nullcontext() if self.loop is None else self.loop.entered():
            ending = self.method("kill")()
            if inspect.iscoroutine(ending):
                try:
                    ending.send(None)
                except StopIteration:
                    return
                with suppress(RuntimeError):  # the coroutine tried to wait again
                    ending.close()

    def close(self) -> None:
        """Release the server's resources; none of its code may run afterwards."""
        if self.loop is not None:
            self.loop.abandon()  # drops tasks that were scheduled on a loop that never started
        self.space.close()
        if self.folder is not None:
            self.folder.close()

    def ordered_before_service(self, taken: Callable[[], object]) -> Callable[[], object]:
        """Wrap ``taken``, so that the running thread's past happens before the service takes the message."""
        mark = SyncPoint()
        self.world.hand_over(mark)

        def take() -> object:
            self.service.add(mark)
            return taken()

        return take

    def running_coroutine(self) -> str:
        """The name of the coroutine that runs in its event loop; empty when none does."""
        import asyncio  # imported late: only implementations with an event loop need it

        task = asyncio.current_task(self.loop) if self.loop is not None else None
        return "" if task is None else task.get_name()

    def ended_threads(self) -> list[StuckThread]:
        """Return the threads and tasks that an exception has ended without ending the test."""
        unread = () if self.loop is None else self.loop.unread_errors()
        return [*self.ended, *(self._describe_end(name, error) for name, error in unread)]

    def handler(self, method: str) -> Handler:
        """The handler of that name, with its codecs.

        Raises:
            ContractError: There is no such public method.
        """
        return self._handlers.get(method) or self.cached_handler(self._handlers, self.cls, method)

    def cached_handler(self, known: dict[str, Handler], cls: Any, method: str) -> Handler:
        """Return the handler of a class, and remember it in ``known``."""
        handler = known.get(method)
        if handler is None:
            try:
                handler = known[method] = Handler(self.space, len(self.peers), cls, method)
            except ContractError as error:
                # report it now: the implementation may catch it
                report_raised(self, f"call({method!r}, ...)", error)
                raise
        return handler

    # -- inside --------------------------------------------------------------

    def _on_breakpoint(self) -> None:
        if self.world.debugger is not None:
            self.world.debugger.on_breakpoint()
        elif not self.cut:
            self.world.emit(
                LogLine(self.number, self.incarnation, "WARN", "breakpoint()", is_breakpoint=True)
            )

    def _contract(self, space: ModuleSpace) -> ModuleType:
        module = ModuleType("raftkit.contract", contract.__doc__)
        for name in contract.__all__:
            if isinstance(getattr(contract, name), type):
                setattr(module, name, getattr(contract, name))
        module.__dict__.update(log=make_log(self.log.on_topic, passes_exc_info=True), TOPICS=dict(TOPICS))
        return module

    def _adapter(self, name: str, space: ModuleSpace) -> ModuleType:
        self.open_folder()
        return space.run_file(name, Path(contract.__file__).with_name(f"{name.rpartition('.')[2]}.py"))

    def _on_print(self, text: str, is_error: bool) -> None:
        self.log.on_print(text, is_error)

    def _on_record(self, record: LogRecord) -> None:
        self.log.on_record(record)

    def _on_thread_error(self, name: str, error: BaseException) -> None:
        report_raised(self, f"thread {name}", error)

    def _on_zero_sleeps(self, file: str, line: int) -> None:
        self.world.emit(Polls(self.number, self.incarnation, f"{short_path(file)}:{line}"))

    def _on_thread_exit(self, name: str, error: SystemExit) -> None:
        self.ended.append(self._describe_end(name, error))

    def _describe_end(self, name: str, error: BaseException) -> StuckThread:
        summary, details, _ = describe_error(first_in_group(error))
        waits = f"nothing: it has ended with {summary}"
        return StuckThread(self.number, name, waits, details, has_ended=True)

    def _on_task_error(self, place: str, error: BaseException) -> None:
        report_raised(self, place, error)


def _package(space: ModuleSpace) -> ModuleType:
    module = ModuleType("raftkit")
    module.__path__ = []
    return module


_ADAPTERS = tuple(f"raftkit.contract.{name}" for name in ("adapter", "async_adapter", "_adapter_base"))
"""These modules have threads or tasks, so they are loaded inside each server and run in its virtual time."""
