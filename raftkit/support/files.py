"""Reads raftkit's own files, and writes each whole or not at all. For the user's files, see ``output_files.py``."""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, BinaryIO, TypeVar

_Value = TypeVar("_Value")


def encode_json(value: Any) -> bytes:
    """Return a value as JSON that people can read."""
    import msgspec  # ``raftkit --help`` loads this file, and answers at once

    return msgspec.json.format(msgspec.json.encode(value), indent=2)


def read_json(path: Path, kind: type[_Value]) -> _Value | None:
    """Return the value in one of raftkit's own files; None if the file is missing, unreadable or damaged."""
    import msgspec

    try:
        return msgspec.json.decode(path.read_bytes(), type=kind)
    except (OSError, msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return None


class AtomicFile:
    """A file in one of raftkit's own folders. It is always either absent or whole."""

    is_stream = False
    """Whether it is a device or a pipe, which gets its content only once. Only an ``OutputFile`` can be one."""

    def __init__(self, path: Path) -> None:
        self.path = Path(os.path.realpath(path))  # a link stays a link

    def write_value(self, value: Any) -> None:
        """Replace its content by a value; see :meth:`open`."""
        self.write(encode_json(value) + b"\n")

    def write(self, data: bytes) -> None:
        """Replace its content; see :meth:`open`."""
        with self.open() as file:
            file.write(data)

    @contextmanager
    def open(self) -> Iterator[BinaryIO]:
        """Yield a new file, which replaces this one if the block ends without an exception.

        Raises:
            OSError: It cannot be written; the earlier content is still there.
        """
        temporary = self.path.with_name(f".{self.path.name}.{os.getpid()}.tmp")
        try:
            with open(temporary, "wb") as file:
                # A file that its owner has made private stays private. Some file systems have no modes.
                with suppress(OSError):
                    shutil.copymode(self.path, temporary)
                yield file
            os.replace(temporary, self.path)
        except BaseException:
            with suppress(OSError):
                temporary.unlink()
            raise
