"""Many servers' modules under one name in ``sys.modules``.

``pickle`` finds classes, and ``dataclasses``, ``typing`` and ``msgspec`` find annotations, by way of
``sys.modules``, which the whole process shares; and each server has a module ``raft`` of its own. So
``sys.modules`` holds a facade, which resolves a name to the module of the server whose thread is
running. That holds also when a thread waits in the middle of an import or of a ``__getstate__``.
"""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary, WeakValueDictionary

from raftkit.simulator._kernel import Kernel

if TYPE_CHECKING:
    from raftkit.simulator._module_space import ModuleSpace

_spaces: "WeakKeyDictionary[Kernel, WeakValueDictionary[Any, ModuleSpace]]" = WeakKeyDictionary()
_entered: "list[ModuleSpace]" = []


def register(space: "ModuleSpace") -> None:
    """Let a space be found by the tasks of its group."""
    _spaces.setdefault(space.kernel, WeakValueDictionary())[space.group] = space


def unregister(space: "ModuleSpace") -> None:
    """Forget a space, unless another has taken its place."""
    spaces = _spaces.get(space.kernel)
    if spaces is not None and spaces.get(space.group) is space:
        del spaces[space.group]


@contextmanager
def enter_space(space: "ModuleSpace") -> Iterator[None]:
    """Make a space the present one where no task runs; nothing inside can wait."""
    _entered.append(space)
    try:
        yield
    finally:
        _entered.pop()


def current_space() -> "ModuleSpace | None":
    """The space whose code is running."""
    if _entered:
        return _entered[-1]
    for kernel, spaces in _spaces.items():
        if kernel.current is not None:
            return spaces.get(kernel.current.group)
    return None


class SysModulesEntry(ModuleType):
    """What ``sys.modules`` holds: answers as the present space's module of that name does."""

    def __init__(self, name: str) -> None:
        super().__init__(name)
        ModuleType.__delattr__(self, "__doc__")
        ModuleType.__setattr__(self, "_raftkit_real", sys.modules.get(name))
        ModuleType.__setattr__(self, "_raftkit_users", 0)

    def __getattr__(self, name: str) -> Any:
        return getattr(_meant(self), name)

    def __setattr__(self, name: str, value: Any) -> None:
        setattr(_meant(self), name, value)

    def __delattr__(self, name: str) -> None:
        delattr(_meant(self), name)

    @property
    def __dict__(self) -> dict[str, Any]:  # type: ignore[override]
        return _meant(self).__dict__


def _meant(facade: SysModulesEntry) -> ModuleType:
    name = facade.__name__
    space = current_space()
    module = space.find_own(name) if space is not None else None
    if module is None:
        module = facade._raftkit_real
    if module is None:
        raise AttributeError(
            f"module {name!r} belongs to an implementation, but no implementation is running"
        )
    return module


def install(name: str) -> None:
    """Put a facade under a name, or count one more space that uses it."""
    facade = sys.modules.get(name)
    if not isinstance(facade, SysModulesEntry):
        facade = sys.modules[name] = SysModulesEntry(name)
    ModuleType.__setattr__(facade, "_raftkit_users", facade._raftkit_users + 1)


def release(name: str) -> None:
    """One space less uses a name; after the last one ``sys.modules`` is what it was."""
    facade = sys.modules.get(name)
    if not isinstance(facade, SysModulesEntry):
        return
    ModuleType.__setattr__(facade, "_raftkit_users", facade._raftkit_users - 1)
    if facade._raftkit_users > 0:
        return
    real = facade._raftkit_real
    if real is None:
        del sys.modules[name]
    else:
        sys.modules[name] = real


# Stubs: what an implementation puts into ``sys.modules``, so that ``import zmq`` does not load the real package.
#
# The whole process shares ``sys.modules``, and may run another implementation next. So a stub counts only for the
# implementation that was running when it appeared. An implementation is known by its folders.

Roots = tuple[Path, ...]


class StubModules:
    """Tells the running implementation's stubs from all other entries of ``sys.modules``."""

    def __init__(self) -> None:
        self._roots: Roots | None = None
        self._earlier: dict[str, tuple[object, Roots | None]] = {}
        """The stubs that were there when the running implementation began, each with its owner."""
        self._executed: set[tuple[Roots | None, str]] = set()

    def begin(self, roots: Roots) -> None:
        """Note which implementation runs from now on."""
        if roots != self._roots:
            names = filter(_is_made_by_hand, list(sys.modules))
            self._earlier = {name: (sys.modules[name], self._owner(name)) for name in names}
            self._roots = roots

    def note_executed(self, name: str) -> None:
        """Note that a server runs a module's file. Then all do, even if the module replaces its own entry."""
        self._executed.add((self._roots, name))

    def __contains__(self, name: str) -> bool:
        package = name.partition(".")[0]
        if package == "raftkit" or package in sys.stdlib_module_names:
            return False  # the simulation depends on its own versions of these
        is_executed = (self._roots, name) in self._executed
        return not is_executed and _is_made_by_hand(name) and self._owner(name) == self._roots

    def _owner(self, name: str) -> Roots | None:
        stub, owner = self._earlier.get(name, (None, self._roots))
        return owner if stub is sys.modules[name] else self._roots


def _is_made_by_hand(name: str) -> bool:
    """Whether ``sys.modules`` has an entry that no import has put there. An import leaves a spec with that name."""
    if name not in sys.modules or type(entry := sys.modules[name]) is SysModulesEntry:
        return False
    # Asking a lazy module for an attribute would load it.
    names = object.__getattribute__(entry, "__dict__") if issubclass(type(entry), ModuleType) else {}
    return getattr(names.get("__spec__"), "name", None) != name


STUB_MODULES = StubModules()
