"""Stubs: what an implementation puts into ``sys.modules``, so that ``import zmq`` does not load the real package.

The whole process shares ``sys.modules``, and may run another implementation next. So a stub counts only for the
implementation that was running when it appeared. An implementation is known by its folders.
"""

import sys
from pathlib import Path
from types import ModuleType

from raftkit.simulator._sys_modules import SysModulesEntry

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
