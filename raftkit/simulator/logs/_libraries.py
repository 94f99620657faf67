"""Gives one server its own copy of the libraries for logging. They run from their own source, with a logger's locks."""

import builtins
from collections.abc import Callable
from functools import cached_property, partial
from types import MethodType, ModuleType
from typing import TYPE_CHECKING, Any

from raftkit.simulator.instrument._log_statements import LOG_LOCK, LOG_TICK
from raftkit.simulator.logs._files import lead_pathlib_to_logs, make_folder, make_folders, open_file
from raftkit.simulator.logs._locks import LogLock
from raftkit.simulator.logs._records import LogRecord, RecordCatcher, with_capture
from raftkit.simulator.stdlib._builtins import LogFile
from raftkit.simulator.stdlib._fakes import PartlyFakeModule

if TYPE_CHECKING:
    from raftkit.simulator._module_space import ModuleSpace

_LIBRARIES = frozenset({"logging", "loguru", "structlog"})
_DECORATORS = frozenset({"better_exceptions", "colorama", "rich", "twisted"})
"""structlog uses these if they are installed. Each start of a server would load them, for text that nobody sees."""


def is_log_library(module: str) -> bool:
    """Whether a module is a part of such a library."""
    return module.partition(".")[0] in _LIBRARIES


class ServerLogging:
    """The logging of one space.

    Attributes:
        has_folder: Whether the server has files of its own. Then a log file is one of them.
    """

    def __init__(
        self,
        space: "ModuleSpace",
        on_print: Callable[[str, bool], None],
        on_record: Callable[[LogRecord], None],
    ) -> None:
        self._space = space
        self.records = RecordCatcher(on_print, on_record)
        self.has_folder = False
        lead_pathlib_to_logs()

    def own_builtins(self) -> dict[str, Any]:
        """Return the builtins that the server's own code gets in the place of the usual ones."""
        return {"open": _as_builtin(open_file), LOG_LOCK: self._make_lock, LOG_TICK: lambda: None}

    def _make_lock(self, kind: Callable[[], Any]) -> Any:
        locks = self._space.locks
        if kind is locks.Lock or kind is locks.RLock:
            return LogLock(self._space.kernel, reentrant=kind is locks.RLock)
        return kind()

    @cached_property
    def builtins_of_libraries(self) -> dict[str, Any]:
        """The objects of a library take no serial numbers, which order the server's sets of threads and tasks."""
        return self._space.builtins | {
            "__import__": self._import,
            "__build_class__": builtins.__build_class__,
            "id": id,
            "open": lambda *args, **options: LogFile(self.records.write, True),
        }

    def _import(
        self, name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0
    ) -> Any:
        if level == 0 and name == "threading":
            return self._threading
        importer = str((globals or {}).get("__name__"))
        if level == 0 and importer.startswith("structlog") and name.partition(".")[0] in _DECORATORS:
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        return self._space.import_(name, globals, locals, fromlist, level)

    @cached_property
    def _threading(self) -> ModuleType:
        lock = partial(LogLock, self._space.kernel)
        return PartlyFakeModule(
            self._space.import_module("threading"),
            Lock=partial(lock, reentrant=False),
            RLock=partial(lock, reentrant=True),
        )

    def connect(self, name: str, module: Any) -> None:
        """Connect a module that the server has just loaded."""
        match name:
            case "os":
                module.makedirs, module.mkdir = _as_builtin(make_folders), _as_builtin(make_folder)
            case "logging":
                self._connect_handlers(module.Handler)
            case "logging.handlers":
                _leave_out_queues_and_files(module)
            case "structlog._base":
                self._connect_structlog(module.BoundLoggerBase)

    def _connect_handlers(self, base: Any) -> None:
        """Every handler inherits ``handle``. A handler of our own would make ``basicConfig`` do nothing."""
        handle = base.handle
        base.handle = lambda handler, record: self.records.handle(partial(handle, handler), record)

    def _connect_structlog(self, base: Any) -> None:
        """Every wrapper class inherits these two methods, which structlog documents for that purpose."""
        process, proxy = base._process_event, base._proxy_to_logger

        def process_event(logger: Any, method_name: str, event: Any, event_kw: dict[str, Any]) -> Any:
            # The list is the user's, who may read it or change it later.
            configured, logger._processors = logger._processors, with_capture(logger._processors)
            try:
                return process(logger, method_name, event, event_kw)
            finally:
                logger._processors = configured

        def proxy_to_logger(logger: Any, /, *args: Any, **fields: Any) -> Any:
            return self.records.call_structlog(partial(proxy, logger, *args, **fields))

        base._process_event, base._proxy_to_logger = process_event, proxy_to_logger


def _leave_out_queues_and_files(handlers: Any) -> None:
    """A record is in the trace once a QueueHandler has accepted it. A queue and its thread would change the run."""
    handlers.QueueHandler.enqueue = _do_nothing
    handlers.QueueListener.start = handlers.QueueListener.stop = _do_nothing
    handlers.WatchedFileHandler._statstream = handlers.WatchedFileHandler.reopenIfNeeded = _do_nothing


def _do_nothing(*_: object) -> None:
    return None


def _as_builtin(function: Callable[..., Any]) -> Callable[..., Any]:
    """Return it in a form that may be a class attribute, as a function in C may."""
    return MethodType(lambda _, /, *args, **options: function(*args, **options), function)
