"""Keeps the compiled methods of dataclasses from one command to the next, as ``.pyc`` files do for modules.

``@dataclass`` writes ``__init__``, ``__eq__`` and the other methods as source text, and passes that to ``exec``. For
the four hundred dataclasses of raftkit, compiling this text took a quarter of a short command. The cache maps each
text to its code, so it can never be out of date. If a later Python makes the methods in another way, it stays empty.
"""

import dataclasses
import marshal
import os
import sys
import zlib
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cached_property
from pathlib import Path
from types import CodeType
from typing import Any

from raftkit.support.paths import cache_dir

CACHED_PACKAGES = ("raftkit.", "_pytest.")
"""The classes of an implementation are left alone: there would be no end of them."""
MOST_TEXTS = 10_000
"""One version of raftkit has about 1,500. When other versions have filled the cache, it begins anew."""


@contextmanager
def cached_dataclass_methods() -> Iterator[None]:
    """Let the dataclasses that the block imports use the cache. Without a usable folder, they only take longer."""
    cache = _CodeCache(cache_dir() / f"dataclasses.{sys.implementation.name}-{sys.hexversion:x}")
    vars(dataclasses)["exec"] = cache.run  # a name in the module hides the built-in one
    try:
        yield
    finally:
        vars(dataclasses).pop("exec", None)
        cache.save()


class _CodeCache:
    def __init__(self, file: Path) -> None:
        self._file = file
        self._has_grown = False

    @cached_property
    def _codes(self) -> dict[str, bytes]:
        """The code of each text, still packed: a command needs only some of it."""
        return _read(self._file)

    def run(self, source: Any, module_names: dict[str, Any] | None = None, *local_names: Any) -> None:
        """Do what ``exec`` does."""
        module = str((module_names or {}).get("__name__"))
        is_cached = isinstance(source, str) and module.startswith(CACHED_PACKAGES)
        exec(self._code_of(source) if is_cached else source, module_names, *local_names)

    def _code_of(self, source: str) -> CodeType:
        if source not in self._codes:
            self._codes[source] = marshal.dumps(compile(source, "<string>", "exec", dont_inherit=True))
            self._has_grown = True
        code: CodeType = marshal.loads(self._codes[source])
        return code

    def save(self) -> None:
        if self._has_grown:
            _write(self._file, self._codes)


def _read(file: Path) -> dict[str, bytes]:
    """Return the cache; an empty one if it is missing, damaged or full, or if another user has written it."""
    with suppress(OSError, EOFError, ValueError, TypeError), file.open("rb") as opened:
        if os.fstat(opened.fileno()).st_uid == os.geteuid():
            checksum, data = opened.read(4), opened.read()
            codes = marshal.loads(data) if checksum == _checksum(data) else {}
            return codes if len(codes) < MOST_TEXTS else {}
    return {}


def _write(file: Path, codes: dict[str, bytes]) -> None:
    data, unfinished = marshal.dumps(codes), file.with_name(f"{file.name}.{os.getpid()}")
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
        with unfinished.open("xb") as opened:
            opened.write(_checksum(data) + data)
        unfinished.replace(file)
    except OSError:
        with suppress(OSError):
            unfinished.unlink()


def _checksum(data: bytes) -> bytes:
    """Python does not check the code that it runs, and a power cut may have left zeros in the file."""
    return zlib.crc32(data).to_bytes(4)
