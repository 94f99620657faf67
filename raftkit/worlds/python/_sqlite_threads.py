"""``check_same_thread`` for simulated threads, which are all one thread for ``sqlite3`` itself."""

from functools import partialmethod
from types import ModuleType
from typing import Any

from raftkit.simulator import ModuleSpace

_USES = ("execute", "fetch", "cursor", "commit", "rollback", "close", "__next__")  # beginnings of names
_WRONG_THREAD = "SQLite objects created in a thread can only be used in that same thread."


def make_sqlite3(space: ModuleSpace) -> ModuleType:
    """Return a ``sqlite3`` that checks the threads which an adapter or its library has started.

    raftkit calls an adapter's methods from many threads, where a real program may have one. So these may use any
    connection, and one that ``step`` opens belongs to the first other thread that uses it.
    """
    import sqlite3

    def own_thread() -> int | None:
        task = space.kernel.current
        if task is None or task.group != space.group or not hasattr(task.owner, "_target"):
            return None
        is_raftkits = getattr(task.owner._target, "__module__", "") == "raftkit.contract.adapter"
        return None if is_raftkits or type(task.owner).__name__ == "_MainThread" else task.id

    def use(self: Any, real: Any, /, *args: Any, **options: Any) -> Any:
        connection = getattr(self, "connection", self)
        if (user := own_thread()) is not None and vars(connection).setdefault("_thread", user) != user:
            raise sqlite3.ProgrammingError(_WRONG_THREAD)
        if self is connection and real.__name__.startswith("execute"):
            return getattr(self.cursor(), real.__name__)(*args, **options)
        is_plain_cursor = real.__name__ == "cursor" and not (args or options)
        return real(self, cursor_class) if is_plain_cursor else real(self, *args, **options)

    def connect(*args: Any, **options: Any) -> Any:
        if len(args) > 4 or "factory" in options or not options.get("check_same_thread", True):
            return sqlite3.connect(*args, **options)
        made: Any = sqlite3.connect(*args, **dict[str, Any](options, factory=connection_class))
        if (task := space.kernel.current) and (own_thread() or task.name in ("constructor", "event loop")):
            made._thread = task.id
        return made

    def checked(real: type) -> type:
        uses = {name: partialmethod(use, each) for name, each in vars(real).items() if name.startswith(_USES)}
        return type(real.__name__, (real,), {**uses, "__module__": "sqlite3"})

    connection_class, cursor_class = checked(sqlite3.Connection), checked(sqlite3.Cursor)
    vars(module := ModuleType("sqlite3")).update(vars(sqlite3), connect=connect)
    return module
