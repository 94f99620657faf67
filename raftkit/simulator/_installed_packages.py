"""Packages on Python's path of which each server needs its own copy: those that use threads, time or chance.

They may be installed, found by ``PYTHONPATH``, or linked by ``pip install -e``. Others are shared, as the standard
library is: nothing in them can tell one server from another. So are packages with code in C, which cannot be loaded
twice.
"""

import re
import sys
from functools import cache
from importlib.machinery import EXTENSION_SUFFIXES, ModuleSpec
from pathlib import Path
from typing import NamedTuple

from raftkit.simulator._network_packages import HTTP_CLIENTS
from raftkit.simulator.stdlib._fakes import FAKE_MODULES, UNUSABLE_MODULES
from raftkit.support.paths import is_stdlib_file

_HARMLESS = {"importlib", "os", "sys", *UNUSABLE_MODULES}
_NAMES = "|".join(sorted({*FAKE_MODULES, "concurrent", "queue", "sched"} - _HARMLESS)).replace(".", r"\.")
_TOUCHES = re.compile(rf"^[ \t]*(?:import|from)\s+(?:[\w.]+\s*,\s*)*(?:{_NAMES})\b".encode(), re.MULTILINE)


class PackageSources(NamedTuple):
    """An installed package or module: the folder of Python's path in which it lies, and its Python files."""

    place: Path
    files: list[Path]


@cache
def private_place(name: str) -> Path | None:
    """The folder in which the package or module lies; None where all servers may share it."""
    if name in HTTP_CLIENTS:
        return None
    package = package_sources(name)
    if package is None or not any(_TOUCHES.search(file.read_bytes()) for file in package.files):
        return None
    return package.place


@cache
def package_sources(name: str) -> PackageSources | None:
    """Return None for a name that is not installed, is of the standard library, or has code in C."""
    spec = _find(name)
    if spec is None or spec.origin is None or not spec.origin.endswith(".py"):
        return None
    file = Path(spec.origin)
    if is_stdlib_file(spec.origin) or not file.is_file():
        return None
    is_package = spec.submodule_search_locations is not None
    files = [path for path in file.parent.rglob("*") if path.is_file()] if is_package else [file]
    if any(path.name.endswith(tuple(EXTENSION_SUFFIXES)) for path in files):
        return None
    place = file.parent.parent if is_package else file.parent
    return PackageSources(place, [path for path in files if path.suffix == ".py"])


def _find(name: str) -> ModuleSpec | None:
    """What Python itself would import; ``pip install -e`` may add a finder of its own."""
    finders = (finder for finder in sys.meta_path if hasattr(finder, "find_spec"))
    return next(filter(None, (finder.find_spec(name, None) for finder in finders)), None)
